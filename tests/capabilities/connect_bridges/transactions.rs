//! What services receive.

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, segment};
use serde_json::{Value, json};

use super::bridge::{Bridge, V3, bridged_room, ghost, service, texts, user_id};

#[tokio::test]
async fn a_bridge_receives_only_what_was_written_while_it_was_in_a_room() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("").await;
    let anna = server.register("anna").await;
    let (room, other) = (anna.create_room(json!({})).await, anna.create_room(json!({})).await);
    // The bridge confirms nothing until the end, so the server has to look at earlier memberships.
    anna.send_text(&room, "before").await;
    anna.invite(&room, &service.user_id).await;
    anna.send_text(&room, "invited").await;
    service.join(&room).await;
    anna.send_text(&room, "joined").await;
    anna.send_text(&other, "elsewhere").await;
    service.leave(&room).await;
    anna.send_text(&room, "left").await;
    let aliased = anna.create_room(json!({})).await;
    let alias = format!("{V3}/directory/room/%23irc_ward:test.localhost");
    service.put(&alias, json!({"room_id": aliased})).await.expect_ok();
    anna.send_text(&aliased, "by alias").await;

    let received =
        bridge.receive_until(|transaction| texts(transaction).contains(&"by alias".to_owned())).await;
    assert_eq!(received.iter().flat_map(texts).collect::<Vec<_>>(), ["joined", "by alias"]);
    let events: Vec<_> =
        received.iter().flat_map(|transaction| transaction["events"].as_array().unwrap()).collect();
    let own: Vec<_> = events.iter().filter(|event| event["state_key"] == service.user_id).collect();
    let memberships: Vec<_> =
        own.iter().map(|event| event["content"]["membership"].as_str().unwrap()).collect();
    assert_eq!(memberships, ["invite", "join", "leave"]);
    assert_eq!(own[0]["room_id"], room);
    assert_eq!(own[0]["unsigned"]["invite_room_state"][0]["type"], "m.room.create");
    assert_eq!(own[1]["unsigned"]["prev_content"]["membership"], "invite");
}

#[tokio::test]
async fn a_transaction_is_repeated_unchanged_after_an_error_and_a_crash() {
    let bridge = Bridge::start().await;
    let (mut server, service) = bridge.server("").await;
    let anna = server.register("anna").await;
    let room = bridged_room(&anna, &service).await;
    anna.send_text(&room, "confirmed").await;
    bridge.texts_until("confirmed").await;
    anna.send_text(&room, "first").await;
    let refused = bridge.next().await;
    let path = refused.path.clone();
    let padding = "x".repeat(60_000);
    for number in 0..20 {
        anna.send(
            &room,
            "m.room.message",
            json!({"msgtype": "m.text", "body": number.to_string(), "padding": padding}),
        )
        .await;
    }
    refused.respond(500, json!({})).await;
    let repeated = bridge.next().await;
    assert_eq!((&repeated.path, texts(&repeated.body)), (&path, vec!["first".to_owned()]));

    server.kill();
    server.start_again().await;
    let repeated = bridge.next().await;
    assert_eq!((&repeated.path, texts(&repeated.body)), (&path, vec!["first".to_owned()]));
    repeated.respond(404, json!({})).await;
    let legacy = bridge.next().await;
    assert_eq!(format!("/_matrix/app/v1{}", legacy.path), path);
    legacy.respond(200, json!({})).await;
    assert_eq!(bridge.texts_until("19").await, (0..20).map(|number| number.to_string()).collect::<Vec<_>>());
}

fn ephemeral<'a>(transaction: &'a Value, event_type: &str) -> Option<&'a Value> {
    transaction["ephemeral"].as_array()?.iter().find(|event| event["type"] == event_type)
}

#[tokio::test]
async fn a_bridge_receives_typing_presence_and_public_receipts() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("de.sorunome.msc2409.push_ephemeral: true").await;
    let anna = server.register("anna").await;
    let room = bridged_room(&anna, &service).await;
    let event = service.send_text(&room, "hello").await;
    for kind in ["m.read.private", "m.read"] {
        anna.post(&room_path(&room, &format!("receipt/{kind}/{}", segment(&event))), json!({}))
            .await
            .expect_ok();
    }
    let last = bridge
        .receive_until(|transaction| ephemeral(transaction, "m.receipt").is_some())
        .await
        .pop()
        .unwrap();
    let receipt = ephemeral(&last, "m.receipt").unwrap();
    assert_eq!(receipt["room_id"], room);
    assert!(receipt["content"][&event]["m.read"][&anna.user_id]["ts"].is_u64(), "{receipt}");
    assert_eq!(last["ephemeral"], last["de.sorunome.msc2409.ephemeral"]);

    anna.put(&room_path(&room, &format!("typing/{}", anna.user_id)), json!({"typing": true}))
        .await
        .expect_ok();
    let typing = json!({"type": "m.typing", "room_id": room, "content": {"user_ids": [anna.user_id]}});
    bridge.receive_until(|transaction| ephemeral(transaction, "m.typing") == Some(&typing)).await;
    let status = json!({"presence": "online", "status_msg": "on duty"});
    anna.put(&format!("{V3}/presence/{}/status", anna.user_id), status).await.expect_ok();
    let is_on_duty =
        |event: &Value| event["sender"] == anna.user_id && event["content"]["status_msg"] == "on duty";
    bridge.receive_until(|transaction| ephemeral(transaction, "m.presence").is_some_and(is_on_duty)).await;
}

