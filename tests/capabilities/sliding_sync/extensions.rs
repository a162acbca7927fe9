//! Extensions: messages to the device, keys, account data, receipts and typing.

use std::time::{Duration, Instant};

use alphorn_tests::{
    Server, User, segment,
    user::{new_transaction_id, room_path},
};
use serde_json::{Value, json};

use super::{Connection, room_ids};

const TIMEOUT: Duration = Duration::from_secs(120);

/// Sends messages with these numbers to a device.
async fn send_to_device(from: &User, to: &User, numbers: std::ops::Range<u64>) {
    for number in numbers {
        let path = format!("/_matrix/client/v3/sendToDevice/org.example/{}", new_transaction_id());
        let messages = json!({ to.user_id.as_str(): { to.device_id.as_str(): { "n": number } } });
        from.put(&path, json!({ "messages": messages })).await.expect_ok();
    }
}

/// Returns the numbers of the messages in a response, and its token.
fn messages(response: &Value) -> (Vec<u64>, String) {
    let extension = &response["extensions"]["to_device"];
    let token = extension["next_batch"].as_str().unwrap_or_default().to_owned();
    assert!(extension["events"].is_array() && !token.is_empty(), "invalid extension: {extension}");
    let events = extension["events"].as_array().into_iter().flatten();
    (events.filter_map(|event| event["content"]["n"].as_u64()).collect(), token)
}

#[tokio::test]
async fn device_messages_are_repeated_until_they_are_acknowledged() {
    let mut server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let mut keys = Connection::with_keys(&bob);
    let (none, start) = messages(&keys.next().await);
    assert_eq!(none, Vec::<u64>::new());
    keys.body["extensions"]["to_device"]["since"] = json!(start);
    send_to_device(&alice, &bob, 0..2).await;
    let response = keys.wait(TIMEOUT).await;
    assert_eq!(response["extensions"]["to_device"]["events"][0]["sender"], alice.user_id.as_str());
    let (numbers, token) = messages(&response);
    assert_eq!(numbers, [0, 1]);
    // Unacknowledged messages are repeated, even after a restart and without a `pos`.
    assert_eq!(messages(&keys.next().await).0, [0, 1]);
    server.kill();
    server.start_again().await;
    keys.pos = None;
    assert_eq!(messages(&keys.next().await).0, [0, 1]);
    keys.body["extensions"]["to_device"]["since"] = json!(token);
    assert_eq!(messages(&keys.next().await).0, Vec::<u64>::new());
    // Acknowledged messages are deleted and not returned for an old token.
    keys.body["extensions"]["to_device"]["since"] = json!(start);
    assert_eq!(messages(&keys.next().await).0, Vec::<u64>::new());
}

#[tokio::test]
async fn many_device_messages_are_delivered_in_several_responses() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    send_to_device(&alice, &bob, 0..25).await;
    let mut keys = Connection::with_keys(&bob);
    keys.body["extensions"]["to_device"]["limit"] = json!(10);
    let mut all = Vec::new();
    for batch in 0..4 {
        let started = Instant::now();
        let wait = if batch < 3 { TIMEOUT } else { Duration::ZERO };
        let (numbers, token) = messages(&keys.wait(wait).await);
        assert!(started.elapsed() < TIMEOUT / 2, "the remaining messages were delayed");
        assert!(numbers.len() <= 10, "{numbers:?}");
        all.extend(numbers);
        keys.body["extensions"]["to_device"]["since"] = json!(token);
    }
    assert_eq!(all, (0..25).collect::<Vec<_>>());
}

#[tokio::test]
async fn classic_sync_delivers_more_than_a_hundred_device_messages() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let mut since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    send_to_device(&alice, &bob, 0..130).await;
    let mut all = Vec::new();
    while all.len() < 130 {
        let response = bob.sync(Some(&since)).await;
        let events = response["to_device"]["events"].as_array().cloned().unwrap_or_default();
        assert!(!events.is_empty(), "only {} messages arrived", all.len());
        all.extend(events.iter().map(|event| event["content"]["n"].as_u64().unwrap()));
        since = response["next_batch"].as_str().unwrap().to_owned();
    }
    assert_eq!(all, (0..130).collect::<Vec<_>>());
}

