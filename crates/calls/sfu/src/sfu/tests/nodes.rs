//! Calls that span three nodes, whose connections lose and reorder datagrams.

use std::time::Duration;

use super::SECOND;
use super::client::{Sends, World};
use crate::protocol::{
    ConnectionQuality, LeaveAction, MuteTrack, ParticipantState, Request, Response, UpdateTrackSettings,
};

/// Runs for a second. Returns each listener, each other speaker, and how many packets of the speaker have arrived.
fn count_voices<'a>(world: &mut World, clients: &[(usize, &'a str)]) -> Vec<(usize, &'a str, usize)> {
    let count =
        |world: &World, listener: usize, speaker| world.clients[listener].received_from(speaker).len();
    let mut pairs = Vec::new();
    for (listener, _) in clients {
        for (_, speaker) in clients.iter().filter(|(other, _)| other != listener) {
            pairs.push((*listener, *speaker, count(world, *listener, *speaker)));
        }
    }
    world.run(SECOND);
    for (listener, speaker, packets) in &mut pairs {
        *packets = count(world, *listener, *speaker) - *packets;
    }
    pairs
}

/// Checks that each of these clients hears each other one during the next second.
fn check_voices(world: &mut World, clients: &[(usize, &str)]) {
    for (listener, speaker, heard) in count_voices(world, clients) {
        assert!(heard >= 40, "client {listener} heard {heard} packets of {speaker} in a second");
    }
}

/// Waits until new clients are connected. A handshake takes seconds if one of its packets is lost, and the seed does not
/// determine that, because str0m has its own random numbers.
fn wait_for_voices(world: &mut World, clients: &[(usize, &str)]) {
    let is_connected = (0..15).any(|_| count_voices(world, clients).iter().all(|(_, _, heard)| *heard > 0));
    assert!(is_connected, "not all of {clients:?} hear each other");
}

#[test]
fn everybody_hears_everybody_whatever_their_node() {
    for seed in 1..3 {
        let mut world = World::with_nodes(3, seed, 30);
        let clients = ["anna", "ben", "carla", "dario"];
        let join = |(index, name): (usize, &&'static str)| {
            let client = world.join_at(index % 3, name, index.is_multiple_of(2), Sends::Voice);
            world.run(SECOND / 2);
            (client, *name)
        };
        let clients = clients.iter().enumerate().map(join).collect::<Vec<_>>();
        world.run(SECOND);
        wait_for_voices(&mut world, &clients);
        check_voices(&mut world, &clients);
        // Anna and dario are on the same node, which receives each packet of ben once.
        let received = world.nodes[0].statistics().packets_received_from_nodes;
        let sent = world.clients[1].sent_count() + world.clients[2].sent_count();
        assert!(received <= sent && received * 100 > sent * 80, "{received} of {sent}");
        // Others see who is muted, and messages arrive.
        let sid = world.clients[0].others["ben"].tracks[0].sid.clone();
        world.send(1, Request::Mute(MuteTrack { sid, muted: true }));
        world.run(SECOND);
        for other in [0, 2, 3] {
            assert!(world.clients[other].others["ben"].tracks[0].muted, "client {other}, seed {seed}");
        }
        // Clients receive messages only after SCTP's handshake, which takes seconds if one of its packets is lost.
        let has_message = |world: &World| [0, 1].map(|other| !world.clients[other].messages.is_empty());
        for _ in 0..20 {
            if has_message(&world) != [true; 2] {
                world.send_data(2, b"\x08\x01");
                world.run(SECOND);
            }
        }
        assert_eq!(has_message(&world), [true; 2], "seed {seed}");
        let mut messages = [0, 1].iter().flat_map(|other| &world.clients[*other].messages);
        assert!(messages.all(|message| message.windows(5).any(|part| part == b"carla")));
        world.send(1, Request::Leave(crate::protocol::Leave::default()));
        world.run(SECOND / 2);
        assert_eq!(world.clients[0].others["ben"].state(), ParticipantState::Disconnected);
    }
}

#[test]
fn nodes_forward_only_the_layers_that_are_watched() {
    let mut world = World::with_nodes(2, 5, 20);
    world.join_at(0, "anna", true, Sends::Camera);
    let ben = world.join_at(1, "ben", true, Sends::Nothing);
    let carla = world.join_at(1, "carla", false, Sends::Nothing);
    world.run(SECOND * 6);
    let layer =
        |world: &World, client: usize| world.clients[client].received_from("anna").last().unwrap().content[1];
    assert_eq!((layer(&world, ben), layer(&world, carla)), (2, 2));
    let sid = world.clients[ben].others["anna"].tracks[0].sid.clone();
    let small = UpdateTrackSettings { track_sids: vec![sid], width: 300, height: 150, ..Default::default() };
    world.send(ben, Request::TrackSetting(small.clone()));
    world.run(SECOND * 3);
    assert_eq!((layer(&world, ben), layer(&world, carla)), (0, 2));
    let hidden = UpdateTrackSettings { disabled: true, ..small };
    world.send(ben, Request::TrackSetting(hidden.clone()));
    world.send(carla, Request::TrackSetting(hidden));
    world.run(SECOND * 6);
    let sent = world.nodes[0].statistics().packets_sent_to_nodes;
    world.run(SECOND);
    assert_eq!(world.nodes[0].statistics().packets_sent_to_nodes, sent);
}

