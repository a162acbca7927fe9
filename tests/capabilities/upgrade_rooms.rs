//! Upgrading a room to another version.

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, http::segment};
use serde_json::json;

#[tokio::test]
async fn a_new_room_replaces_the_old_one() {
    let server = Server::start().await;
    let (alice, bob, carol) =
        (server.register("alice").await, server.register("bob").await, server.register("carol").await);
    let room = alice
        .create_room(
            json!({ "room_version": "10", "preset": "public_chat", "name": "old", "room_alias_name": "it" }),
        )
        .await;
    bob.join(&room).await;
    carol.join(&room).await;
    alice.post(&room_path(&room, "ban"), json!({ "user_id": carol.user_id })).await.expect_ok();
    let upgrade = room_path(&room, "upgrade");
    bob.post(&upgrade, json!({ "new_version": "11" })).await.expect_error(403, "M_FORBIDDEN");
    alice.post(&upgrade, json!({ "new_version": "x" })).await.expect_error(400, "M_UNSUPPORTED_ROOM_VERSION");
    for version in ["11", "12"] {
        let old = alice.get("/_matrix/client/v3/directory/room/%23it:test.localhost").await.expect_ok();
        let old = old["room_id"].as_str().unwrap().to_owned();
        let mut body = json!({ "new_version": version });
        if version == "11" {
            body["additional_creators"] = json!("this version has none");
        }
        let response = alice.post(&room_path(&old, "upgrade"), body).await.expect_ok();
        let new = response["replacement_room"].as_str().unwrap();
        let create = alice.state(new, "m.room.create", "").await;
        assert_eq!(create["predecessor"]["room_id"], old.as_str());
        assert_eq!(create["room_version"], version);
        assert!(create.get("additional_creators").is_none());
        assert_eq!(alice.state(&old, "m.room.tombstone", "").await["replacement_room"], new);
        assert_eq!(alice.state(new, "m.room.name", "").await["name"], "old");
        assert_eq!(alice.state(new, "m.room.member", &carol.user_id).await["membership"], "ban");
        assert_eq!(alice.state(new, "m.room.canonical_alias", "").await["alias"], "#it:test.localhost");
        assert_eq!(alice.state(&old, "m.room.power_levels", "").await["events_default"], 50);
        bob.join("#it:test.localhost").await;
        bob.send_text(new, "here").await;
        let path = room_path(&old, "send/m.room.message/late");
        if version == "11" {
            bob.put(&path, json!({ "body": "there" })).await.expect_error(403, "M_FORBIDDEN");
        }
        assert_eq!(
            bob.get(&room_path(new, "joined_members")).await.expect_ok()["joined"].as_object().unwrap().len(),
            2
        );
    }
}

#[tokio::test]
async fn tags_and_direct_chats_are_copied_to_the_new_room() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&room).await;
    let data = |event_type: &str| {
        format!("/_matrix/client/v3/user/{}/account_data/{event_type}", segment(&bob.user_id))
    };
    bob.put(&data("m.direct"), json!({ &alice.user_id: [room] })).await.expect_ok();
    let tag = |room: &str| {
        format!("/_matrix/client/v3/user/{}/rooms/{}/tags", segment(&bob.user_id), segment(room))
    };
    bob.put(&format!("{}/m.favourite", tag(&room)), json!({ "order": 0.5 })).await.expect_ok();
    let response = alice.post(&room_path(&room, "upgrade"), json!({ "new_version": "12" })).await.expect_ok();
    let new = response["replacement_room"].as_str().unwrap();
    bob.join(new).await;
    assert_eq!(bob.get(&data("m.direct")).await.expect_ok()[&alice.user_id], json!([room, new]));
    assert!(bob.get(&tag(new)).await.expect_ok()["tags"]["m.favourite"].is_object());
}

#[tokio::test]
async fn a_room_cannot_be_its_own_replacement() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let path = room_path(&room, "state/m.room.tombstone");
    alice.put(&path, json!({ "replacement_room": room })).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn settings_of_the_room_survive_an_upgrade() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({ "room_version": "10" })).await;
    let settings = [
        ("m.room.retention", "", json!({ "max_lifetime": 31_536_000_000_u64 })),
        ("org.example.colours", "", json!({ "door": "red" })),
        ("im.vector.modular.widgets", "plan", json!({ "url": "https://example.org" })),
    ];
    for (event_type, key, content) in &settings {
        alice.send_state(&room, event_type, key, content.clone()).await;
    }
    alice.send_state(&room, "m.room.pinned_events", "", json!({ "pinned": ["$old"] })).await;
    let response = alice.post(&room_path(&room, "upgrade"), json!({ "new_version": "12" })).await.expect_ok();
    let new = response["replacement_room"].as_str().unwrap();
    for (event_type, key, content) in settings {
        assert_eq!(alice.state(new, event_type, key).await, content, "{event_type}");
    }
    alice.get(&room_path(new, "state/m.room.pinned_events")).await.expect_error(404, "M_NOT_FOUND");
}

#[tokio::test]
async fn user_settings_are_copied_when_a_room_is_replaced_manually() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let old = alice.create_room(json!({})).await;
    let tag = |room: &str| {
        let user = segment(&alice.user_id);
        format!("/_matrix/client/v3/user/{user}/rooms/{}/tags", segment(room))
    };
    alice.put(&format!("{}/m.favourite", tag(&old)), json!({ "order": 0.5 })).await.expect_ok();
    let rule = format!("/_matrix/client/v3/pushrules/global/room/{}", segment(&old));
    alice.put(&rule, json!({ "actions": [] })).await.expect_ok();
    let mute = |room: &str| tag(room).replace("/tags", "/account_data/io.alphorn.mute");
    alice.put(&mute(&old), json!({ "until": 1 })).await.expect_ok();
    let predecessor = json!({ "room_id": old, "event_id": "$last" });
    let new = alice.create_room(json!({ "creation_content": { "predecessor": predecessor } })).await;
    let other = alice.create_room(json!({})).await;
    for replacement in [&other, &new] {
        alice.send_state(&old, "m.room.tombstone", "", json!({ "replacement_room": replacement })).await;
    }
    assert!(alice.get(&tag(&new)).await.expect_ok()["tags"]["m.favourite"].is_object());
    assert_eq!(alice.get(&mute(&new)).await.expect_ok()["until"], 1);
    let rule = format!("/_matrix/client/v3/pushrules/global/room/{}", segment(&new));
    alice.get(&rule).await.expect_ok();
    assert_eq!(
        alice.get(&tag(&other)).await.expect_ok()["tags"],
        json!({}),
        "a room that does not name its predecessor must not inherit settings"
    );
}
