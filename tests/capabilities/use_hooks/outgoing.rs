//! Outgoing hooks.

use alphorn_tests::{Server, alerts::until};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::{API, LOOPBACK, Receiver, encrypt, hmac, hook_path, status, texts};
use crate::admin_api::administrator;

fn input(room: &str, url: &str) -> Value {
    json!({ "room_id": room, "url": url, "settings": { "kind": "outgoing", "name": "Tickets", "trigger": "ticket" } })
}

/// Responds to a request that has the signatures of these secrets. Returns its id and its text.
async fn receive(receiver: &Receiver, secrets: &[&Value], status: u16, response: &str) -> (String, String) {
    let (headers, body) = receiver.respond(status, response).await;
    let [id, time, found] =
        ["webhook-id", "webhook-timestamp", "webhook-signature"].map(|name| headers[name].to_str().unwrap());
    let signature = |secrets: &&Value| {
        let key =
            STANDARD.decode(secrets["signing_secret"].as_str().unwrap().strip_prefix("whsec_").unwrap());
        format!("v1,{}", STANDARD.encode(hmac(&key.unwrap(), &[id, time, &body].join("."))))
    };
    assert_eq!(found, Vec::from_iter(secrets.iter().map(signature)).join(" "));
    (
        id.to_owned(),
        serde_json::from_str::<Value>(&body).unwrap()["data"]["text"].as_str().unwrap().to_owned(),
    )
}

#[tokio::test]
async fn messages_are_sent_in_order_despite_failures_and_a_crash() {
    let mut server = Server::builder().config(LOOPBACK).start().await;
    let (root, receiver) = (administrator(&server).await, Receiver::start().await);
    let room = root.create_room(json!({})).await;
    root.send_text(&room, "ticket from before").await;
    let created =
        root.post(&format!("{API}/hooks"), input(&room, &receiver.url("127.0.0.1"))).await.expect_ok();
    root.send_text(&room, "ticket 1").await;
    let first = receive(&receiver, &[&created], 500, "").await;
    assert_eq!(first.1, "ticket 1");
    until("the failure is shown", async || status(&root, &room).await["error"].is_string()).await;
    assert!(!status(&root, &room).await.to_string().contains("hidden-path"));
    root.send_text(&room, "no trigger").await;
    root.redact(&room, &root.send_text(&room, "ticket deleted").await).await;
    root.send_text(&room, "ticket 2").await;
    let replaced = root
        .post(&format!("{}/secrets", hook_path(&created)), json!({ "overlap_hours": 1 }))
        .await
        .expect_ok();
    server.kill();
    // The connections that wait were made before the crash.
    while tokio::time::timeout(std::time::Duration::from_millis(50), receiver.0.accept()).await.is_ok() {}
    server.start_again().await;
    let secrets = [&replaced, &created];
    assert_eq!(receive(&receiver, &secrets, 200, r#"{"text":"ticket opened"}"#).await, first);
    assert_eq!(receive(&receiver, &secrets, 422, "").await.1, "ticket 2");
    root.send_text(&room, "ticket 3").await;
    assert_eq!(receive(&receiver, &secrets, 204, "").await.1, "ticket 3");
    assert!(texts(&root, &room).await.contains(&"ticket opened".to_owned()));
}

#[tokio::test]
async fn nothing_is_sent_to_private_addresses_from_encrypted_rooms_or_for_leavers() {
    let server = Server::builder().config(LOOPBACK).start().await;
    let (root, anna, receiver) =
        (administrator(&server).await, server.register("anna").await, Receiver::start().await);
    let (hooks, url) = (format!("{API}/hooks"), receiver.url("127.0.0.1"));
    anna.post(&hooks, input(&anna.create_room(json!({})).await, &url)).await.expect_status(403);
    let room = root.create_room(json!({ "preset": "public_chat" })).await;
    anna.join(&room).await;
    root.post(&hooks, input(&room, "file:///etc/passwd")).await.expect_status(400);
    let created = root.post(&hooks, input(&room, &receiver.url("localhost"))).await.expect_ok();
    let refused = anna.send_text(&room, "ticket 1").await;
    until("the address is refused", async || {
        status(&anna, &room).await["error"].to_string().contains("private address")
    })
    .await;
    anna.redact(&room, &refused).await;
    root.put(&hook_path(&created), input(&room, &url)).await.expect_ok();

    root.leave(&room).await;
    anna.send_text(&room, "ticket while the owner is away").await;
    assert_eq!(status(&anna, &room).await["obstacle"], "owner_left");
    root.join(&room).await;
    anna.send_text(&room, "ticket 2").await;
    assert_eq!(receive(&receiver, &[&created], 200, "").await.1, "ticket 2");
    encrypt(&root, &room).await;
    assert_eq!(status(&anna, &room).await["obstacle"], "encrypted");
    root.post(&hooks, input(&room, &url)).await.expect_status(409);
}
