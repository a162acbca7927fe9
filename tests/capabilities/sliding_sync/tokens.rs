//! Lost responses, unknown connections and invalid requests.

use std::time::{Duration, Instant};

use alphorn_tests::{Server, segment};
use serde_json::json;

use super::{Connection, PATH, list, room_ids, timeline_of};

#[tokio::test]
async fn a_lost_response_is_repeated() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let mut connection = Connection::with_list(&alice);
    let mut repeated = Connection::with_list(&alice);
    connection.next().await;
    repeated.pos.clone_from(&connection.pos);
    let event = alice.send_text(&room, "hello").await;
    let lost = connection.next().await;
    assert_eq!(timeline_of(&lost["rooms"][&room]), std::slice::from_ref(&event));
    // The client repeats the request with changes, for example because the user opened a room.
    repeated.body["room_subscriptions"] = json!({ (room.as_str()): list(0, 5) });
    let response = repeated.next().await;
    assert!(timeline_of(&response["rooms"][&room]).contains(&event));
    assert_eq!(room_ids(&repeated.next().await).len(), 0);
    // The token of the lost response is invalid now.
    connection.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
}

#[tokio::test]
async fn an_aborted_long_poll_loses_no_events() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let mut connection = Connection::with_list(&alice);
    connection.next().await;
    {
        let waiting = connection.send(Duration::from_secs(120));
        let aborted = tokio::time::timeout(Duration::from_millis(300), waiting).await;
        assert!(aborted.is_err(), "the long poll must still be waiting");
    }
    let event = alice.send_text(&room, "hello").await;
    assert_eq!(timeline_of(&connection.next().await["rooms"][&room]), [event]);
}

#[tokio::test]
async fn a_long_poll_ends_after_a_change_or_timeout() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let mut connection = Connection::with_list(&alice);
    connection.body["extensions"] = json!({
        "to_device": { "enabled": true }, "e2ee": { "enabled": true }, "account_data": { "enabled": true },
        "receipts": { "enabled": true, "rooms": ["*"] }, "typing": { "enabled": true },
    });
    // The first request is answered immediately.
    let started = Instant::now();
    connection.wait(Duration::from_secs(120)).await;
    assert!(started.elapsed() < Duration::from_secs(60));
    // Data from the first response must not end the next long poll.
    let started = Instant::now();
    let response = connection.wait(Duration::from_millis(1_500)).await;
    assert!(started.elapsed() >= Duration::from_millis(1_400), "{:?}: {response}", started.elapsed());
    assert_eq!(response["lists"]["all"]["count"], 1);
    let sender = alice.clone();
    let sending = tokio::spawn(async move {
        tokio::time::sleep(Duration::from_millis(300)).await;
        sender.send_text(&room, "news").await
    });
    let started = Instant::now();
    let response = connection.wait(Duration::from_secs(120)).await;
    assert!(started.elapsed() < Duration::from_secs(60), "{:?}", started.elapsed());
    assert_eq!(room_ids(&response).len(), 1);
    sending.await.unwrap();
}

#[tokio::test]
async fn invalid_tokens_and_tokens_of_others_are_refused() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let mut connection = Connection::with_list(&alice);
    connection.next().await;
    let mut other = Connection::with_list(&bob);
    other.pos.clone_from(&connection.pos);
    other.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
    // Connections for keys need no state on the server, but their tokens are bound to the device, too.
    let mut keys = Connection::with_keys(&alice);
    keys.next().await;
    other.body = keys.body.clone();
    other.pos.clone_from(&keys.pos);
    other.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
    let second = server.login("alice").await;
    let mut second_device = Connection::with_keys(&second);
    second_device.pos.clone_from(&keys.pos);
    second_device.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
    // A position that the log has not reached belongs to another store.
    keys.pos = keys.pos.map(|pos| pos.replacen("/v1.1.", "/v1.1.99999", 1));
    keys.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
    for invalid in ["", "x", "1", "17-/v1.1.1", "99999-0/v1.1.1.1.1", "-/", "🙂", &"9".repeat(5_000)] {
        connection.pos = Some(invalid.to_owned());
        connection.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
    }
}

#[tokio::test]
async fn after_a_restart_only_connections_for_keys_continue() {
    let mut server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let (mut rooms, mut keys) = (Connection::with_list(&alice), Connection::with_keys(&alice));
    rooms.next().await;
    keys.next().await;
    server.kill();
    server.start_again().await;
    rooms.send(Duration::ZERO).await.expect_error(400, "M_UNKNOWN_POS");
    rooms.pos = None;
    assert_eq!(room_ids(&rooms.next().await), [room.as_str()]);
    keys.next().await;
}

#[tokio::test]
async fn a_token_can_be_used_to_read_earlier_messages() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let event = alice.send_text(&room, "before the token").await;
    let mut connection = Connection::with_list(&alice);
    connection.next().await;
    alice.send_text(&room, "after the token").await;
    let from = segment(connection.pos.as_deref().unwrap()).to_string();
    let path = alphorn_tests::user::room_path(&room, &format!("messages?dir=b&limit=1&from={from}"));
    assert_eq!(alice.get(&path).await.expect_ok()["chunk"][0]["event_id"], event.as_str());
}

#[tokio::test]
async fn invalid_requests_are_refused() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    for (body, status, code) in [
        (json!([]), 400, "M_BAD_JSON"),
        (json!({ "lists": { "l": { "ranges": [[0, 1]] } } }), 400, "M_MISSING_PARAM"),
        (json!({ "lists": { "l": { "timeline_limit": 1, "ranges": [[3, 1]] } } }), 400, "M_INVALID_PARAM"),
        (json!({ "lists": { "l": { "timeline_limit": 1, "ranges": "all" } } }), 400, "M_BAD_JSON"),
        (json!({ "conn_id": "c".repeat(300) }), 400, "M_INVALID_PARAM"),
        (
            json!({ "extensions": { "to_device": { "enabled": true, "since": "yesterday" } } }),
            400,
            "M_INVALID_PARAM",
        ),
    ] {
        alice.post(PATH, body).await.expect_error(status, code);
    }
    alice.post(&format!("{PATH}?set_presence=asleep"), json!({})).await.expect_error(400, "M_INVALID_PARAM");
    alice.post(&format!("{PATH}?timeout=-1"), json!({})).await.expect_error(400, "M_INVALID_PARAM");
    server.post(PATH, json!({})).await.expect_error(401, "M_MISSING_TOKEN");
    let response = alice.post(PATH, json!({ "txn_id": "t1" })).await.expect_ok();
    assert_eq!((&response["txn_id"], &response["rooms"]), (&json!("t1"), &json!({})));
}