/// Creates a device of a ghost with one key, and sends it a message. Returns the ghost, and the query to act as it.
async fn send_to_ghost(server: &Server) -> (String, String) {
    let (service, anna) = (service(server.client()), server.register("anna").await);
    let ghost = ghost(&service, "irc_bob").await;
    service.put(&format!("{V3}/devices/BRIDGE?user_id={ghost}"), json!({})).await.expect_status(201);
    let query = format!("user_id={ghost}&org.matrix.msc3202.device_id=BRIDGE");
    let keys = json!({"one_time_keys": {"curve25519:A": "a", "curve25519:B": "b"}});
    service.post(&format!("{V3}/keys/upload?{query}"), keys).await.expect_ok();
    let claim = json!({"one_time_keys": {&ghost: {"BRIDGE": "curve25519"}}});
    anna.post(&format!("{V3}/keys/claim"), claim).await.expect_ok();
    let messages =
        json!({"messages": {&ghost: {"BRIDGE": {"secret": 1}}, &anna.user_id: {"*": {"secret": 2}}}});
    anna.put(&format!("{V3}/sendToDevice/m.test/1"), messages).await.expect_ok();
    (ghost, query)
}

#[tokio::test]
async fn a_bridge_with_encryption_receives_messages_key_counts_and_device_lists() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("org.matrix.msc3202: true").await;
    let (ghost, query) = send_to_ghost(&server).await;
    let last = bridge.receive_until(|transaction| transaction["to_device"].is_array()).await.pop().unwrap();
    let message = json!({
        "type": "m.test", "sender": user_id("anna"), "to_user_id": ghost, "to_device_id": "BRIDGE", "content": {"secret": 1},
    });
    let counts = json!({&ghost: {"BRIDGE": {"curve25519": 1, "signed_curve25519": 0}}});
    for (prefix, name, expected) in [
        ("de.sorunome.msc2409", "to_device", json!([message])),
        ("org.matrix.msc3202", "device_one_time_keys_count", counts),
        ("org.matrix.msc3202", "device_unused_fallback_key_types", json!({&ghost: {"BRIDGE": []}})),
    ] {
        assert_eq!((&last[name], &last[format!("{prefix}.{name}")]), (&expected, &expected), "{name}");
    }

    let (beat, stranger) = (server.register("beat").await, server.register("stranger").await);
    let room = bridged_room(&beat, &service).await;
    beat.send_text(&room, "joined").await;
    bridge.texts_until("joined").await;
    for user in [&stranger, &beat] {
        user.put(&format!("{V3}/devices/{}", user.device_id), json!({"display_name": "new"}))
            .await
            .expect_ok();
    }
    let changed = bridge.receive_until(|_| true).await.remove(0);
    assert_eq!(changed["org.matrix.msc3202.device_lists"], json!({"changed": [beat.user_id], "left": []}));
    beat.leave(&room).await;
    assert_eq!(bridge.receive_until(|_| true).await[0]["device_lists"]["left"], json!([beat.user_id]));
    let sync = service.get(&format!("{V3}/sync?{query}")).await.expect_ok();
    assert!(sync["to_device"]["events"][0].is_null(), "delivered messages are deleted");
}

#[tokio::test]
async fn a_bridge_that_syncs_still_finds_its_to_device_messages() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("receive_ephemeral: true").await;
    let (_, query) = send_to_ghost(&server).await;
    bridge.receive_until(|transaction| transaction["to_device"].is_array()).await;
    let room = service.create_room(json!({})).await;
    service.send_text(&room, "later").await;
    bridge.texts_until("later").await;
    let sync = service.get(&format!("{V3}/sync?{query}")).await.expect_ok();
    assert_eq!(sync["to_device"]["events"][0]["content"], json!({"secret": 1}));
    assert_eq!(sync["device_one_time_keys_count"]["curve25519"], 1);
}
