//! Muting, push-to-talk and audiences. The clients of these tests ignore every request to mute.

use super::SECOND;
use super::client::{Sends, World};
use crate::protocol::{MuteTrack, Request, Response};
use crate::sfu::{Join, JoinError, Voice};

fn set_voice(world: &mut World, client: usize, voice: Voice) {
    let (node, id) = (world.clients[client].node, world.clients[client].id);
    world.nodes[node].set_voice(id, voice);
}

/// Lets things settle, and returns which of these people a client hears then.
fn heard<const N: usize>(world: &mut World, listener: usize, names: [&str; N]) -> [bool; N] {
    world.run(SECOND);
    let counts = |world: &World| names.map(|name| world.clients[listener].received_from(name).len());
    let before = counts(world);
    world.run(SECOND / 2);
    let after = counts(world);
    std::array::from_fn(|index| after[index] > before[index])
}

#[test]
fn a_muted_participant_is_not_heard_on_any_node() {
    let mut world = World::with_nodes(2, 1, 0);
    let anna = world.join_at(0, "anna", true, Sends::Voice);
    let others =
        [world.join_at(0, "ben", true, Sends::Nothing), world.join_at(1, "carla", true, Sends::Nothing)];
    world.run(SECOND);
    for (voice, is_heard) in [(Voice::Muted, false), (Voice::Free, true)] {
        set_voice(&mut world, anna, voice);
        for other in others {
            assert_eq!(heard(&mut world, other, ["anna"]), [is_heard]);
            assert_eq!(world.clients[other].others["anna"].tracks[0].muted, !is_heard);
        }
    }
    let requests = world.clients[anna].responses.iter().filter_map(|response| match response {
        Response::Mute(request) => Some(request.muted),
        _ => None,
    });
    assert_eq!(requests.collect::<Vec<_>>(), [true], "the server never switches a microphone on");
}

#[test]
fn with_push_to_talk_one_person_is_heard_at_a_time_and_for_a_minute() {
    let mut world = World::with_nodes(2, 1, 0);
    let [anna, ben] =
        [(0, "anna"), (1, "ben")].map(|(node, name)| world.join_at(node, name, true, Sends::Voice));
    let carla = world.join_at(0, "carla", true, Sends::Nothing);
    for speaker in [anna, ben] {
        world.run(SECOND);
        set_voice(&mut world, speaker, Voice::InTurn);
    }
    assert_eq!(heard(&mut world, carla, ["anna", "ben"]), [true, false]);
    let sid = world.clients[carla].others["anna"].tracks[0].sid.clone();
    for muted in [true, false] {
        world.send(anna, Request::Mute(MuteTrack { sid: sid.clone(), muted }));
        assert_eq!(heard(&mut world, carla, ["anna", "ben"]), [false, true]);
    }
    world.run(SECOND * 60);
    assert_eq!(heard(&mut world, carla, ["anna", "ben"]), [true, false]);
}

/// So many listeners make the SFU use its other threads.
#[test]
fn an_audience_hears_everything_and_costs_others_no_messages() {
    let mut world = World::new(1, 0);
    let anna = world.join("anna", true, Sends::Voice);
    let listeners: Vec<_> = (0..100).map(|n| world.join(&format!("l{n}"), true, Sends::Listener)).collect();
    world.run(SECOND * 2);
    for listener in &listeners {
        let heard = world.clients[*listener].received_from("anna");
        assert!(heard.len() > 40 && heard.windows(2).all(|pair| pair[1].sequence == pair[0].sequence + 1));
    }
    for client in [anna, listeners[0]] {
        assert!(!world.clients[client].others.contains_key("l1"));
    }
    let join = |name: &str, is_listener| Join {
        conference: "call".to_owned(),
        identity: name.to_owned(),
        owner: name.to_owned(),
        is_listener,
        ..Join::default()
    };
    assert_eq!(world.nodes[0].join(world.now, join("late", true)), Err(JoinError::CallFull));
    assert!(world.nodes[0].join(world.now, join("presenter", false)).is_ok());
}

#[test]
fn a_listener_on_a_bad_line_gets_one_voice_and_no_picture_until_it_recovers() {
    let mut world = World::new(1, 0);
    for (name, sends) in [("anna", Sends::Voice), ("ben", Sends::Voice), ("carla", Sends::Camera)] {
        world.join(name, true, sends);
    }
    let listener = world.join("dario", true, Sends::Listener);
    world.run(SECOND * 3);
    assert_eq!(heard(&mut world, listener, ["anna", "ben", "carla"]), [true; 3]);
    world.clients[listener].downlink_loss = 400;
    // Chance decides in which second the line first loses enough of the picture.
    let mut samples = (0..40).map(|_| heard(&mut world, listener, ["anna", "ben", "carla"]));
    assert!(samples.any(|[anna, ben, carla]| anna != ben && !carla));
    world.clients[listener].downlink_loss = 0;
    world.run(SECOND * 60);
    assert_eq!(heard(&mut world, listener, ["anna", "ben", "carla"]), [true; 3]);
}

#[test]
fn muted_microphones_leave_a_narrow_line_to_the_picture() {
    let mut world = World::new(1, 0);
    let speakers = ["anna", "ben"].map(|name| (name, world.join(name, true, Sends::Voice)));
    world.join("carla", true, Sends::Camera);
    let dario = world.join("dario", true, Sends::Nothing);
    world.run(SECOND * 3);
    // The line has room for the smallest picture and one voice, but not for two.
    let gets_picture = |world: &mut World| {
        let (sfu, id) = (&mut world.nodes[0], world.clients[dario].id);
        let camera = sfu.tracks.values().find(|track| track.is_video()).unwrap();
        let estimate = camera.bitrates(world.now)[0].unwrap() * 115 / 100 + 41_000;
        let subscriber = sfu.participants[&id].subscriber;
        sfu.connections.get_mut(&subscriber).unwrap().bandwidth.estimate = estimate;
        sfu.choose_layers(id, subscriber, world.now);
        sfu.participants[&id].subscriptions.values().all(|subscription| !subscription.is_paused)
    };
    assert!(!gets_picture(&mut world));
    for (name, speaker) in speakers {
        let sid = world.clients[dario].others[name].tracks[0].sid.clone();
        world.send(speaker, Request::Mute(MuteTrack { sid, muted: true }));
        world.run(SECOND / 10);
        assert!(gets_picture(&mut world), "{name} is muted");
    }
}
