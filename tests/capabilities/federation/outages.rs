//! What sites send each other arrives once and in order, also after a cut, and nothing else arrives.

use alphorn_tests::{User, alerts::until, gateway::Gateway, segment, sites::Sites, user::room_path};
use serde_json::{Value, json};

use crate::admin_api::administrator;

/// Creates a room, and waits until both users see each other in it.
pub(super) async fn shared_room(creator: &User, guest: &User, initial_state: Value) -> String {
    let room = creator.create_room(json!({"preset": "public_chat", "initial_state": initial_state})).await;
    let via = creator.user_id.split_once(':').unwrap().1;
    guest.post(&format!("/_matrix/client/v3/join/{}?via={via}", segment(&room)), json!({})).await.expect_ok();
    room
}

pub(super) async fn send_to_device(sender: &User, recipient: &str, content: Value) {
    let path = format!(
        "/_matrix/client/v3/sendToDevice/org.example.key/{}",
        alphorn_tests::user::new_transaction_id()
    );
    sender.put(&path, json!({"messages": {recipient: {"*": content}}})).await.expect_ok();
}

/// Returns the contents of the to-device messages that wait for a user.
pub(super) async fn inbox(user: &User) -> Vec<Value> {
    items(&user.sync(None).await["to_device"]["events"]).map(|event| event["content"].clone()).collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns the ephemeral events of a room as text.
pub(super) async fn ephemeral(user: &User, room: &str) -> String {
    user.sync(None).await["rooms"]["join"][room]["ephemeral"].to_string()
}

/// Returns the position of an event in the log of the user's site, from its token.
pub(super) async fn position(user: &User, room: &str, event: &str) -> u64 {
    let context =
        user.get(&room_path(room, &format!("context/{}?limit=0", segment(event)))).await.expect_ok();
    let token = context["end"].as_str().unwrap();
    token[1..].split(|c: char| !c.is_ascii_digit()).next().unwrap().parse().unwrap()
}

pub(super) async fn has_event(user: &User, room: &str, event: &str) -> bool {
    user.get(&room_path(room, &format!("event/{}", segment(event)))).await.status == 200
}

pub(super) async fn mark_read(user: &User, room: &str, kind: &str, event: &str) {
    user.post(&room_path(room, &format!("receipt/{kind}/{}", segment(event))), json!({})).await.expect_ok();
}

#[tokio::test]
async fn messages_keys_and_receipts_survive_a_cut_and_a_kill() {
    let mut sites = Sites::start(2).await;
    let (anna, ben) = (administrator(&sites[0]).await, sites[1].register("ben").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    let status = "/_alphorn/v1/federation/status";
    let backlog = async || anna.get(status).await.expect_ok()["sites"][0]["backlog"].take();

    sites.cut(0, 1);
    for number in 0..60 {
        anna.send_text(&room, &format!("a{number}")).await;
    }
    let mistake = anna.send_text(&room, "a mistake").await;
    let (last, answer) = (anna.redact(&room, &mistake).await, ben.send_text(&room, "b").await);
    for (sender, recipient, read) in [(&anna, &ben, &last), (&ben, &anna, &answer)] {
        send_to_device(sender, &recipient.user_id, json!({"key": 1})).await;
        send_to_device(sender, &recipient.user_id, json!({"key": 2})).await;
        mark_read(sender, &room, "m.read", read).await;
    }
    mark_read(&anna, &room, "m.read.private", &mistake).await;
    until("the backlog is counted", async || backlog().await["events"] == 62).await;
    assert!(backlog().await["oldest_at"].is_u64());
    sites[0].kill();
    sites[0].start_again().await;
    sites.heal(0, 1);

    // Receipts are sent last.
    until("Anna's receipt arrives", async || ephemeral(&ben, &room).await.contains(&last)).await;
    until("Ben's receipt arrives", async || ephemeral(&anna, &room).await.contains(&answer)).await;
    let messages = ben.messages(&room).await;
    let bodies = messages.iter().rev().filter_map(|event| event["content"]["body"].as_str());
    let expected: Vec<_> = (0..60).map(|number| format!("a{number}")).collect();
    assert_eq!(bodies.filter(|body| *body != "b").collect::<Vec<_>>(), expected);
    for user in [&anna, &ben] {
        assert_eq!(inbox(user).await, [json!({"key": 1}), json!({"key": 2})]);
    }
    assert!(!ephemeral(&ben, &room).await.contains(&mistake), "a private receipt was sent");
    // A checkpoint moves pages from the first file to the second, so this order misses none.
    let wal = ["alphorn.db-wal", "alphorn.db"].map(|name| std::fs::read(sites[1].data_dir().join(name)));
    let stored = wal.into_iter().flatten().flatten().collect::<Vec<u8>>();
    let is_stored = |text: &str| stored.windows(text.len()).any(|part| part == text.as_bytes());
    assert_eq!((is_stored("\"a59\""), is_stored("a mistake")), (true, false));
    until("the backlog is empty", async || backlog().await["events"] == 0).await;
}

#[tokio::test]
async fn urgent_rooms_go_first_on_a_slow_link() {
    let sites = Sites::builder(2).slow_links().start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let chat = shared_room(&anna, &ben, json!([])).await;
    let priority = json!([{"type": "io.alphorn.priority", "content": {"priority": "urgent"}}]);
    let control = shared_room(&anna, &ben, priority).await;

    sites.cut(0, 1);
    let mut last = String::new();
    for _ in 0..20 {
        last = anna.send_text(&chat, &"chat ".repeat(200)).await;
    }
    let alert = anna.send_text(&control, "fire").await;
    sites.heal(0, 1);

    until("the chat arrives", async || has_event(&ben, &chat, &last).await).await;
    assert!(position(&ben, &control, &alert).await < position(&ben, &chat, &last).await);
}

#[tokio::test]
async fn an_excluded_site_receives_the_exclusion_and_nothing_after_it() {
    let sites = Sites::builder(2).labels(0, &["ch"]).start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let open = shared_room(&anna, &ben, json!([])).await;
    for (kind, content) in [
        ("m.room.server_acl", json!({"allow": ["site0.test"]})),
        ("io.alphorn.residency", json!({"labels": ["ch"]})),
    ] {
        let room = shared_room(&anna, &ben, json!([])).await;
        let exclusion = anna.send_state(&room, kind, "", content).await;
        let (secret, later) = (anna.send_text(&room, "secret").await, anna.send_text(&open, "later").await);
        until("the later message arrives", async || has_event(&ben, &open, &later).await).await;
        // The rooms of a transaction are processed at the same time.
        until(kind, async || has_event(&ben, &room, &exclusion).await).await;
        assert!(!has_event(&ben, &room, &secret).await, "{kind}");
    }
}

#[tokio::test]
async fn a_site_speaks_only_for_its_own_members() {
    let sites = Sites::builder(2).with_peer().start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    let event = anna.send_text(&room, "hello").await;
    let edus = |user: &str| {
        let receipt = json!({&room: {"m.read": {user: {"event_ids": [event], "data": {"ts": 1}}}}});
        let presence =
            json!({"user_id": user, "presence": "online", "status_msg": user, "last_active_ago": 1});
        let messages = json!({&anna.user_id: {"*": {"from": user}}});
        json!({"origin_server_ts": 1, "pdus": [], "edus": [
            {"edu_type": "m.typing", "content": {"room_id": room, "user_id": user, "typing": true}},
            {"edu_type": "m.typing", "content": {"room_id": 7}},
            {"edu_type": "m.receipt", "content": receipt},
            {"edu_type": "m.presence", "content": {"push": [7, presence]}},
            {"edu_type": "m.device_list_update", "content": {"user_id": user, "device_id": "X", "stream_id": -1}},
            {"edu_type": "m.direct_to_device",
             "content": {"sender": user, "type": "org.example.key", "message_id": "1", "messages": messages}},
        ]})
    };
    let send = async |origin: &str, id: &str, user: &str| {
        let mut body = edus(user);
        body["origin"] = origin.into();
        sites.peer_named(0, origin).put(&format!("/_matrix/federation/v1/send/{id}"), body).await.expect_ok();
    };
    let presence = format!("/_matrix/client/v3/presence/{}/status", segment(&ben.user_id));

    send("peer.test", "1", &ben.user_id).await;
    send("peer.test", "2", &anna.user_id).await;
    send("peer.test", "3", "@outsider:peer.test").await;
    let seen = ephemeral(&anna, &room).await;
    assert!(!seen.contains('@'), "{seen}");
    assert!(anna.get(&presence).await.expect_ok()["status_msg"].is_null());

    for id in ["4", "5"] {
        send("site1.test", id, &ben.user_id).await;
    }
    assert_eq!(ephemeral(&anna, &room).await.matches(&ben.user_id).count(), 2);
    assert_eq!(anna.get(&presence).await.expect_ok()["status_msg"], ben.user_id);
    assert_eq!(inbox(&anna).await, [json!({"from": "@outsider:peer.test"}), json!({"from": ben.user_id})]);

    let typing = room_path(&room, &format!("typing/{}", segment(&anna.user_id)));
    for is_typing in [true, false] {
        anna.put(&typing, json!({"typing": is_typing})).await.expect_ok();
        until("typing arrives", async || ephemeral(&ben, &room).await.contains(&anna.user_id) == is_typing)
            .await;
    }
}

#[tokio::test]
async fn an_invite_from_another_site_is_pushed_with_the_names_of_room_and_inviter() {
    let sites = Sites::builder(2).config("[egress]\nallow_private_addresses = true").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    ben.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    let room = anna.create_room(json!({"name": "Ward"})).await;
    anna.invite(&room, &ben.user_id).await;
    let pushed = gateway.next().await.unwrap();
    assert_eq!(pushed["room_name"], "Ward");
    assert_eq!(
        pushed["sender_display_name"],
        anna.state(&room, "m.room.member", &anna.user_id).await["displayname"]
    );
}
