//! To-device messages arrive once and before the events that they open, and all sites get the same device lists.

use alphorn_tests::{Server, User, alerts::until};
use rand::{RngExt as _, rngs::StdRng};
use serde_json::{Value, json};

use super::network::{Exchange, Network, seeded};
use crate::federation::{
    encryption::{query, upload_keys},
    outages::{has_event, inbox, send_to_device},
    rooms::{has_same_state, join_via},
};

const SITES: usize = 3;
const STEPS: usize = 40;

/// An event whose key was sent to the users of all other sites before it.
struct Message {
    site: usize,
    step: usize,
    event: String,
}

fn others(site: usize) -> impl Iterator<Item = usize> {
    (0..SITES).filter(move |other| *other != site)
}

async fn send(users: &[User], room: &str, site: usize, step: usize) -> Message {
    for other in others(site) {
        send_to_device(
            &users[site],
            &users[other].user_id,
            json!({"site": site, "key": format!("<key {step}>")}),
        )
        .await;
    }
    Message { site, step, event: users[site].send_text(room, &format!("<text {step}>")).await }
}

async fn change_devices(server: &Server, devices: &mut Vec<User>, random: &mut StdRng) {
    if let Some(device) = devices.pop_if(|_| random.random_bool(0.4)) {
        device.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    } else {
        let device = server.login("anna").await;
        upload_keys(&device).await;
        devices.push(device);
    }
}

/// Returns the keys of each device of `owner`, as `user` gets them.
async fn device_list(user: &User, owner: &User) -> Vec<Value> {
    let response = query(user, owner).await;
    let devices = response["device_keys"][&owner.user_id].as_object().into_iter().flatten();
    devices.map(|(_, device)| device["keys"].clone()).collect()
}

async fn have_same_device_lists(users: &[User]) {
    for owner in users {
        let expected = device_list(owner, owner).await;
        assert!(!expected.is_empty());
        for user in users {
            until("the device lists are equal", async || device_list(user, owner).await == expected).await;
        }
    }
}

/// Checks that a site has confirmed a key before it is sent the event. It can fetch the event earlier, as the past of another.
fn check_order(exchanges: &[Exchange], site: usize, step: usize) {
    let (key, text) = (format!("<key {step}>"), format!("<text {step}>"));
    let with_key = exchanges.iter().filter(|exchange| exchange.delivers(site, &key));
    let confirmed_at = with_key.filter_map(|exchange| exchange.accepted_at).min().unwrap();
    let event = exchanges.iter().find(|exchange| exchange.delivers(site, &text)).unwrap();
    assert!(confirmed_at <= event.sent_at, "site {site} was sent {text} before its key");
}

#[tokio::test]
async fn keys_arrive_once_and_before_their_events_and_device_lists_agree() {
    let mut random = seeded();
    let (mut sites, network) = Network::start(SITES, |builder| builder, &mut random).await;
    let mut users = Vec::new();
    for site in 0..SITES {
        users.push(sites[site].register("anna").await);
        upload_keys(&users[site]).await;
    }
    let room = users[0].create_room(json!({"preset": "public_chat"})).await;
    users[0].send_state(&room, "m.room.encryption", "", json!({"algorithm": "m.megolm.v1.aes-sha2"})).await;
    for user in &users[1..] {
        join_via(user, "join", &room, 0).await.expect_ok();
    }
    for user in &users[1..] {
        has_same_state(user, &users[0], &room).await;
    }
    have_same_device_lists(&users).await;

    network.start_faults();
    let (mut messages, mut devices) = (Vec::new(), vec![Vec::new(); SITES]);
    let kill_at = random.random_range(0..STEPS);
    for step in 0..STEPS {
        let site = random.random_range(0..SITES);
        match random.random_range(0..10) {
            0 | 1 => network.toggle_cut(&mut random),
            2..=4 => change_devices(&sites[site], &mut devices[site], &mut random).await,
            _ => messages.push(send(&users, &room, site, step).await),
        }
        if step == kill_at {
            sites[site].kill();
            sites[site].start_again().await;
        }
    }
    // The backlog meets the other faults, too.
    network.end_cuts();
    for Message { site, step, event } in &messages {
        for other in others(*site) {
            for text in [format!("<key {step}>"), format!("<text {step}>")] {
                let is_confirmed =
                    |exchange: &Exchange| exchange.delivers(other, &text) && exchange.accepted_at.is_some();
                until(&text, async || network.exchanges().iter().any(is_confirmed)).await;
            }
            check_order(&network.exchanges(), other, *step);
            until("the event is shown", async || has_event(&users[other], &room, event).await).await;
        }
    }
    network.end_faults();
    have_same_device_lists(&users).await;
    for (site, user) in users.iter().enumerate() {
        let received = inbox(user).await;
        for sender in others(site) {
            let sent = messages.iter().filter(|message| message.site == sender);
            let sent: Vec<_> = sent.map(|message| format!("<key {}>", message.step)).collect();
            let keys = received.iter().filter(|content| content["site"] == sender);
            let keys: Vec<_> = keys.map(|content| content["key"].as_str().unwrap()).collect();
            assert_eq!(keys, sent, "the keys from site {sender} to site {site}");
        }
    }
}
