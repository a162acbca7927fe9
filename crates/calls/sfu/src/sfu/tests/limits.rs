//! One participant must not use up the time, memory or bandwidth of others.

use super::SECOND;
use super::client::{Sends, World};
use crate::Output;
use crate::media_packet::MediaPacket;
use crate::protocol::{AddTrack, LeaveAction, Request, VideoLayer};

/// Returns a call in which the second client listens to Anna.
fn call() -> World {
    let mut world = World::new(1, 0);
    world.join("anna", true, Sends::Voice);
    world.join("ben", true, Sends::Nothing);
    world.run(SECOND * 2);
    world
}

/// Lets Anna send packets with sequence numbers that are this far ahead of her last one.
fn inject(world: &mut World, distances: impl IntoIterator<Item = u64>) {
    let track = *world.nodes[0].tracks.keys().next().unwrap();
    for distance in distances {
        let sequence = world.clients[0].sent_count() + distance;
        let packet = MediaPacket { sequence, ..MediaPacket::decode(&[0; 100]).unwrap() };
        world.nodes[0].distribute(track, packet, world.now);
    }
}

#[test]
fn waiting_packets_leave_together() {
    let mut world = call();
    inject(&mut world, 1..=30);
    let node = &mut world.nodes[0];
    node.handle_timeout(world.now + SECOND / 200);
    let datagrams = std::iter::from_fn(|| node.poll()).filter(|it| matches!(it, Output::Datagram { .. }));
    assert!(datagrams.count() >= 30);
}

#[test]
fn a_flood_of_sound_is_not_forwarded() {
    let mut world = call();
    let before = world.nodes[0].statistics().packets_sent;
    inject(&mut world, 1..=2_000);
    assert!(world.nodes[0].statistics().packets_sent - before <= 200);
}

#[test]
fn a_jump_in_sequence_numbers_does_not_silence_the_next_speaker() {
    let mut world = call();
    inject(&mut world, [200_000, 200_001]);
    world.nodes[0].leave(world.clients[0].id);
    world.run(SECOND);
    world.join("carla", true, Sends::Voice);
    world.run(SECOND * 2);
    assert!(world.clients[1].received_from("carla").len() > 20);
}

#[test]
fn nothing_is_queued_for_a_subscriber_who_never_connects() {
    let mut world = World::new(1, 0);
    world.join("anna", true, Sends::Voice);
    let ben = world.join("ben", true, Sends::Nothing);
    world.clients[ben].downlink_loss = 1_000;
    world.run(SECOND * 2);
    assert_eq!(world.nodes[0].statistics().packets_sent, 0);
}

#[test]
fn a_client_with_too_many_streams_has_to_join_again() {
    let mut world = call();
    for stream in 0..300_u32 {
        let packet = [[0x80, 111, 0, 0], [0; 4], stream.to_be_bytes(), [0; 4]].concat();
        world.nodes[0].receive(world.now, world.clients[0].address(), &packet);
    }
    world.run(SECOND / 10);
    assert_eq!([world.clients[0].left, world.clients[1].left], [Some(LeaveAction::Reconnect), None]);
}

#[test]
fn tracks_are_limited_in_number_and_size() {
    let mut world = call();
    let layers = vec![VideoLayer { rid: "q".repeat(100_000), ..VideoLayer::default() }];
    world.send(0, Request::AddTrack(AddTrack { layers, ..AddTrack::default() }));
    assert_eq!(world.nodes[0].statistics().tracks, 1);
    for _ in 0..10_000 {
        world.send(0, Request::AddTrack(AddTrack::default()));
    }
    assert_eq!(world.nodes[0].statistics().tracks, 8);
}