#[tokio::test]
async fn a_token_from_the_future_loses_no_device_messages() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    send_to_device(&alice, &bob, 0..1).await;
    let mut keys = Connection::with_keys(&bob);
    keys.body["extensions"]["to_device"]["since"] = json!("v1.1.99999999.0.0");
    assert_eq!(messages(&keys.next().await).0, [0]);
}

#[tokio::test]
async fn a_long_poll_ends_when_keys_of_room_members_change() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    let mut keys = Connection::with_keys(&bob);
    let first = keys.wait(TIMEOUT).await["extensions"]["e2ee"].clone();
    assert_eq!(
        first,
        json!({"device_one_time_keys_count": {"signed_curve25519": 0}, "device_unused_fallback_key_types": []})
    );
    let uploader = alice.clone();
    let uploading = tokio::spawn(async move {
        tokio::time::sleep(Duration::from_millis(300)).await;
        let device = json!({
            "user_id": uploader.user_id, "device_id": uploader.device_id, "algorithms": ["m.olm.v1.curve25519-aes-sha2"],
            "keys": {
                format!("curve25519:{}", uploader.device_id): "wjLpTLRqbqBzLs63aYaEv2Boi6cFEbbM/sSRQ2oAKk4",
                format!("ed25519:{}", uploader.device_id): "nE6W2fCblxDcOFmeEtCHNl8/l8bXcu7GKyAswA4r3mM",
            },
            "signatures": { uploader.user_id.as_str(): { format!("ed25519:{}", uploader.device_id): "c2lnbmF0dXJl" } },
        });
        uploader.post("/_matrix/client/v3/keys/upload", json!({"device_keys": device})).await
    });
    let started = Instant::now();
    let lists = keys.wait(TIMEOUT).await["extensions"]["e2ee"]["device_lists"].clone();
    uploading.await.unwrap().expect_ok();
    assert!(started.elapsed() < TIMEOUT / 2, "only after {:?}", started.elapsed());
    assert_eq!(lists, json!({"changed": [alice.user_id], "left": []}));
    alice.leave(&room).await;
    let lists = keys.next().await["extensions"]["e2ee"]["device_lists"].clone();
    assert_eq!(lists, json!({"changed": [], "left": [alice.user_id]}));
    assert_eq!(keys.next().await["extensions"]["e2ee"].get("device_lists"), None);
}

#[tokio::test]
async fn account_data_is_sent_completely_and_then_incrementally() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let path = |rest: &str| format!("/_matrix/client/v3/user/{}/{rest}", segment(&alice.user_id));
    let in_room = |event_type: &str| path(&format!("rooms/{}/account_data/{event_type}", segment(&room)));
    alice.put(&path("account_data/org.example.one"), json!({"n": 1})).await.expect_ok();
    alice.put(&in_room("org.example.room"), json!({"n": 1})).await.expect_ok();
    let mut connection = Connection::with_list(&alice);
    connection.body["extensions"] = json!({ "account_data": { "enabled": true } });
    let types = |events: &Value| -> Vec<String> {
        let events = events.as_array().cloned().unwrap_or_default();
        let mut types: Vec<_> =
            events.iter().map(|event| event["type"].as_str().unwrap().to_owned()).collect();
        types.sort();
        types
    };
    let data = connection.next().await["extensions"]["account_data"].clone();
    assert_eq!(types(&data["global"]), ["m.push_rules", "org.example.one"]);
    assert_eq!(types(&data["rooms"][&room]), ["org.example.room"]);
    alice.put(&in_room("org.example.more"), json!({"n": 2})).await.expect_ok();
    let response = connection.wait(TIMEOUT).await;
    assert_eq!(room_ids(&response).len(), 0);
    let data = &response["extensions"]["account_data"];
    assert_eq!(
        (types(&data["global"]).len(), types(&data["rooms"][&room])),
        (0, vec!["org.example.more".to_owned()])
    );
    alice.put(&path("account_data/org.example.one"), json!({"n": 2})).await.expect_ok();
    let data = connection.wait(TIMEOUT).await["extensions"]["account_data"].clone();
    assert_eq!(
        (types(&data["global"]), data["rooms"].clone()),
        (vec!["org.example.one".to_owned()], json!({}))
    );
    // If the extension is enabled later, the first response contains everything.
    let mut later = Connection::with_list(&alice);
    later.next().await;
    later.body["extensions"] = json!({ "account_data": { "enabled": true, "lists": ["all"], "rooms": [] } });
    let data = later.next().await["extensions"]["account_data"].clone();
    assert_eq!((types(&data["global"]).len(), types(&data["rooms"][&room]).len()), (2, 2));
    let data = later.next().await["extensions"]["account_data"].clone();
    assert_eq!(data, json!({"global": [], "rooms": {}}));
}

