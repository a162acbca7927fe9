//! Calls ring, also at the first contact, and the server lists what became of them.

use alphorn_tests::{
    Response, Server, User, alerts::until, gateway::Gateway, segment, sites::Sites, user::room_path,
};
use serde_json::{Value, json};

const API: &str = "/_alphorn/v1/ringing";
const MEMBER: &str = "org.matrix.msc3401.call.member";
const LIST: &str = "io.alphorn.calls";

fn account_data(user: &User, kind: &str) -> String {
    format!("/_matrix/client/v3/user/{}/account_data/{kind}", segment(&user.user_id))
}

/// Creates a direct chat that the other person has not accepted.
pub(crate) async fn new_chat(caller: &User, called: &User) -> String {
    caller.create_room(json!({ "is_direct": true, "invite": [called.user_id] })).await
}

pub(crate) async fn enter_call(user: &User, room: &str) {
    user.send_state(room, MEMBER, &user.user_id, json!({ "application": "m.call" })).await;
}

pub(crate) async fn hang_up(user: &User, room: &str) {
    user.send_state(room, MEMBER, &user.user_id, json!({})).await;
}

async fn ring(user: &User, room: &str, body: Value) -> Response {
    user.post(&format!("{API}/rooms/{}/ring", segment(room)), body).await
}

async fn outcomes(user: &User) -> Vec<Value> {
    let response = user.get(&account_data(user, LIST)).await;
    if response.status == 404 {
        return Vec::new();
    }
    response.expect_ok()["calls"].as_array().unwrap().iter().map(|call| call["outcome"].clone()).collect()
}

async fn expect_list(user: &User, expected: &[&str]) {
    until(&format!("{} has {expected:?}", user.user_id), async || outcomes(user).await == expected).await;
}

async fn miss_decline_and_answer(anna: &User, ben: &User) -> String {
    let room = new_chat(anna, ben).await;
    enter_call(anna, &room).await;
    expect_list(ben, &["ringing"]).await;
    hang_up(anna, &room).await;
    expect_list(ben, &["missed"]).await;

    enter_call(anna, &room).await;
    expect_list(ben, &["ringing", "missed"]).await;
    ben.post(&format!("{API}/rooms/{}/decline", segment(&room)), json!({})).await.expect_ok();
    hang_up(anna, &room).await;

    enter_call(anna, &room).await;
    expect_list(ben, &["ringing", "declined", "missed"]).await;
    ben.join(&room).await;
    enter_call(ben, &room).await;
    expect_list(ben, &["answered", "declined", "missed"]).await;
    expect_list(anna, &["made"; 3]).await;
    room
}

#[tokio::test]
async fn first_calls_ring_and_are_listed_once_despite_a_crash() {
    let mut server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let room = miss_decline_and_answer(&anna, &ben).await;
    hang_up(&anna, &room).await;
    hang_up(&ben, &room).await;

    enter_call(&ben, &room).await;
    server.kill();
    server.start_again().await;
    let (anna, ben) = (server.login("anna").await, server.login("ben").await);

    expect_list(&anna, &["ringing", "made", "made", "made"]).await;
    expect_list(&ben, &["made", "answered", "declined", "missed"]).await;
    ben.put(&account_data(&ben, LIST), json!({})).await.expect_status(405);
}

#[tokio::test]
async fn first_calls_ring_at_another_site() {
    let sites = Sites::start(2).await;
    miss_decline_and_answer(&sites[0].register("anna").await, &sites[1].register("ben").await).await;
}

#[tokio::test]
async fn ignored_people_and_blocked_invitations_do_not_ring() {
    let server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let (cleo, dan) = (server.register("cleo").await, server.register("dan").await);
    let rooms = [new_chat(&anna, &ben).await, new_chat(&anna, &cleo).await, new_chat(&anna, &dan).await];
    let ignored = json!({ "ignored_users": { &anna.user_id: {} } });
    ben.put(&account_data(&ben, "m.ignored_user_list"), ignored).await.expect_ok();
    cleo.put(&account_data(&cleo, "m.invite_permission_config"), json!({ "default_action": "block" }))
        .await
        .expect_ok();

    for room in &rooms {
        enter_call(&anna, room).await;
    }

    // Calls are followed in their order.
    expect_list(&dan, &["ringing"]).await;
    assert!(outcomes(&ben).await.is_empty() && outcomes(&cleo).await.is_empty());

    cleo.leave(&rooms[1]).await;
    let membership = room_path(&rooms[1], &format!("state/m.room.member/{}", segment(&cleo.user_id)));
    anna.put(&membership, json!({ "membership": "invite" })).await.expect_error(403, "M_INVITE_BLOCKED");
}

#[tokio::test]
async fn a_first_call_wakes_other_apps_with_the_invitation() {
    let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    ben.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    let room = new_chat(&anna, &ben).await;
    let invitation = gateway.next().await.unwrap();

    enter_call(&anna, &room).await;

    let push = gateway.next().await.unwrap();
    assert_eq!(push["event_id"], invitation["event_id"]);
    assert_eq!(push["devices"][0]["tweaks"]["sound"], "ring");
}

#[tokio::test]
async fn a_group_rings_only_on_request_and_within_limits() {
    let server = Server::builder()
        .config("[limits]\nrate_limits = true\nmessage = { per_second = 100, burst = 100 }")
        .start()
        .await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let cleo = server.register("cleo").await;
    let room = anna.create_room(json!({ "name": "Ward", "invite": [ben.user_id, cleo.user_id] })).await;
    ben.join(&room).await;
    enter_call(&anna, &room).await;

    for outside_the_call in [&ben, &cleo] {
        ring(outside_the_call, &room, json!({})).await.expect_error(403, "M_FORBIDDEN");
    }
    ring(&anna, &room, json!({ "users": ["@eve:elsewhere.test"] }))
        .await
        .expect_error(400, "M_INVALID_PARAM");
    ring(&anna, &room, json!({ "users": [cleo.user_id] })).await.expect_ok();
    expect_list(&cleo, &["ringing"]).await;
    assert!(outcomes(&ben).await.is_empty());

    ring(&anna, &room, json!({})).await.expect_ok();
    expect_list(&ben, &["ringing"]).await;
    enter_call(&ben, &room).await;
    hang_up(&anna, &room).await;
    expect_list(&ben, &["answered"]).await;
    expect_list(&cleo, &["missed"]).await;

    let mut statuses = Vec::new();
    for _ in 0..5 {
        statuses.push(ring(&ben, &room, json!({})).await.status);
    }
    assert!(statuses[0] == 200 && statuses.iter().any(|status| *status == 429), "{statuses:?}");
}

#[tokio::test]
async fn a_room_of_more_than_fifty_cannot_be_rung() {
    let server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let room = anna.create_room(json!({ "name": "Ward", "invite": [ben.user_id] })).await;
    for number in 2..50 {
        anna.invite(&room, &server.register(&format!("nurse{number}")).await.user_id).await;
    }
    enter_call(&anna, &room).await;

    ring(&anna, &room, json!({})).await.expect_ok();
    expect_list(&ben, &["ringing"]).await;

    anna.invite(&room, &server.register("cleo").await.user_id).await;
    ring(&anna, &room, json!({})).await.expect_error(413, "M_TOO_LARGE");
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/ringing-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
