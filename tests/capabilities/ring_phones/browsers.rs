//! Browsers receive encrypted notifications in Mozilla's protocol. `tests/clients/push` tests Firefox itself, and Web Push
//! services elsewhere.

mod changes;

use alphorn_tests::{Response, Server, User, phone::Phone};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use http::Method;
use serde_json::{Value, json};
use web_push_native::p256::{SecretKey, elliptic_curve::sec1::ToSec1Point as _};

use super::chat;
use crate::ring_people::{enter_call, hang_up, new_chat};

const SUBSCRIPTION: &str = "0b6c9d0e-6f1a-4c55-9d3e-0123456789ab";
const AUTH: [u8; 16] = [7; 16];

fn key() -> SecretKey {
    SecretKey::from_slice(&[3; 32]).unwrap()
}

fn web_pusher(url: &str) -> Value {
    json!({
        "kind": "io.alphorn.webpush", "app_id": "web", "lang": "en", "app_display_name": "Web", "device_display_name": "Desk",
        "pushkey": URL_SAFE_NO_PAD.encode(key().public_key().to_sec1_point(false)),
        "data": {"url": url, "auth": URL_SAFE_NO_PAD.encode(AUTH)},
    })
}

async fn set(user: &User, pusher: Value) -> Response {
    user.post("/_matrix/client/v3/pushers/set", pusher).await
}

async fn activate(user: &User, body: Value) -> Response {
    user.post("/_matrix/client/unstable/io.alphorn.webpush/pushers/ack", body).await
}

async fn hello(server: &Server, uaid: &Value) -> (Phone, Value) {
    let mut browser = Phone::connect(server.address(), "/_alphorn/v1/push/browser").await.unwrap();
    browser.send(json!({"messageType": "hello", "uaid": uaid, "use_webpush": true})).await;
    let uaid = browser.next().await["uaid"].take();
    (browser, uaid)
}

/// Receives, acknowledges and decrypts a notification.
async fn acknowledge(browser: &mut Phone) -> Value {
    let update = browser.next().await;
    assert_eq!(update["channelID"], SUBSCRIPTION);
    browser
        .send(json!({"messageType": "ack", "updates": [{"version": update["version"], "code": 100}]}))
        .await;
    let bytes = URL_SAFE_NO_PAD.decode(update["data"].as_str().unwrap()).unwrap();
    assert!(bytes.len() <= 4_096);
    serde_json::from_slice(&web_push_native::decrypt(bytes, &key(), &AUTH).unwrap()).unwrap()
}

/// Like [`acknowledge`], and waits until the server has read the acknowledgement.
async fn receive(browser: &mut Phone) -> Value {
    let notification = acknowledge(browser).await;
    browser.send(json!({})).await;
    assert_eq!(browser.next().await, json!({}));
    notification
}

