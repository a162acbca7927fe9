//! What happens to delayed events when their device is signed out, and to their content when they end.

use alphorn_tests::server::PASSWORD;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

const CLIENT: &str = "/_matrix/client/v3";

/// Schedules an event for tomorrow, and returns the path of its actions.
async fn schedule(user: &User, room: &str, event_type: &str, mut request: Value) -> String {
    request["delay_ms"] = 86_400_000.into();
    let path = format!("{CLIENT}/rooms/{}/delayed_event/{event_type}/1", segment(room));
    let response = user.put(&path, request).await.expect_ok();
    format!("/_matrix/client/v1/delayed_events/{}", response["delay_id"].as_str().unwrap())
}

async fn schedule_message(user: &User, room: &str, body: &str) -> String {
    schedule(user, room, "m.room.message", json!({"content": {"msgtype": "m.text", "body": body}})).await
}

#[tokio::test]
async fn a_thief_cannot_act_after_being_signed_out() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let send = async |event: &str| server.post(&format!("{event}/send"), json!({})).await;
    let identifier = json!({"type": "m.id.user", "user": anna.user_id});
    let auth = json!({"type": "m.login.password", "identifier": identifier, "password": PASSWORD});
    let own = schedule_message(&anna, &room, "own").await;

    let thief = server.login("anna").await;
    let forged = schedule_message(&thief, &room, "forged").await;
    anna.post(&format!("{CLIENT}/delete_devices"), json!({"devices": [thief.device_id], "auth": auth}))
        .await
        .expect_ok();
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
    let change = json!({"new_password": "a much better password", "auth": auth});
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
    server.stop().await;
    for command in ["check", "rebuild", "check"] {
        assert!(server.run(&["store", command]).status.success(), "{command}");
    }
    let database = std::fs::read(server.data_dir().join("alphorn.db")).unwrap();
    let database = String::from_utf8_lossy(&database);
    assert!(database.contains("a waiting diagnosis") && !database.contains("a cancelled diagnosis"));
}
