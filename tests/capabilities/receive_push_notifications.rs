//! Devices receive push notifications, and are told when the unread count decreases.

use std::time::Duration;

use alphorn_tests::alerts::until;
use alphorn_tests::gateway::Gateway;
use alphorn_tests::mock::Mock;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User};
use serde_json::{Value, json};
use tokio::{net::TcpListener, time::timeout};

async fn server() -> Server {
    Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await
}

/// Creates a room with Alice and Bob, and registers Bob's phone at the gateway.
async fn users_with_push(server: &Server, gateway: &Gateway) -> (User, User, String) {
    let alice = server.register("alice").await;
    let bob = server.register("bob").await;
    // If the follower is behind, it would send an invite to the pusher that is set afterwards.
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    bob.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    (alice, bob, room)
}

#[tokio::test]
async fn a_message_is_pushed_and_reading_it_resets_the_count() {
    let server = server().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = users_with_push(&server, &gateway).await;
    let event = alice.send_text(&room, "hello").await;
    let notification = gateway.next().await.unwrap();
    assert_eq!(notification["event_id"], event);
    assert_eq!(notification["content"]["body"], "hello");
    assert_eq!(notification["counts"], json!({"unread": 1}));
    assert_eq!(notification["devices"][0]["pushkey"], "phone");

    bob.post(&room_path(&room, &format!("receipt/m.read/{event}")), json!({})).await.expect_ok();
    let cleared = gateway.next().await.unwrap();
    assert_eq!(cleared["counts"], json!({"unread": 0}));
    assert_eq!(cleared["event_id"], Value::Null);
    assert_eq!(cleared["devices"][0]["pushkey"], "phone");

    // Sending a message marks earlier ones as read, too.
    alice.send_text(&room, "still there?").await;
    assert_eq!(gateway.next().await.unwrap()["counts"], json!({"unread": 1}));
    bob.send_text(&room, "yes").await;
    assert_eq!(gateway.next().await.unwrap()["counts"], json!({"unread": 0}));

    // A receipt for an event that did not notify causes no push.
    let quiet = alice.send(&room, "org.example.quiet", json!({})).await;
    bob.post(&room_path(&room, &format!("receipt/m.read/{quiet}")), json!({})).await.expect_ok();
    gateway.expect_nothing().await;
}

#[tokio::test]
async fn a_push_that_the_gateway_has_not_confirmed_is_repeated_after_a_crash() {
    let mut server = server().await;
    let gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = users_with_push(&server, &gateway).await;
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut pusher = gateway.pusher("phone");
    pusher["data"]["url"] = json!(format!("http://{}/_matrix/push/v1/notify", silent.local_addr().unwrap()));
    bob.post("/_matrix/client/v3/pushers/set", pusher).await.expect_ok();
    alice.send_text(&room, "hello").await;
    let _unanswered = timeout(Duration::from_secs(60), silent.accept()).await.expect("no push");
    // The cursor is saved once a second.
    tokio::time::sleep(Duration::from_secs(2)).await;

    server.kill();
    server.start_again().await;

    assert!(timeout(Duration::from_secs(60), silent.accept()).await.is_ok(), "the push was not repeated");
}

#[tokio::test]
async fn actions_of_ignored_users_are_not_pushed() {
    let server = server().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = users_with_push(&server, &gateway).await;
    let path = format!("/_matrix/client/v3/user/{}/account_data/m.ignored_user_list", bob.user_id);
    bob.put(&path, json!({"ignored_users": {&alice.user_id: {}}})).await.expect_ok();
    alice.send_text(&room, "while ignored").await;
    alice.create_room(json!({"invite": [bob.user_id]})).await;
    gateway.expect_nothing().await;
    bob.put(&path, json!({"ignored_users": {}})).await.expect_ok();
    alice.send_text(&room, "not ignored").await;
    let mut notification = gateway.next().await.unwrap();
    if notification["event_id"].is_null() {
        // The earlier message is unread now, and may be counted before the new one arrives.
        assert_eq!(notification["counts"], json!({"unread": 1}));
        notification = gateway.next().await.unwrap();
    }
    assert_eq!(notification["content"]["body"], "not ignored");
}

#[tokio::test]
async fn pushes_contain_invites_and_room_names() {
    let server = server().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, _) = users_with_push(&server, &gateway).await;
    let room = alice.create_room(json!({"room_alias_name": "garden", "invite": [bob.user_id]})).await;
    let invite = gateway.next().await.unwrap();
    assert_eq!(invite["type"], "m.room.member");
    assert_eq!(invite["user_is_target"], true);
    assert_eq!(invite["content"]["membership"], "invite");
    bob.join(&room).await;
    alice.send_text(&room, "one").await;
    let notification = gateway.next().await.unwrap();
    assert_eq!(notification["room_alias"], "#garden:test.localhost");
    assert_eq!(notification["room_name"], "#garden:test.localhost");
    alice.send_state(&room, "m.room.name", "", json!({"name": "The garden"})).await;
    alice.send_text(&room, "two").await;
    assert_eq!(gateway.next().await.unwrap()["room_name"], "The garden");
}

