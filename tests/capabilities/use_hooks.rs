//! Webhooks of rooms, slash commands and bots.

mod commands;
mod incoming;
mod outgoing;

use std::time::Duration;

use alphorn_tests::{Client, Response, Server, User, segment};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::{HeaderMap, Method, Request};
use http_body_util::BodyExt as _;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::admin_api::{ADMIN, administrator};

const API: &str = "/_alphorn/v1/integrations";

/// Lets hooks reach the receivers of these tests.
const LOOPBACK: &str = "[hooks]\ninternal_hosts = ['127.0.0.1']";

fn room_api(room: &str, rest: &str) -> String {
    format!("{API}/rooms/{}/{rest}", segment(room))
}

/// Returns the path of a URL of the server.
fn path_of(url: &str) -> String {
    url[url.find("/_alphorn").unwrap()..].to_owned()
}

fn hook_path(created: &Value) -> String {
    format!("{API}/hooks/{}", created["id"].as_str().unwrap())
}

fn hmac(key: &[u8], message: &str) -> Vec<u8> {
    Hmac::<sha2::Sha256>::new_from_slice(key).unwrap().chain_update(message).finalize().into_bytes().to_vec()
}

async fn encrypt(user: &User, room: &str) {
    user.send_state(room, "m.room.encryption", "", json!({ "algorithm": "m.megolm.v1.aes-sha2" })).await;
}

async fn post(client: &Client, path: &str, headers: &[(&str, &str)], body: &str) -> Response {
    client.send(Method::POST, path, None, headers, body.to_owned().into()).await.unwrap()
}

/// Returns the messages of a room, oldest first.
async fn messages(user: &User, room: &str) -> Vec<Value> {
    user.messages(room).await.into_iter().rev().filter(|event| event["type"] == "m.room.message").collect()
}

async fn texts(user: &User, room: &str) -> Vec<String> {
    let messages = messages(user, room).await;
    messages.iter().map(|event| event["content"]["body"].as_str().unwrap_or_default().to_owned()).collect()
}

/// Returns the state of the first hook of a room.
async fn status(user: &User, room: &str) -> Value {
    user.get(&room_api(room, "hooks")).await.expect_ok()["hooks"][0].clone()
}

/// Another system, to which the server sends requests.
struct Receiver(TcpListener);

impl Receiver {
    async fn start() -> Self {
        Self(TcpListener::bind("127.0.0.1:0").await.unwrap())
    }

    fn url(&self, host: &str) -> String {
        format!("http://{host}:{}/hidden-path", self.0.local_addr().unwrap().port())
    }

    /// Responds to the next request, and returns its headers and body.
    async fn respond(&self, status: u16, response: &str) -> (HeaderMap, String) {
        let received = &std::sync::Mutex::new(None);
        loop {
            let service = service_fn(|request: Request<Incoming>| async move {
                let (parts, body) = request.into_parts();
                let body = String::from_utf8(body.collect().await?.to_bytes().to_vec()).unwrap();
                *received.lock().unwrap() = Some((parts.headers, body));
                hyper::Result::Ok(http::Response::builder().status(status).body(response.to_owned()).unwrap())
            });
            let (stream, _) =
                tokio::time::timeout(Duration::from_secs(60), self.0.accept()).await.unwrap().unwrap();
            // A server that was killed can have left a connection behind.
            let served = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
            if let Some(request) = received.lock().unwrap().take().filter(|_| served.is_ok()) {
                return request;
            }
        }
    }
}

#[tokio::test]
async fn a_bot_writes_with_one_call_until_its_token_is_revoked() {
    let server = Server::start().await;
    let (root, anna, bots) =
        (administrator(&server).await, server.register("anna").await, format!("{API}/bots"));
    let new = json!({ "username": "pager", "name": "Pager" });
    anna.post(&bots, new.clone()).await.expect_status(403);
    let bot = User::from_login(server.client(), &root.post(&bots, new.clone()).await.expect_ok()).unwrap();
    root.post(&bots, new).await.expect_error(400, "M_USER_IN_USE");
    let devices = |user: &User| format!("{bots}/{}/devices", segment(&user.user_id));
    root.post(&devices(&anna), json!({})).await.expect_status(404);
    bot.post(&devices(&bot), json!({})).await.expect_status(403);

    let room = anna.create_room(json!({})).await;
    let (path, message) = (room_api(&room, "messages"), json!({ "text": "**Done**", "id": "1" }));
    bot.post(&path, message.clone()).await.expect_status(403);
    anna.invite(&room, &bot.user_id).await;
    bot.post(&path, message.clone()).await.expect_ok();
    bot.post(&path, message.clone()).await.expect_ok();
    assert_eq!(texts(&anna, &room).await, ["Done"]);
    encrypt(&anna, &room).await;
    bot.post(&path, json!({ "text": "In the clear" })).await.expect_status(409);

    let second =
        User::from_login(server.client(), &root.post(&devices(&bot), json!({})).await.expect_ok()).unwrap();
    root.delete(&format!("{}/{}", devices(&bot), bot.device_id)).await.expect_ok();
    bot.post(&path, message).await.expect_status(401);
    second.sync(None).await;
    assert_eq!(root.get(&bots).await.expect_ok()["bots"][0]["devices"][0]["device_id"], second.device_id);
    root.delete(&format!("{bots}/{}", segment(&bot.user_id))).await.expect_ok();
    assert_eq!(root.get(&bots).await.expect_ok()["bots"], json!([]));
    assert!(root.get(&format!("{ADMIN}/audit")).await.expect_ok().to_string().contains("hooks.bot_token"));
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/integrations-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
