//! Nothing of a room with a residency reaches a site that lacks its label, although that site has a member in it.

use alphorn_tests::{
    User,
    alerts::until,
    segment,
    sites::{Peer, Sites, SitesBuilder},
    user::room_path,
};
use rand::{RngExt as _, rngs::StdRng};
use serde_json::json;

use super::network::{Network, seeded};
use crate::federation::{
    outages::{ephemeral, has_event, mark_read},
    rooms::{has_same_state, join_via},
};

/// The last site. Those before it have the label.
const UNFIT: usize = 2;
const STEPS: usize = 40;
const SECRET: &str = "<secret>";

async fn room_of_all(users: &[User]) -> String {
    let room = users[0].create_room(json!({"preset": "public_chat"})).await;
    for user in &users[1..] {
        join_via(user, "join", &room, 0).await.expect_ok();
    }
    has_same_state(&users[0], &users[1], &room).await;
    room
}

/// Types, sends a message or state, and reads it. Returns the id of the event.
async fn write_secret(user: &User, room: &str, random: &mut StdRng) -> String {
    let typing = room_path(room, &format!("typing/{}", segment(&user.user_id)));
    user.put(&typing, json!({"typing": random.random_bool(0.5)})).await.expect_ok();
    let text = format!("{SECRET} {}", random.random::<u32>());
    let event = if random.random_bool(0.3) {
        user.send_state(
            room,
            "m.room.member",
            &user.user_id,
            json!({"membership": "join", "displayname": text}),
        )
        .await
    } else {
        user.send_text(room, &text).await
    };
    mark_read(user, room, "m.read", &event).await;
    event
}

/// Asks for an event in all ways, like a site that ignores the residency.
async fn check_refusals(peer: &Peer, room: &str, event: &str) {
    let (prefix, room, id) = ("/_matrix/federation/v1", segment(room), segment(event));
    let gap = json!({"earliest_events": [], "latest_events": [event]});
    let mut responses = vec![peer.post(&format!("{prefix}/get_missing_events/{room}"), gap).await];
    for path in [
        format!("event/{id}"),
        format!("backfill/{room}?v={id}&limit=10"),
        format!("state/{room}?event_id={id}"),
        format!("state_ids/{room}?event_id={id}"),
        format!("event_auth/{room}/{id}"),
        format!("timestamp_to_event/{room}?ts=1&dir=f"),
        format!("hierarchy/{room}"),
        format!("make_join/{room}/@eve:{}?ver=10&ver=11&ver=12", peer.origin),
    ] {
        responses.push(peer.get(&format!("{prefix}/{path}")).await);
    }
    for response in responses {
        assert!(response.status == 403 || response.status == 404, "{response:?}");
    }
}

/// Returns the requests and responses that a site got.
fn received(network: &Network, site: usize) -> Vec<String> {
    let exchanges =
        network.exchanges().into_iter().filter(|exchange| [exchange.from, exchange.to].contains(&site));
    exchanges.map(|exchange| if exchange.to == site { exchange.request } else { exchange.response }).collect()
}

#[tokio::test]
async fn nothing_of_a_labelled_room_is_sent_to_an_unfit_site() {
    let mut random = seeded();
    let labelled = |builder: SitesBuilder| builder.labels(0, &["ch"]).labels(1, &["ch"]);
    let (mut sites, network) = Network::start(UNFIT + 1, labelled, &mut random).await;
    let mut users = Vec::new();
    for site in 0..=UNFIT {
        users.push(sites[site].register("anna").await);
    }
    let (room, open) = (room_of_all(&users).await, room_of_all(&users).await);
    network.start_faults();
    users[0].send_state(&room, "io.alphorn.residency", "", json!({"labels": ["ch"]})).await;
    // Without the ACL that the server has added, only the label protects the room.
    users[0].send_state(&room, "m.room.server_acl", "", json!({"allow": ["*"]})).await;
    let mut secrets = vec![users[0].send_state(&room, "m.room.name", "", json!({"name": SECRET})).await];
    has_same_state(&users[0], &users[1], &room).await;

    let kill_at = random.random_range(0..STEPS);
    for step in 0..STEPS {
        let site = random.random_range(0..UNFIT);
        match random.random_range(0..10) {
            0 | 1 => network.toggle_cut(&mut random),
            2 | 3 => drop(users[random.random_range(0..=UNFIT)].send_text(&open, "open").await),
            4 => {
                let event = &secrets[random.random_range(0..secrets.len())];
                check_refusals(&sites.peer_named(site, &Sites::name(UNFIT)), &room, event).await;
                let invite = json!({"user_id": format!("@ben:{}", Sites::name(UNFIT))});
                users[0].post(&room_path(&room, "invite"), invite).await.expect_error(403, "M_FORBIDDEN");
            }
            _ => secrets.push(write_secret(&users[site], &room, &mut random).await),
        }
        if step == kill_at {
            sites[site].kill();
            sites[site].start_again().await;
        }
    }
    network.end_faults();
    for user in &users[..UNFIT] {
        // Receipts are sent last.
        let last = user.send_text(&open, "last").await;
        until("the last message arrives", async || has_event(&users[UNFIT], &open, &last).await).await;
        mark_read(user, &open, "m.read", &last).await;
        until("nothing waits", async || ephemeral(&users[UNFIT], &open).await.contains(&last)).await;
        for event in &secrets {
            until("sites with the label get all events", async || has_event(user, &room, event).await).await;
        }
    }
    // Without its sigil, an id is also found in a path.
    let traces: Vec<_> = secrets.iter().map(|event| &event[1..]).chain([SECRET, "m.typing"]).collect();
    assert!(received(&network, 1).iter().any(|text| text.contains(SECRET)), "the network sees no content");
    for text in received(&network, UNFIT) {
        assert!(!traces.iter().any(|trace| text.contains(trace)), "the unfit site got {text}");
    }
}