#[tokio::test]
async fn in_a_group_encrypted_messages_calls_polls_and_priority_messages_are_pushed() {
    let (server, mut gateway) = (server().await, Gateway::start().await.unwrap());
    let (alice, _bob, room) = users_with_push(&server, &gateway).await;
    let carol = server.register("carol").await;
    carol.join(&room).await;
    let critical = json!({ "msgtype": "m.text", "body": "Now", "io.alphorn.priority": "critical" });
    for (sender, kind, content, priority, sound) in [
        (&carol, "m.room.encrypted", json!({ "algorithm": "m.megolm.v1.aes-sha2" }), "high", None),
        (
            &carol,
            "org.matrix.msc4075.rtc.notification",
            json!({ "m.mentions": { "room": true } }),
            "high",
            Some("ring"),
        ),
        (&carol, "org.matrix.msc3381.poll.start", json!({}), "low", None),
        (&carol, "m.room.message", critical.clone(), "low", None),
        (&alice, "m.room.message", critical, "high", Some("default")),
    ] {
        let event = sender.send(&room, kind, content).await;
        let push = gateway.next().await.unwrap();
        assert_eq!((&push["event_id"], &push["prio"]), (&json!(event), &json!(priority)), "{kind}");
        assert_eq!(push["devices"][0]["tweaks"]["sound"].as_str(), sound, "{kind}");
    }
}

/// Like [`users_with_push`], at a gateway whose responses the test decides.
async fn users_at(server: &Server, mock: &Mock) -> (User, User, String) {
    let gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = users_with_push(server, &gateway).await;
    let mut pusher = gateway.pusher("phone");
    pusher["data"]["url"] = json!(format!("http://{}/_matrix/push/v1/notify", mock.address));
    bob.post("/_matrix/client/v3/pushers/set", pusher).await.expect_ok();
    (alice, bob, room)
}

#[tokio::test]
async fn a_push_is_repeated_after_any_error_and_holds_back_no_other() {
    let (server, gateway) = (server().await, Mock::start().await.unwrap());
    let (alice, _bob, room) = users_at(&server, &gateway).await;
    for status in [429, 403, 502] {
        gateway.respond(status, "");
        let event = alice.send_text(&room, "during the fault").await;
        until("an attempt", async || !gateway.calls(&event).is_empty()).await;
        gateway.respond(200, "{}");
        until("the repetition", async || gateway.has_accepted(&event)).await;
    }
    gateway.respond_with(|call| (if call.body.contains("poison") { 502 } else { 200 }, "{}".to_owned()));
    alice.send_text(&room, "poison").await;
    until("attempts", async || gateway.calls("poison").len() > 1).await;
    let event = alice.send_text(&room, "a call").await;
    until("the later push", async || gateway.has_accepted(&event)).await;
}

#[tokio::test]
async fn an_outage_with_a_restart_and_without_memory_costs_no_push() {
    let config = "egress.allow_private_addresses = true\nlimits.max_waiting_push_bytes = 4096";
    // Only a single server has its cursor in a file.
    let (mut server, gateway) =
        (Server::builder().standalone().config(config).start().await, Mock::start().await.unwrap());
    let (alice, _bob, room) = users_at(&server, &gateway).await;
    gateway.respond(503, "");
    let mut events = Vec::new();
    for number in 0..12 {
        events.push(alice.send_text(&room, &number.to_string()).await);
    }
    let is_failing = async |server: &Server| {
        String::from_utf8_lossy(&server.get("/metrics").await.bytes).contains("people_waiting{")
    };
    until("the backlog", async || is_failing(&server).await).await;
    let cursor =
        || std::fs::read_to_string(server.data_dir().join("push.cursor")).unwrap().parse::<u64>().unwrap();
    let before = cursor();
    events.push(alice.send_text(&room, "last").await);
    until("the cursor moves on", async || cursor() > before).await;
    server.kill();
    gateway.respond(200, "{}");
    server.start_again().await;
    until("all pushes", async || events.iter().all(|event| gateway.has_accepted(event))).await;
    until("the end of the backlog", async || !is_failing(&server).await).await;
    server.stop().await;
    assert!(server.run(&["store", "check"]).status.success());
}
