//! What happens to delayed events when their device is signed out or the room refuses them, and to their content.

use std::time::Duration;

use alphorn_tests::server::PASSWORD;
use alphorn_tests::user::new_transaction_id;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

const CLIENT: &str = "/_matrix/client/v3";
const DAY: Duration = Duration::from_hours(24);

/// Schedules an event for tomorrow, and returns the path of its actions.
async fn schedule(user: &User, room: &str, event_type: &str, mut request: Value) -> String {
    request["delay_ms"] = 86_400_000.into();
    let path =
        format!("{CLIENT}/rooms/{}/delayed_event/{event_type}/{}", segment(room), new_transaction_id());
    let response = user.put(&path, request).await.expect_ok();
    format!("/_matrix/client/v1/delayed_events/{}", response["delay_id"].as_str().unwrap())
}

async fn schedule_message(user: &User, room: &str, body: &str) -> String {
    schedule(user, room, "m.room.message", json!({"content": {"msgtype": "m.text", "body": body}})).await
}

/// Returns the body and the error code of each message that is listed as failed.
async fn failed(user: &User) -> Vec<Value> {
    let list = user.get("/_matrix/client/unstable/org.matrix.msc4140/delayed_events").await.expect_ok();
    let entries = list["io.alphorn.failed"].as_array().unwrap();
    entries.iter().map(|entry| json!([entry["content"]["body"], entry["error"]["errcode"]])).collect()
}

fn password_of(user: &User) -> Value {
    let identifier = json!({"type": "m.id.user", "user": user.user_id});
    json!({"type": "m.login.password", "identifier": identifier, "password": PASSWORD})
}

async fn sign_out(user: &User, other: &User) {
    let request = json!({"devices": [other.device_id], "auth": password_of(user)});
    user.post(&format!("{CLIENT}/delete_devices"), request).await.expect_ok();
}

/// Stops the server, checks that a rebuild results in the same tables, and returns the database as text.
async fn checked_database(server: &mut Server) -> String {
    server.stop().await;
    for command in ["check", "rebuild", "check"] {
        assert!(server.run(&["store", command]).status.success(), "{command}");
    }
    String::from_utf8_lossy(&std::fs::read(server.data_dir().join("alphorn.db")).unwrap()).into_owned()
}

#[tokio::test]
async fn a_thief_cannot_act_after_being_signed_out() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let send = async |event: &str| server.post(&format!("{event}/send"), json!({})).await;
    let own = schedule_message(&anna, &room, "own").await;

    let thief = server.login("anna").await;
    let forged = schedule_message(&thief, &room, "forged").await;
    sign_out(&anna, &thief).await;
    send(&forged).await.expect_error(404, "M_NOT_FOUND");

    // This thief signs out before anybody notices.
    let thief = server.login("anna").await;
    let forged = schedule_message(&thief, &room, "forged").await;
    let public = json!({"state_key": "", "content": {"join_rule": "public"}});
    let opening = schedule(&thief, &room, "m.room.join_rules", public).await;
    let dehydrated = "/_matrix/client/unstable/org.matrix.msc3814.v1/dehydrated_device";
    let keys =
        json!({"user_id": anna.user_id, "device_id": "D", "algorithms": [], "keys": {}, "signatures": {}});
    thief
        .put(dehydrated, json!({"device_id": "D", "device_data": {"algorithm": "x"}, "device_keys": keys}))
        .await
        .expect_ok();
    thief.post(&format!("{CLIENT}/logout"), json!({})).await.expect_ok();
    send(&opening).await.expect_error(403, "M_FORBIDDEN");
    let change = json!({"new_password": "a much better password", "auth": password_of(&anna)});
    anna.post(&format!("{CLIENT}/account/password"), change).await.expect_ok();
    send(&forged).await.expect_error(404, "M_NOT_FOUND");
    anna.get(dehydrated).await.expect_error(404, "M_NOT_FOUND");

    // People who schedule a message on a shared computer sign out afterwards.
    anna.post(&format!("{CLIENT}/logout"), json!({})).await.expect_ok();
    send(&own).await.expect_ok();
}

#[tokio::test]
async fn the_text_of_a_cancelled_message_is_deleted_from_the_disk() {
    let mut server = Server::start().await;
    let anna = server.register("anna").await;
    let (first, second) = (anna.create_room(json!({})).await, anna.create_room(json!({})).await);
    let cancelled = schedule_message(&anna, &first, "a cancelled diagnosis").await;
    schedule_message(&anna, &second, "a waiting diagnosis").await;
    anna.post(&format!("{cancelled}/cancel"), json!({})).await.expect_ok();
    let database = checked_database(&mut server).await;
    assert!(database.contains("a waiting diagnosis") && !database.contains("a cancelled diagnosis"));
}

