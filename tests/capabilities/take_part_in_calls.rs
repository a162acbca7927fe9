//! People find calls and may join those of their rooms; a call learns of participants who are gone.

use std::time::Duration;

use alphorn_tests::alerts::until;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::administrator;

const DELAYED: &str = "/_matrix/client/unstable/org.matrix.msc4140/delayed_events";

/// A delay that a test waits for. Even a busy machine answers a few requests within it.
const DELAY_MS: u64 = 8_000;
const SERVICE: &str = "/_alphorn/v1/calls";
const MEMBER: &str = "org.matrix.msc3401.call.member";

async fn openid(user: &User) -> Value {
    let path = format!("/_matrix/client/v3/user/{}/openid/request_token", segment(&user.user_id));
    user.post(&path, json!({})).await.expect_ok()
}

/// A server with calls on a free port, and two people in a room.
async fn start() -> (Server, User, User, String) {
    start_on(Server::builder()).await
}

async fn start_on(builder: alphorn_tests::ServerBuilder) -> (Server, User, User, String) {
    let config = "public_base_url = \"http://localhost\"\n[calls]\nlisten = \"127.0.0.1:0\"\n";
    let server = builder.config(config).start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    // Clients let all members take part in calls when they create a room.
    let levels = json!({"events": {MEMBER: 0}});
    let room = json!({"preset": "public_chat", "power_level_content_override": levels});
    let room = anna.create_room(room).await;
    ben.join(&room).await;
    (server, anna, ben, room)
}

#[tokio::test]
async fn only_members_of_a_room_may_join_its_call() {
    let (server, anna, ben, room) = start().await;
    let transports = anna.get("/_matrix/client/unstable/org.matrix.msc4143/rtc/transports").await.expect_ok();
    let service = transports["rtc_transports"][0]["livekit_service_url"].as_str().unwrap().to_owned();
    let path = service.strip_prefix("http://localhost").unwrap();
    let request = |token: &Value| json!({"room": room, "openid_token": token, "device_id": "PHONE"});
    let token = openid(&ben).await;
    let admission = ben.post(&format!("{path}/sfu/get"), request(&token)).await.expect_ok();
    assert_eq!(admission["url"], service.replace("http", "ws"));
    let jwt = admission["jwt"].as_str().unwrap();
    let validate = format!("{path}/rtc/validate?access_token={jwt}");
    assert_eq!(ben.get(&validate).await.status, 200);
    assert_eq!(ben.get(&format!("{validate}x")).await.status, 401);
    // The token of somebody who left does not help any more, and there is no other one.
    ben.leave(&room).await;
    assert_eq!(ben.get(&validate).await.status, 401);
    ben.post(&format!("{path}/sfu/get"), request(&token)).await.expect_error(401, "M_UNAUTHORIZED");
    let newest = json!({"room_id": room, "slot_id": "m.call#ROOM", "member": {"id": "x", "claimed_device_id": "PHONE"}});
    let newest_path = "/_matrix/client/v1/rtc/livekit/get_token";
    ben.post(newest_path, newest.clone()).await.expect_error(401, "M_UNAUTHORIZED");
    anna.post(newest_path, newest).await.expect_ok();
    drop(server);
}

async fn schedule(user: &User, room: &str, delay_ms: u64) -> String {
    let path = format!(
        "/_matrix/client/v3/rooms/{}/state/{MEMBER}/{}?org.matrix.msc4140.delay={delay_ms}",
        segment(room),
        segment(&user.user_id)
    );
    let scheduled = user.put(&path, json!({})).await.expect_ok();
    scheduled["delay_id"].as_str().unwrap().to_owned()
}

async fn is_in_call(user: &User, room: &str) -> bool {
    user.state(room, MEMBER, &user.user_id).await != json!({})
}

