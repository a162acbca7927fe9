//! Messages are deleted when their room's retention period ends, or when the room is purged.

use std::time::Duration;

use alphorn_tests::wait;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};
use crate::delete_messages::{edit, users_in_a_room};

const DAY: u64 = 24 * 3_600_000;

fn room_path(room: &str, rest: &str) -> String {
    format!("/_matrix/client/v3/rooms/{}{rest}", segment(room))
}

fn admin_path(room: &str, rest: &str) -> String {
    format!("{ADMIN}/rooms/{}{rest}", segment(room))
}

async fn wait_until<F: Future<Output = bool>>(failure: &str, condition: impl Fn() -> F) {
    wait::until(failure, async || condition().await).await;
}

/// Returns all responses that can contain content of a room, as one string.
async fn all_responses(user: &User, room: &str, event: &str) -> String {
    let mut all = String::new();
    let filter = segment(r#"{"room":{"timeline":{"limit":100}}}"#);
    let v1 = format!("/_matrix/client/v1/rooms/{}", segment(room));
    for path in [
        room_path(room, "/messages?dir=b&limit=100"),
        room_path(room, "/messages?dir=f&limit=100"),
        room_path(room, &format!("/event/{}", segment(event))),
        room_path(room, &format!("/context/{}?limit=50", segment(event))),
        format!("{v1}/relations/{}", segment(event)),
        format!("{v1}/threads"),
        format!("/_matrix/client/v3/sync?filter={filter}"),
        room_path(room, "/initialSync"),
        "/_matrix/client/v3/notifications".to_owned(),
    ] {
        all.push_str(&user.get(&path).await.json().to_string());
    }
    let term = json!({"search_categories": {"room_events": {"search_term": "secret"}}});
    all.push_str(&user.post("/_matrix/client/v3/search", term).await.json()["search_categories"]["room_events"]["results"].to_string());
    let list = json!({"lists": {"all": {"ranges": [[0, 10]], "required_state": [], "timeline_limit": 50}}});
    let sliding = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync";
    all.push_str(&user.post(sliding, list).await.json().to_string());
    all
}

/// Returns true if the database files contain a text.
fn database_contains(server: &Server, text: &str) -> bool {
    ["alphorn.db", "alphorn.db-wal"].iter().any(|name| {
        let bytes = std::fs::read(server.data_dir().join(name)).unwrap_or_default();
        bytes.windows(text.len()).any(|window| window == text.as_bytes())
    })
}

#[tokio::test]
async fn expired_messages_are_hidden_immediately_and_deleted() {
    let mut server = Server::start().await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let root = administrator(&server).await;
    let room = alice.create_room(json!({"preset": "public_chat", "name": "Ward"})).await;
    ben.join(&room).await;
    let message = alice.send_text(&room, "a secret of alice").await;
    let relation = json!({"rel_type": "m.thread", "event_id": message});
    let reply = json!({"msgtype": "m.text", "body": "a secret in a thread", "m.relates_to": relation});
    ben.send(&room, "m.room.message", reply).await;
    let file = alice.upload("image/png", "not quite a picture").await;
    alice
        .send(&room, "m.room.message", json!({"msgtype": "m.file", "body": "secret.png", "url": file}))
        .await;
    let shared_file = alice.upload("image/png", "another picture").await;
    alice
        .send(
            &room,
            "m.room.message",
            json!({"msgtype": "m.file", "body": "secret2.png", "url": shared_file}),
        )
        .await;
    let elsewhere = alice.create_room(json!({})).await;
    alice
        .send(&elsewhere, "m.room.message", json!({"msgtype": "m.file", "body": "again", "url": shared_file}))
        .await;
    for user in [&alice, &ben] {
        assert!(all_responses(user, &room, &message).await.matches("secret of alice").count() >= 8);
    }
    let event_count = async || root.get(&admin_path(&room, "")).await.expect_ok()["events"].as_u64().unwrap();
    let before = event_count().await;

    // Expired messages are hidden immediately, even before they are deleted.
    tokio::time::sleep(Duration::from_millis(1_100)).await;
    alice.send_state(&room, "m.room.retention", "", json!({"max_lifetime": 1_000})).await;
    for user in [&alice, &ben] {
        let seen = all_responses(user, &room, &message).await;
        assert!(!seen.contains("secret"), "{seen}");
        assert!(
            seen.contains("m.room.retention") && seen.contains("\"Ward\""),
            "state events must remain: {seen}"
        );
    }
    ben.get(&room_path(&room, &format!("/event/{}", segment(&message))))
        .await
        .expect_error(404, "M_NOT_FOUND");
    wait_until("the files were not deleted", async || {
        let details = root.get(&admin_path(&room, "")).await.expect_ok();
        assert_eq!(details["message_lifetime_ms"], 1_000);
        let files = root.get(&format!("{ADMIN}/people/{}/media", segment(&alice.user_id))).await.expect_ok();
        let remaining = files["entries"].as_array().unwrap();
        remaining.len() == 1 && remaining[0]["uri"] == shared_file
    })
    .await;
    // Four messages are gone, and the retention event was added.
    wait_until("the messages were not deleted", async || event_count().await == before - 3).await;

    // The room can still be used, also after a restart.
    alice.send_state(&room, "m.room.retention", "", json!({})).await;
    let later = ben.send_text(&room, "still here").await;
    server.stop().await;
    server.start_again().await;
    assert!(all_responses(&alice, &room, &later).await.contains("still here"));
    server.stop().await;
    assert!(!database_contains(&server, "a secret of alice") && !database_contains(&server, "secret.png"));
    assert!(database_contains(&server, "still here"));
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
}

#[tokio::test]
async fn purging_a_room_deletes_all_its_content() {
    let mut server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let request = json!({"preset": "public_chat", "name": "Rumours of Ward", "room_alias_name": "rumours"});
    let room = alice.create_room(request).await;
    ben.join(&room).await;
    let file = ben.upload("image/png", "a picture").await;
    ben.send(&room, "m.room.message", json!({"msgtype": "m.file", "body": "secret.png", "url": file})).await;
    // Enough messages for more than one step.
    let mut message = String::new();
    for number in 0..230 {
        message = alice.send_text(&room, &format!("a secret of alice {number}")).await;
    }
    let details =
        root.post(&admin_path(&room, "/purge"), json!({"reason": "a court says so"})).await.expect_ok();
    assert_eq!((&details["closed"], &details["purge"]), (&json!(true), &json!("under_way")));
    wait_until("the room was not purged", async || {
        let details = root.get(&admin_path(&room, "")).await.expect_ok();
        let done = details["room"]["purge"] == "done";
        assert!(done || details["purge_left"].as_u64().is_some(), "{details}");
        done
    })
    .await;
    let details = root.get(&admin_path(&room, "")).await.expect_ok();
    assert_eq!((&details["room"]["name"], &details["room"]["joined"]), (&json!(null), &json!(0)));
    assert_eq!((&details["aliases"], &details["purge_left"]), (&json!([]), &json!(null)));
    let remaining = all_responses(&alice, &room, &message).await;
    assert!(!remaining.contains("secret") && !remaining.contains("Rumours"), "{remaining}");
    let files = root.get(&format!("{ADMIN}/people/{}/media", segment(&ben.user_id))).await.expect_ok();
    assert_eq!(files["entries"], json!([]));

    root.post(&admin_path(&room, "/reopen"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    root.post(&admin_path(&room, "/purge"), json!({})).await.expect_ok();
    root.post(&admin_path("!nowhere:x", "/purge"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    alice.post(&admin_path(&room, "/purge"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    let audit = root.get(&format!("{ADMIN}/audit?action=rooms.purge")).await.expect_ok();
    let done: Vec<_> =
        audit["entries"].as_array().unwrap().iter().map(|entry| entry["reason"].clone()).collect();
    assert_eq!(done, [json!(null), json!("a court says so")], "the audit log must contain both requests");
    // The alias can be used again.
    alice.create_room(json!({"room_alias_name": "rumours"})).await;
    server.stop().await;
    assert!(!database_contains(&server, "secret of alice") && !database_contains(&server, "Rumours of Ward"));
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
}

#[tokio::test]
async fn administrators_can_set_and_limit_the_retention_of_rooms() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let (default, long) = (alice.create_room(json!({})).await, alice.create_room(json!({})).await);
    alice.send_state(&long, "m.room.retention", "", json!({"max_lifetime": 400 * DAY})).await;
    for room in [&default, &long] {
        alice.send_text(room, "an old message").await;
    }
    let change = async |body: Value| {
        root.raw(http::Method::PATCH, &format!("{ADMIN}/settings"), &[], body.to_string().into()).await
    };
    let has_message = async |room: &str| {
        let messages = alice.messages(room).await;
        messages.iter().any(|event| event["content"]["body"] == "an old message")
    };
    // The configuration that clients can read (MSC1763).
    let configuration = "/_matrix/client/unstable/org.matrix.msc1763/retention/configuration";
    let policy = async || alice.get(configuration).await.expect_ok();
    assert_eq!(policy().await, json!({"policies": {}, "limits": {}}));
    server.get(configuration).await.expect_error(401, "M_MISSING_TOKEN");
    for bad in [
        json!({"message_lifetime_default_ms": 10}),
        json!({"message_lifetime_min_ms": 2 * DAY, "message_lifetime_max_ms": DAY}),
        json!({"message_lifetime_default_ms": 2 * DAY, "message_lifetime_max_ms": DAY}),
    ] {
        change(bad).await.expect_error(400, "M_INVALID_PARAM");
    }
    tokio::time::sleep(Duration::from_millis(1_100)).await;
    change(json!({"message_lifetime_default_ms": 1_000})).await.expect_ok();
    assert!(!has_message(&default).await && has_message(&long).await);
    assert_eq!(policy().await, json!({"policies": {"*": {"max_lifetime": 1_000}}, "limits": {}}));
    let all = json!({"message_lifetime_max_ms": 1_000, "reason": "the law"});
    assert_eq!(change(all).await.expect_ok()["message_lifetime_max_ms"], 1_000);
    assert!(!has_message(&long).await);
    let limits = json!({"max_lifetime": {"max": 1_000}});
    assert_eq!(policy().await, json!({"policies": {"*": {"max_lifetime": 1_000}}, "limits": limits}));
    let none = json!({"message_lifetime_default_ms": null, "message_lifetime_max_ms": null});
    change(none).await.expect_ok();
    change(json!({"message_lifetime_min_ms": 5_000})).await.expect_ok();
    assert_eq!(policy().await, json!({"policies": {}, "limits": {"max_lifetime": {"min": 5_000}}}));
    change(json!({"message_lifetime_default_ms": 2_000})).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn an_edit_disappears_with_the_message_that_has_expired() {
    let server = Server::builder().moving_clock().start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let message = alice.send_text(&room, "a secret").await;
    server.advance(Duration::from_millis(2 * DAY)).await;
    let correction = alice.send(&room, "m.room.message", edit(&message, "another secret")).await;
    alice.send_text(&room, "a young message").await;
    assert!(all_responses(&bob, &room, &correction).await.contains("another secret"));

    // The message is hidden at first, and then removed.
    alice.send_state(&room, "m.room.retention", "", json!({"max_lifetime": DAY})).await;
    for _ in 0..2 {
        for event in [&message, &correction] {
            let seen = all_responses(&bob, &room, event).await;
            assert!(!seen.contains("secret") && seen.contains("a young message"), "{seen}");
        }
        server.pass(Duration::from_hours(3), Duration::from_hours(1)).await;
    }
    assert!(!crate::purge_history::log_contains(&server, "a secret"));
}