#[tokio::test]
async fn receipts_and_typing_notifications_are_delivered() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    let old = alice.send_text(&room, "old").await;
    let new = alice.send_text(&room, "new").await;
    let read = async |user: &User, receipt_type: &str, event: &str| {
        user.post(&room_path(&room, &format!("receipt/{receipt_type}/{event}")), json!({})).await.expect_ok();
    };
    read(&bob, "m.read", &old).await;
    let extensions =
        json!({ "receipts": { "enabled": true, "rooms": ["*"] }, "typing": { "enabled": true } });
    let (mut alice_sync, mut bob_sync) = (Connection::with_list(&alice), Connection::with_list(&bob));
    alice_sync.body["extensions"] = extensions.clone();
    bob_sync.body["extensions"] = extensions;
    // Other users' receipts are included only for events in the timeline, but the user's own ones always.
    let first = alice_sync.next().await["extensions"].clone();
    assert_eq!(first, json!({"receipts": {"rooms": {}}, "typing": {"rooms": {}}}));
    let own = bob_sync.next().await["extensions"]["receipts"]["rooms"][&room].clone();
    assert_eq!(own["type"], "m.receipt");
    assert!(own["content"][&old]["m.read"][&bob.user_id]["ts"].is_u64(), "{own}");
    read(&bob, "m.read", &new).await;
    let response = alice_sync.wait(TIMEOUT).await;
    let receipt = &response["extensions"]["receipts"]["rooms"][&room]["content"][&new]["m.read"];
    assert!(receipt[&bob.user_id]["ts"].is_u64(), "{response}");
    let private = alice.send_text(&room, "read this in secret").await;
    alice_sync.next().await;
    bob_sync.next().await;
    read(&bob, "m.read.private", &private).await;
    let own = bob_sync.next().await["extensions"]["receipts"]["rooms"][&room]["content"].clone();
    assert!(own[&private]["m.read.private"][&bob.user_id].is_object(), "{own}");
    assert_eq!(alice_sync.next().await["extensions"]["receipts"]["rooms"], json!({}));

    let typing = room_path(&room, &format!("typing/{}", segment(&bob.user_id)));
    bob.put(&typing, json!({"typing": true, "timeout": 20_000})).await.expect_ok();
    let response = alice_sync.wait(TIMEOUT).await;
    let event = json!({"type": "m.typing", "content": {"user_ids": [bob.user_id]}});
    assert_eq!(response["extensions"]["typing"]["rooms"], json!({ room.as_str(): event }));
    assert_eq!(alice_sync.next().await["extensions"]["typing"]["rooms"], json!({}));
    bob.put(&typing, json!({"typing": false})).await.expect_ok();
    let response = alice_sync.wait(TIMEOUT).await;
    let event = json!({"type": "m.typing", "content": {"user_ids": []}});
    assert_eq!(response["extensions"]["typing"]["rooms"], json!({ room.as_str(): event }));
}
