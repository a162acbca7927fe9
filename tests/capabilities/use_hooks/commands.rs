//! Slash commands.

use alphorn_tests::{Server, User, alerts::until};
use serde_json::{Value, json};

use super::{API, LOOPBACK, Receiver, encrypt, hmac, hook_path, path_of, post, room_api, texts};
use crate::admin_api::administrator;

fn input(name: &str, url: &str) -> Value {
    json!({ "url": url, "settings": { "kind": "command", "name": name } })
}

fn field<'a>(form: &'a str, name: &str) -> &'a str {
    form.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('=')).unwrap()
}

/// Calls `/beds`, to which the service responds. Returns the result, and the path for later responses.
async fn call(
    user: &User,
    room: &str,
    (receiver, secret): (&Receiver, &str),
    response: &str,
) -> (Value, String) {
    let path = room_api(room, "commands");
    let (result, (headers, form)) = tokio::join!(
        user.post(&path, json!({ "name": "beds", "text": "ward 4" })),
        receiver.respond(200, response)
    );
    let signed = format!("v0:{}:{form}", headers["x-slack-request-timestamp"].to_str().unwrap());
    assert_eq!(headers["x-slack-signature"], format!("v0={}", hex::encode(hmac(secret.as_bytes(), &signed))));
    assert_eq!(
        ["command", "text", "user_name"].map(|name| field(&form, name)),
        ["%2Fbeds", "ward+4", "anna"]
    );
    (result.expect_ok(), path_of(&field(&form, "response_url").replace("%2F", "/")))
}

#[tokio::test]
async fn responses_reach_the_room_or_only_the_caller() {
    let server = Server::builder().config(LOOPBACK).start().await;
    let (root, anna, receiver) =
        (administrator(&server).await, server.register("anna").await, Receiver::start().await);
    let (hooks, beds) = (format!("{API}/hooks"), input("beds", &receiver.url("127.0.0.1")));
    anna.post(&hooks, beds.clone()).await.expect_status(403);
    let created = root.post(&hooks, beds.clone()).await.expect_ok();
    root.post(&hooks, beds).await.expect_status(409);
    root.post(&hooks, input("private", &receiver.url("localhost"))).await.expect_ok();
    let (room, service) =
        (anna.create_room(json!({})).await, (&receiver, created["signing_secret"].as_str().unwrap()));
    root.post(&room_api(&room, "commands"), json!({ "name": "beds" })).await.expect_status(403);
    let refused = anna.post(&room_api(&room, "commands"), json!({ "name": "private" })).await.expect_ok();
    assert!(refused["error"].as_str().unwrap().contains("private address"));

    let (result, later) = call(&anna, &room, service, "Counting").await;
    assert_eq!(result["response"]["body"], "Counting");
    assert_eq!(post(server.client(), &later, &[], r#"{"text":"For you"}"#).await.status, 200);
    assert_eq!(anna.sync(None).await["to_device"]["events"][0]["content"]["response"]["body"], "For you");
    let public = r#"{"response_type":"in_channel","text":"3 free"}"#;
    assert_eq!(post(server.client(), &later, &[], public).await.status, 200);
    post(server.client(), &later[..later.len() - 4], &[], public).await.expect_status(404);
    assert_eq!(call(&anna, &room, service, public).await.0["response"], Value::Null);
    encrypt(&anna, &room).await;
    assert_eq!(call(&anna, &room, service, public).await.0["response"]["body"], "3 free");
    assert_eq!(texts(&anna, &room).await, ["anna: /beds\n3 free", "anna: /beds ward 4\n3 free"]);
    root.delete(&hook_path(&created)).await.expect_ok();
    post(server.client(), &later, &[], public).await.expect_status(404);
}

#[tokio::test]
async fn other_clients_type_an_exclamation_mark_and_a_restart_repeats_nothing() {
    let mut server = Server::builder().config(LOOPBACK).start().await;
    let (root, anna, receiver) =
        (administrator(&server).await, server.register("anna").await, Receiver::start().await);
    root.post(&format!("{API}/hooks"), input("beds", &receiver.url("127.0.0.1"))).await.expect_ok();
    let room = anna.create_room(json!({})).await;
    anna.send_text(&room, "!unknown 1").await;
    anna.send(&room, "m.room.message", json!({ "msgtype": "m.notice", "body": "!beds 2" })).await;
    anna.send_text(&room, "!beds 3").await;
    assert_eq!(field(&receiver.respond(200, "Only for you").await.1, "text"), "3");
    until("the response is in a private chat", async || {
        anna.sync(None).await.to_string().contains("!beds: Only for you")
    })
    .await;
    assert_eq!(texts(&anna, &room).await.len(), 3);
    server.kill();
    server.start_again().await;
    anna.send_text(&room, "!beds 4").await;
    assert_eq!(field(&receiver.respond(200, "").await.1, "text"), "4");
}
