//! Whole calls in memory, without sockets and faster than real time.

mod client;
mod internal;
mod limits;
mod nodes;
mod order;

use std::time::Duration;

use client::{Sends, World};

use super::{Join, JoinError, Output};
use crate::protocol::{
    LeaveAction, MuteTrack, ParticipantState, Request, Response, SessionDescription, TrackSource,
    UpdateTrackSettings,
};

const SECOND: Duration = Duration::from_secs(1);

/// Both kinds of clients hear each other, and see that the media is encrypted.
#[test]
fn people_hear_each_other() {
    for (first, second) in [(true, true), (false, false), (true, false)] {
        let mut world = World::new(1, 0);
        let anna = world.join("anna", first, Sends::Voice);
        world.run(SECOND);
        let ben = world.join("ben", second, Sends::Voice);
        world.run(SECOND * 3);
        for (listener, speaker, number) in [(anna, "ben", 1), (ben, "anna", 0)] {
            let heard = world.clients[listener].received_from(speaker);
            assert!(heard.len() > 100, "{} packets, {first} {second}", heard.len());
            assert!(heard.iter().all(|packet| packet.content == [number, 0]));
            assert!(heard.windows(2).all(|pair| pair[1].sequence == pair[0].sequence + 1));
            let info = &world.clients[listener].others[speaker];
            assert_eq!((info.state(), info.tracks[0].encryption), (ParticipantState::Active, 1));
            assert_eq!(info.tracks[0].source(), TrackSource::Unknown);
        }
    }
}

/// The picture is as large as the tile, and stays whole when the layer changes and packets are lost.
#[test]
fn pictures_fit_the_tile_and_stay_whole() {
    for seed in 1..4 {
        let mut world = World::new(seed, 50);
        let anna = world.join("anna", seed.is_multiple_of(2), Sends::Camera);
        let ben = world.join("ben", !seed.is_multiple_of(2), Sends::Nothing);
        world.run(SECOND * 6);
        let sid = world.clients[ben].others["anna"].tracks[0].sid.clone();
        let layer = |world: &World| world.clients[ben].received_from("anna").last().unwrap().content;
        assert_eq!(layer(&world), [0, 2]);
        let tile = UpdateTrackSettings {
            track_sids: vec![sid.clone()],
            width: 300,
            height: 150,
            ..Default::default()
        };
        world.send(ben, Request::TrackSetting(tile));
        world.run(SECOND * 4);
        assert_eq!(layer(&world), [0, 0]);
        let hidden = UpdateTrackSettings { track_sids: vec![sid], disabled: true, ..Default::default() };
        world.send(ben, Request::TrackSetting(hidden));
        world.run(SECOND);
        let before = world.clients[ben].received_from("anna").len();
        world.run(SECOND);
        assert_eq!(world.clients[ben].received_from("anna").len(), before);
        // A tenth of the packets was lost on the way, and sent again. What arrives after a change of layer comes too late.
        let mut sequences: Vec<_> =
            world.clients[ben].received_from("anna").iter().map(|it| it.sequence).collect();
        sequences.sort_unstable();
        sequences.dedup();
        let expected = usize::try_from(sequences.last().unwrap() - sequences[0] + 1).unwrap();
        assert!((expected - sequences.len()) * 50 <= expected, "{} of {expected}", sequences.len());
        // The publisher stops sending what nobody sees.
        world.run(SECOND * 6);
        let layers = world.clients[anna].responses.iter().rev().find_map(|response| match response {
            Response::SubscribedQualityUpdate(update) => Some(&update.subscribed_qualities),
            _ => None,
        });
        assert!(layers.unwrap().iter().all(|layer| !layer.enabled));
    }
}

/// Sections are used again, so that a long call with many guests does not grow.
#[test]
fn calls_do_not_grow_with_their_guests() {
    for one_connection in [true, false] {
        let mut world = World::new(5, 0);
        let host = world.join("host", one_connection, Sends::Nothing);
        world.run(SECOND);
        let mut sections = Vec::new();
        for guest in 0..6 {
            let name = format!("guest{guest}");
            let index = world.join(&name, true, Sends::Voice);
            world.run(SECOND * 2);
            assert!(world.clients[host].received_from(&name).len() > 20, "{name} is not heard");
            world.send(index, Request::Leave(crate::protocol::Leave::default()));
            world.run(SECOND);
            assert_eq!(world.clients[host].others[&name].state(), ParticipantState::Disconnected);
            sections.push(world.clients[host].sections);
        }
        assert!(sections[5] <= sections[1], "{sections:?}");
        assert_eq!(world.nodes[0].statistics().participants, 1);
    }
}

#[test]
fn others_see_who_is_muted() {
    let mut world = World::new(1, 0);
    let anna = world.join("anna", true, Sends::Voice);
    let ben = world.join("ben", false, Sends::Nothing);
    world.run(SECOND);
    let sid = world.clients[ben].others["anna"].tracks[0].sid.clone();
    // Nobody mutes somebody else.
    world.send(ben, Request::Mute(MuteTrack { sid: sid.clone(), muted: true }));
    world.run(SECOND / 10);
    assert!(!world.clients[ben].others["anna"].tracks[0].muted);
    world.send(anna, Request::Mute(MuteTrack { sid, muted: true }));
    world.run(SECOND / 10);
    assert!(world.clients[ben].others["anna"].tracks[0].muted);
}