#[tokio::test]
async fn a_message_is_readable_only_if_its_cancellation_was_refused() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;

    for round in 0..20 {
        let body = format!("order {round}");
        let event = schedule_message(&anna, &room, &body).await;
        let act = async |action: &str| server.post(&format!("{event}/{action}"), json!({})).await;
        let (_, cancellation) = tokio::join!(act("send"), act("cancel"));

        let is_readable = anna.messages(&room).await.iter().any(|one| one["content"]["body"] == body);
        assert_eq!(is_readable, cancellation.status != 200, "{body}");
    }
}

#[tokio::test]
async fn a_refused_message_stays_listed_until_its_author_dismisses_it() {
    let mut server = Server::builder().moving_clock().start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let room = ben.create_room(json!({"preset": "public_chat"})).await;
    anna.join(&room).await;
    let refused = schedule_message(&anna, &room, "a refused order").await;
    let cancelled = schedule_message(&anna, &room, "cancelled").await;
    anna.post(&format!("{cancelled}/cancel"), json!({})).await.expect_ok();
    schedule(&anna, &room, "m.room.topic", json!({"state_key": "", "content": {"topic": "x"}})).await;
    schedule(&anna, &room, "org.matrix.msc4143.rtc.member", json!({"content": {"slot_id": "a"}})).await;
    anna.leave(&room).await;

    server.advance(DAY).await;
    checked_database(&mut server).await;
    server.start_again().await;

    let phone = server.login("anna").await;
    assert_eq!(failed(&phone).await, [json!(["a refused order", "M_FORBIDDEN"])]);
    assert_eq!(phone.get(&refused).await.expect_ok()["room_id"], room);
    assert_eq!(phone.get("/_matrix/client/v1/delayed_events").await.expect_ok()["delayed_events"], json!([]));

    // Nobody else sees or dismisses it, and it is never sent.
    let (ben, dismissal) = (server.login("ben").await, format!("{refused}/cancel"));
    assert!(failed(&ben).await.is_empty());
    ben.post(&dismissal, json!({})).await.expect_error(404, "M_NOT_FOUND");
    server.post(&dismissal, json!({})).await.expect_ok();
    phone.join(&room).await;
    phone.post(&format!("{refused}/send"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    assert_eq!(failed(&phone).await.len(), 1);

    for _ in 0..2 {
        phone.post(&dismissal, json!({})).await.expect_ok();
    }
    assert!(failed(&phone).await.is_empty());
    assert!(!checked_database(&mut server).await.contains("a refused order"));
}

#[tokio::test]
async fn the_messages_of_a_signed_out_device_stay_listed_for_the_lifetime_of_their_room() {
    let mut server = Server::builder().moving_clock().start().await;
    let anna = server.register("anna").await;
    let (brief, lasting) = (anna.create_room(json!({})).await, anna.create_room(json!({})).await);
    anna.send_state(&brief, "m.room.retention", "", json!({"max_lifetime": 2 * 86_400_000})).await;
    let phone = server.login("anna").await;
    schedule_message(&phone, &brief, "a brief diagnosis").await;
    server.advance(Duration::from_mins(1)).await;
    schedule_message(&phone, &lasting, "a lasting diagnosis").await;

    sign_out(&anna, &phone).await;
    server.advance(2 * DAY).await;
    let lasting_entry = json!(["a lasting diagnosis", "M_UNKNOWN_TOKEN"]);
    assert_eq!(failed(&anna).await, [json!(["a brief diagnosis", "M_UNKNOWN_TOKEN"]), lasting_entry.clone()]);
    assert!(!json!(anna.messages(&lasting).await).to_string().contains("diagnosis"));

    server.advance(2 * DAY).await;
    assert_eq!(failed(&anna).await, [json!([null, "M_UNKNOWN_TOKEN"]), lasting_entry]);
    let database = checked_database(&mut server).await;
    assert!(database.contains("a lasting diagnosis") && !database.contains("a brief diagnosis"));

    server.start_again().await;
    server.advance(28 * DAY).await;
    assert!(failed(&server.login("anna").await).await.is_empty());
    assert!(!checked_database(&mut server).await.contains("a lasting diagnosis"));
}

#[tokio::test]
async fn failed_messages_are_limited_and_end_with_the_account() {
    let mut server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    for (count, body) in [(1, "the oldest diagnosis"), (50, "a later diagnosis"), (50, "a later diagnosis")] {
        let phone = server.login("anna").await;
        for _ in 0..count {
            schedule_message(&phone, &room, body).await;
        }
        sign_out(&anna, &phone).await;
    }
    assert_eq!(failed(&anna).await, vec![json!(["a later diagnosis", "M_UNKNOWN_TOKEN"]); 100]);

    anna.post(&format!("{CLIENT}/account/deactivate"), json!({"auth": password_of(&anna)})).await.expect_ok();
    assert!(!checked_database(&mut server).await.contains("diagnosis"));
}