#[tokio::test]
async fn a_browser_activates_its_subscription_and_receives_whole_events() {
    let server = Server::start().await;
    let (alice, bob, room) = chat(&server).await;
    let (mut browser, uaid) = hello(&server, &json!("from another push service")).await;
    assert_ne!(uaid, "from another push service");
    // The owner of another website sets pushers for its subscription first.
    browser.send(json!({"messageType": "register", "channelID": "bad"})).await;
    let mut foreign = web_pusher(browser.next().await["pushEndpoint"].as_str().unwrap());
    for index in 0..8 {
        foreign["app_id"] = format!("site{index}").into();
        set(&alice, foreign.clone()).await.expect_status(201);
        assert_eq!(browser.next().await["channelID"], "bad");
    }
    assert_eq!(alice.get("/_alphorn/v1/push/devices").await.expect_ok()["devices"][0]["connected"], false);
    browser.send(json!({"messageType": "register", "channelID": SUBSCRIPTION})).await;
    let endpoint = browser.next().await["pushEndpoint"].as_str().unwrap().to_owned();
    set(&bob, web_pusher(&endpoint)).await.expect_status(201);
    let token = receive(&mut browser).await;
    alice.send_text(&room, "before the activation").await;
    // A later notification shows that the follower has passed the message.
    set(&alice, foreign).await.expect_status(201);
    assert_eq!(browser.next().await["channelID"], "bad");
    browser.expect_nothing().await;
    activate(&alice, token.clone()).await.expect_error(404, "M_NOT_FOUND");
    activate(&bob, json!({"app_id": "web", "ack_token": "guess"}))
        .await
        .expect_error(400, "M_UNKNOWN_ACTIVATION_TOKEN");
    activate(&bob, token).await.expect_ok();
    set(&bob, web_pusher(&endpoint)).await.expect_status(200);
    let mut expected = web_pusher(&endpoint);
    expected["activated"] = true.into();
    assert_eq!(bob.get("/_matrix/client/v3/pushers").await.expect_ok()["pushers"], json!([expected]));

    alice.send_text(&room, "hello").await;
    assert_eq!(receive(&mut browser).await["content"]["body"], "hello");
    let long = alice.send_text(&room, &"x".repeat(3_900)).await;
    assert_eq!(receive(&mut browser).await["event_id"], long);
    drop(browser);
    let (mut browser, same) = hello(&server, &uaid).await;
    assert_eq!(same, uaid);
    browser.expect_nothing().await;
    drop(browser);
    alice.send_text(&room, "while it was closed").await;
    let (mut browser, _) = hello(&server, &uaid).await;
    assert_eq!(receive(&mut browser).await["content"]["body"], "while it was closed");

    // Other websites use the same push server.
    let path = endpoint.strip_prefix(&format!("http://{}", server.address())).unwrap();
    let body = web_push_native::encrypt(b"42".into(), &key().public_key(), &AUTH).unwrap();
    let headers = [("content-encoding", "aes128gcm")];
    assert_eq!(
        server.client().send(Method::POST, path, None, &headers, body.into()).await.unwrap().status,
        201
    );
    assert_eq!(receive(&mut browser).await, 42);
    browser.send(json!({"messageType": "unregister", "channelID": SUBSCRIPTION})).await;
    assert_eq!(browser.next().await["status"], 200);
    assert_eq!(bob.get("/_matrix/client/v3/pushers").await.expect_ok()["pushers"], json!([]));
}

#[tokio::test]
async fn web_push_only_leads_to_listed_services() {
    let server = Server::builder().config("[push]\nservices = ['*.push.invalid']\n").start().await;
    let bob = server.register("bob").await;
    for url in [
        "http://a.push.invalid/x",
        "https://127.0.0.1/x",
        "https://evilpush.invalid/x",
        "https://a.push.invalid@127.0.0.1/x",
        "https://127.0.0.1?.push.invalid/x",
        "https://127.0.0.1/_alphorn/v1/push/endpoint/forged",
    ] {
        set(&bob, web_pusher(url)).await.expect_error(403, "M_FORBIDDEN");
    }
    let mut invalid = web_pusher("https://a.push.invalid/x");
    invalid["pushkey"] = "AAAA".into();
    set(&bob, invalid).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn a_browser_learns_when_a_first_call_starts_and_stops_ringing() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let (mut browser, _) = hello(&server, &json!("")).await;
    browser.send(json!({"messageType": "register", "channelID": SUBSCRIPTION})).await;
    set(&bob, web_pusher(browser.next().await["pushEndpoint"].as_str().unwrap())).await.expect_status(201);
    activate(&bob, receive(&mut browser).await).await.expect_ok();
    let room = new_chat(&alice, &bob).await;
    assert_eq!(receive(&mut browser).await["membership"], "invite");

    enter_call(&alice, &room).await;
    let push = receive(&mut browser).await;
    assert_eq!(push["sender"], alice.user_id);
    assert_eq!(push["content"]["outcome"], "ringing");

    hang_up(&alice, &room).await;
    assert_eq!(receive(&mut browser).await["content"]["outcome"], "missed");
}