/// Each update goes to everybody, and a client that cannot keep up is removed.
#[test]
fn somebody_who_mutes_again_and_again_does_not_flood_others() {
    let mut world = World::new(1, 0);
    let anna = world.join("anna", true, Sends::Voice);
    let ben = world.join("ben", false, Sends::Nothing);
    world.run(SECOND);
    let sid = world.clients[ben].others["anna"].tracks[0].sid.clone();
    let updates = |world: &World| world.clients[ben].others["anna"].version;
    let before = updates(&world);
    for count in 0..301 {
        world.send(anna, Request::Mute(MuteTrack { sid: sid.clone(), muted: count % 2 == 0 }));
    }
    world.run(SECOND);
    assert!(updates(&world) - before <= 3);
    assert!(world.clients[ben].others["anna"].tracks[0].muted);
}

#[test]
fn offers_with_very_many_sections_are_refused() {
    let mut world = World::new(1, 0);
    let anna = world.join("anna", true, Sends::Nothing);
    world.run(SECOND);
    let sdp = format!("v=0\r\n{}", "m=audio 9 UDP/TLS/RTP/SAVPF 111\r\n".repeat(10_000));
    let offer = SessionDescription { r#type: "offer".to_owned(), sdp, ..Default::default() };
    world.send(anna, Request::Offer(offer));
    world.run(SECOND / 10);
    assert_eq!(world.clients[anna].left, Some(LeaveAction::Reconnect));
}

#[test]
fn the_newest_join_wins_and_calls_are_bounded() {
    let mut world = World::new(1, 0);
    let former = world.join("anna", true, Sends::Nothing);
    world.join("anna", true, Sends::Nothing);
    world.run(SECOND / 10);
    assert_eq!(world.clients[former].left, Some(LeaveAction::Disconnect));
    let [ben, _, _] = ["ben", "carla", "dario"].map(|name| world.join(name, true, Sends::Nothing));
    let join = |conference: &str, identity: &str| Join {
        conference: conference.to_owned(),
        identity: identity.to_owned(),
        owner: identity.to_owned(),
        ..Join::default()
    };
    assert_eq!(world.nodes[0].join(world.now, join("call", "emil")), Err(JoinError::CallFull));
    assert!(world.nodes[0].join(world.now, join("other", "emil")).is_ok());
    assert_eq!(world.nodes[0].join(world.now, join("third", "fritz")), Err(JoinError::ServerFull));
    world.nodes[0].expel(world.clients[ben].id);
    assert_eq!(world.nodes[0].statistics().participants, 4);
    let again = |call: &str| Join { owner: "carla".to_owned(), ..join(call, "carla's telephone") };
    assert!(world.nodes[0].join(world.now, again("other")).is_ok());
    world.nodes[0].expel(world.clients[1].id);
    assert_eq!(world.nodes[0].join(world.now, again("third")), Err(JoinError::TooManyCalls));
}

/// Strangers learn nothing and cost next to nothing.
#[test]
fn unknown_senders_get_no_answer() {
    let mut world = World::new(1, 0);
    world.join("anna", true, Sends::Nothing);
    world.run(SECOND / 10);
    let stranger = "203.0.113.9:9".parse().unwrap();
    let mut binding =
        vec![0, 1, 0, 16, 0x21, 0x12, 0xa4, 0x42, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 6, 0, 9];
    binding.extend(b"abcd:efgh\0\0\0");
    for datagram in [binding.as_slice(), &[0x80; 40], &[22; 60], &[], &[0; 20]] {
        world.nodes[0].receive(world.now, stranger, datagram);
    }
    assert_eq!(world.nodes[0].statistics().datagrams_dropped, 5);
    let answers = std::iter::from_fn(|| world.nodes[0].poll()).filter(
        |output| matches!(output, Output::Datagram { destination, .. } if destination.parts().1 == stranger),
    );
    assert_eq!(answers.count(), 0);
}

/// A participant cannot keep the thread busy: what exceeds their budget is dropped, and others are still heard.
#[test]
fn floods_of_a_participant_are_dropped() {
    let mut world = World::new(1, 0);
    let anna = world.join("anna", true, Sends::Voice);
    let ben = world.join("ben", true, Sends::Voice);
    world.run(SECOND * 2);
    let source = world.clients[anna].address();
    for _ in 0..10_000 {
        world.nodes[0].receive(world.now, source, &[0x80; 1_200]);
    }
    let dropped = world.nodes[0].statistics().datagrams_dropped;
    assert!((7_000..8_500).contains(&dropped), "{dropped} of 10,000");
    let before = world.clients[anna].received_from("ben").len();
    world.run(SECOND * 3);
    assert!(world.clients[anna].received_from("ben").len() > before + 100);
    let heard = world.clients[ben].received_from("anna").len();
    world.run(SECOND);
    assert!(world.clients[ben].received_from("anna").len() > heard + 40, "the budget must recover");
}