/// The others hear each other without a gap, and participants of the dead node join again through another one.
#[test]
fn calls_outlive_their_nodes() {
    for seed in 1..3 {
        let mut world = World::with_nodes(3, seed, 20);
        let anna = world.join_at(0, "anna", true, Sends::Voice);
        let ben = world.join_at(1, "ben", true, Sends::Voice);
        let carla = world.join_at(2, "carla", true, Sends::Voice);
        world.run(SECOND * 2);
        wait_for_voices(&mut world, &[(anna, "anna"), (ben, "ben"), (carla, "carla")]);
        world.dead.insert(0);
        check_voices(&mut world, &[(ben, "ben"), (carla, "carla")]);
        for client in [ben, carla] {
            assert_eq!(world.clients[client].others["anna"].state(), ParticipantState::Disconnected);
        }
        let again = world.join_at(1, "anna", true, Sends::Voice);
        world.run(SECOND);
        wait_for_voices(&mut world, &[(again, "anna"), (ben, "ben"), (carla, "carla")]);
        check_voices(&mut world, &[(again, "anna"), (ben, "ben"), (carla, "carla")]);
        // The node was only frozen. It learns that anna is elsewhere now.
        world.dead.clear();
        world.run(SECOND * 2);
        assert_eq!(world.clients[anna].left, Some(LeaveAction::Disconnect));
        check_voices(&mut world, &[(again, "anna"), (ben, "ben"), (carla, "carla")]);
    }
}

/// Without a connection between nodes, both halves of a call continue. Afterwards they are one call again.
#[test]
fn halves_of_a_call_grow_together() {
    for seed in 1..3 {
        let mut world = World::with_nodes(3, seed, 20);
        let anna = world.join_at(0, "anna", true, Sends::Voice);
        let ben = world.join_at(0, "ben", true, Sends::Voice);
        let carla = world.join_at(1, "carla", true, Sends::Voice);
        let dario = world.join_at(2, "dario", true, Sends::Voice);
        world.run(SECOND * 2);
        wait_for_voices(&mut world, &[(anna, "anna"), (ben, "ben"), (carla, "carla"), (dario, "dario")]);
        world.cut.extend([(0, 1), (0, 2)]);
        world.run(SECOND);
        // Ben's phone finds the other half.
        let again = world.join_at(2, "ben", true, Sends::Voice);
        world.run(SECOND);
        wait_for_voices(&mut world, &[(carla, "carla"), (dario, "dario"), (again, "ben")]);
        check_voices(&mut world, &[(carla, "carla"), (dario, "dario"), (again, "ben")]);
        check_voices(&mut world, &[(anna, "anna"), (ben, "ben")]);
        world.cut.clear();
        world.run(SECOND * 3);
        assert_eq!(
            (world.clients[ben].left, world.clients[again].left),
            (Some(LeaveAction::Disconnect), None)
        );
        check_voices(&mut world, &[(anna, "anna"), (carla, "carla"), (dario, "dario"), (again, "ben")]);
    }
}

/// A node that is about to stop moves its participants one by one.
#[test]
fn participants_leave_a_node_before_it_stops() {
    let mut world = World::with_nodes(2, 1, 0);
    let clients = ["anna", "ben", "carla", "dario"].map(|name| world.join_at(0, name, true, Sends::Nothing));
    world.run(SECOND);
    world.nodes[0].drain(world.now, SECOND * 2);
    let moved = |world: &World| {
        let moved =
            clients.iter().filter(|client| world.clients[**client].left == Some(LeaveAction::Reconnect));
        moved.count()
    };
    world.run(Duration::from_millis(300));
    let early = moved(&world);
    world.run(SECOND * 2);
    assert!((1..4).contains(&early) && moved(&world) == 4, "{early} of {}", moved(&world));
}

/// Forged datagrams are ignored.
#[test]
fn strangers_cannot_pretend_to_be_a_node() {
    let mut world = World::with_nodes(2, 1, 0);
    world.join_at(1, "anna", true, Sends::Voice);
    world.run(SECOND);
    let before = world.nodes[0].statistics();
    assert_eq!(before.nodes, 1);
    let stranger = "203.0.113.9:9".parse().unwrap();
    for datagram in
        [[0xc1, 0, 0, 0, 2].as_slice(), &[0xc1; 60], &[&[0xc1, 0, 0, 0, 2], [0; 50].as_slice()].concat()]
    {
        world.nodes[0].receive(world.now, stranger, datagram);
    }
    assert_eq!(world.nodes[0].statistics().datagrams_dropped, before.datagrams_dropped + 3);
}

/// Senders on all nodes adapt to a thin line, and only as long as necessary.
#[test]
fn a_thin_line_gets_one_voice_with_a_low_bitrate() {
    let mut world = World::with_nodes(2, 1, 0);
    let anna = world.join_at(0, "anna", true, Sends::Voice);
    world.join_at(1, "ben", true, Sends::Voice);
    let carla = world.join_at(1, "carla", true, Sends::Nothing);
    world.run(SECOND * 2);
    // Returns how many voices Carla hears, whether Anna has a low bit rate, and whether she sees a weak line.
    let observe = |world: &mut World| {
        world.clients[carla].received.clear();
        world.run(SECOND);
        let (mut has_low_bitrate, mut is_weak) = (false, false);
        for response in &world.clients[anna].responses {
            match response {
                Response::Answer(answer) => has_low_bitrate = answer.sdp.contains("a=ptime:120"),
                Response::ConnectionQuality(it) => {
                    is_weak = it.updates[0].quality() == ConnectionQuality::Poor;
                }
                _ => {}
            }
        }
        (world.clients[carla].received.len(), has_low_bitrate, is_weak)
    };
    assert_eq!(observe(&mut world), (2, false, false));
    world.clients[carla].downlink_loss = 600;
    assert!((0..300).any(|_| observe(&mut world).1));
    world.clients[carla].downlink_loss = 0;
    world.run(SECOND);
    assert_eq!(observe(&mut world), (1, true, true));
    world.run(SECOND * 35);
    assert_eq!(observe(&mut world), (2, false, false));
}