#[tokio::test]
async fn participants_who_are_gone_leave_the_call_also_after_a_restart() {
    let (mut server, anna, ben, room) = start().await;
    for user in [&anna, &ben] {
        user.send_state(&room, MEMBER, &user.user_id, json!({"application": "m.call"})).await;
    }
    let stays = schedule(&ben, &room, DELAY_MS).await;
    let gone = schedule(&anna, &room, DELAY_MS).await;
    server.kill();
    server.launch().await.unwrap();
    // Ben's client goes on; Anna's does not. In a cluster, the lease of the killed process has to end first.
    for _ in 0..240 {
        ben.post(&format!("{DELAYED}/{stays}/restart"), json!({})).await.expect_ok();
        if !is_in_call(&anna, &room).await {
            break;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    assert!(!is_in_call(&anna, &room).await);
    assert!(is_in_call(&ben, &room).await);
    anna.post(&format!("{DELAYED}/{gone}/restart"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    // Users cannot end the call for others, and a user who hangs up leaves immediately.
    anna.post(&format!("{DELAYED}/{stays}/send"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    ben.post(&format!("{DELAYED}/{stays}"), json!({"action": "send"})).await.expect_ok();
    assert!(!is_in_call(&ben, &room).await);
    assert_eq!(ben.get(DELAYED).await.expect_ok()["delayed_events"], json!([]));
}

#[tokio::test]
async fn scheduled_messages_can_be_cancelled_and_are_scheduled_once() {
    let (server, anna, ben, room) = start_on(Server::builder().moving_clock()).await;
    let path = format!("/_matrix/client/v3/rooms/{}/delayed_event/m.room.message/once", segment(&room));
    let body = json!({"delay_ms": DELAY_MS, "content": {"msgtype": "m.text", "body": "tea"}});
    let first = anna.put(&path, body.clone()).await.expect_ok();
    assert_eq!(anna.put(&path, body.clone()).await.expect_ok(), first);
    let id = first["delay_id"].as_str().unwrap();
    let listed = anna.get(DELAYED).await.expect_ok();
    assert_eq!(listed["delayed_events"][0]["content"]["body"], "tea");
    anna.post(&format!("{DELAYED}/{id}/cancel"), json!({})).await.expect_ok();
    anna.post(&format!("{DELAYED}/{id}/cancel"), json!({})).await.expect_ok();
    server.advance(Duration::from_millis(DELAY_MS + 1_000)).await;
    assert!(!ben.messages(&room).await.iter().any(|event| event["content"]["body"] == "tea"));
    let zero = json!({"delay_ms": 0, "content": {}});
    anna.put(&path.replace("once", "zero"), zero).await.expect_error(400, "M_INVALID_PARAM");
    let strangers = server_room(&ben).await;
    anna.put(&path.replace(&segment(&room).to_string(), &segment(&strangers).to_string()), body)
        .await
        .expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn scheduled_messages_of_locked_accounts_are_not_sent_but_they_leave_calls() {
    let (server, anna, ben, room) = start().await;
    let root = administrator(&server).await;
    ben.send_state(&room, MEMBER, &ben.user_id, json!({"application": "m.call"})).await;
    let path = format!("/_matrix/client/v3/rooms/{}/delayed_event/m.room.message/late", segment(&room));
    let message = json!({"delay_ms": DELAY_MS, "content": {"msgtype": "m.text", "body": "too late"}});
    ben.put(&path, message).await.expect_ok();
    schedule(&ben, &room, DELAY_MS + 1_000).await;
    let person = format!("/_alphorn/admin/v1/people/{}/lock", segment(&ben.user_id));
    root.put(&person, json!({"locked": true})).await.expect_ok();
    until("Ben has left", async || anna.state(&room, MEMBER, &ben.user_id).await == json!({})).await;
    assert!(!anna.messages(&room).await.iter().any(|event| event["content"]["body"] == "too late"));
}

#[tokio::test]
async fn requests_without_a_token_can_use_but_not_guess_ids_of_delayed_events() {
    let config = "[limits]\nrate_limits = true\nregistration = { per_second = 0.001, burst = 1 }";
    let server = Server::builder().config(config).start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({"preset": "private_chat"})).await;
    let id = schedule(&anna, &room, 60_000).await;
    let restart = async |id: &str| server.post(&format!("{DELAYED}/{id}/restart"), json!({})).await;
    for _ in 0..30 {
        restart(&id).await.expect_ok();
    }
    restart("guess").await.expect_error(404, "M_NOT_FOUND");
    server.post(&format!("{DELAYED}/{id}/repeat"), json!({})).await.expect_error(404, "M_UNRECOGNIZED");
    let mut guesses = 0;
    while restart(&format!("guess{guesses}")).await.status.as_u16() == 404 {
        guesses += 1;
        assert!(guesses < 5_000, "an address can guess without a limit");
    }
}

async fn server_room(user: &User) -> String {
    user.create_room(json!({"preset": "private_chat"})).await
}

#[tokio::test]
async fn signed_out_devices_cannot_join_calls() {
    let (server, _anna, ben, room) = start().await;
    let (phone, laptop) = (server.login("ben").await, server.login("ben").await);
    let mut validations = Vec::new();
    let mut tokens = Vec::new();
    for device in [&phone, &laptop] {
        let token = openid(device).await;
        let request = json!({"room": room, "openid_token": token, "device_id": device.device_id});
        let admission = ben.post(&format!("{SERVICE}/sfu/get"), request.clone()).await.expect_ok();
        let jwt = admission["jwt"].as_str().unwrap();
        validations.push(format!("{SERVICE}/rtc/validate?access_token={jwt}"));
        tokens.push(request);
    }
    let newest = json!({"room_id": room, "slot_id": "m.call#ROOM", "member_id": "x"});
    let admission = phone.post("/_matrix/client/v1/rtc/livekit/get_token", newest).await.expect_ok();
    let jwt = admission["jwt"].as_str().unwrap();
    validations.insert(0, format!("{SERVICE}/rtc/validate?access_token={jwt}"));
    phone.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    let mut statuses = Vec::new();
    for path in &validations {
        statuses.push(ben.get(path).await.status.as_u16());
    }
    assert_eq!(statuses, [401, 401, 200]);
    ben.post(&format!("{SERVICE}/sfu/get"), tokens.remove(0)).await.expect_error(401, "M_UNAUTHORIZED");
    ben.post(&format!("{SERVICE}/sfu/get"), tokens.remove(0)).await.expect_ok();
}

/// Nobody could send these events later, and many large ones would fill the server's memory.
#[tokio::test]
async fn events_that_cannot_be_sent_cannot_be_scheduled() {
    let (_server, anna, _ben, room) = start().await;
    let path = format!("/_matrix/client/v3/rooms/{}/delayed_event/m.room.message/large", segment(&room));
    let body = |content: Value| json!({"delay_ms": 60_000, "content": content});
    let large = body(json!({"msgtype": "m.text", "body": "x".repeat(65_000)}));
    anna.put(&path, large).await.expect_error(413, "M_TOO_LARGE");
    anna.put(&path, body(json!({"number": 0.5}))).await.expect_error(400, "M_BAD_JSON");
    anna.put(&path, body(json!({"msgtype": "m.text", "body": "x".repeat(60_000)}))).await.expect_ok();
}

#[tokio::test]
async fn the_same_transaction_id_schedules_one_event_in_each_room() {
    let (_server, anna, ben, room) = start().await;
    let rooms = [room, server_room(&anna).await];
    let mut scheduled = Vec::new();
    for room in &rooms {
        for kind in ["m.room.message", "org.example.note"] {
            let path = format!("/_matrix/client/v3/rooms/{}/delayed_event/{kind}/1", segment(room));
            let body = json!({"delay_ms": 60_000, "content": {"msgtype": "m.text", "body": "tea"}});
            scheduled.push(anna.put(&path, body).await.expect_ok()["delay_id"].as_str().unwrap().to_owned());
        }
    }
    // A client that repeats a request need not send its content again.
    let path = format!("/_matrix/client/v3/rooms/{}/send/m.room.message", segment(&rooms[0]));
    let repeated = async |id: &str| {
        let path = format!("{path}/{id}?org.matrix.msc4140.delay=60000");
        anna.raw(http::Method::PUT, &path, &[], "".into()).await
    };
    assert_eq!(repeated("1").await.expect_ok()["delay_id"], scheduled[0].as_str());
    repeated("2").await.expect_error(400, "M_NOT_JSON");
    scheduled.sort();
    scheduled.dedup();
    assert_eq!(scheduled.len(), 4);
    drop(ben);
}
