//! An application service whose responses the test gives.

use std::time::Duration;

use alphorn_tests::server::SERVER_NAME;
use alphorn_tests::{Client, Server, User};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

pub(super) const API: &str = "/_alphorn/v1/appservices";
pub(super) const V3: &str = "/_matrix/client/v3";
pub(super) const AS_TOKEN: &str = "token-of-the-bridge-0123";
const HS_TOKEN: &str = "token-of-the-server-0123";

pub(super) fn user_id(localpart: &str) -> String {
    format!("@{localpart}:{SERVER_NAME}")
}

/// The service, as it calls the server.
pub(super) fn service(client: &Client) -> User {
    let login = json!({"user_id": user_id("ircbot"), "access_token": AS_TOKEN, "device_id": ""});
    User::from_login(client, &login).unwrap()
}

/// Registers a user of the service.
pub(super) async fn ghost(service: &User, localpart: &str) -> String {
    let body = json!({"type": "m.login.application_service", "username": localpart, "inhibit_login": true});
    service.post(&format!("{V3}/register"), body).await.expect_ok();
    user_id(localpart)
}

/// Creates a room of a person, with the sender of the service in it.
pub(super) async fn bridged_room(person: &User, service: &User) -> String {
    let room = person.create_room(json!({"preset": "public_chat"})).await;
    service.join(&room).await;
    room
}

/// Returns the texts of the messages in a transaction.
pub(super) fn texts(transaction: &Value) -> Vec<String> {
    let events = transaction["events"].as_array().into_iter().flatten();
    events.filter_map(|event| event["content"]["body"].as_str()).map(str::to_owned).collect()
}

pub(super) struct Bridge {
    listener: TcpListener,
    folder: tempfile::TempDir,
}

/// A request of the server.
pub(super) struct Request {
    pub(super) path: String,
    pub(super) body: Value,
    stream: BufReader<TcpStream>,
}

impl Request {
    pub(super) async fn respond(mut self, status: u16, body: Value) {
        let body = body.to_string();
        let response = format!("HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        // The server may have stopped waiting.
        let _closed = self.stream.write_all(response.as_bytes()).await;
    }
}

impl Bridge {
    pub(super) async fn start() -> Self {
        Self {
            listener: TcpListener::bind("127.0.0.1:0").await.unwrap(),
            folder: tempfile::tempdir().unwrap(),
        }
    }

    pub(super) fn url(&self) -> String {
        format!("http://localhost:{}", self.listener.local_addr().unwrap().port())
    }

    /// Returns a registration with further lines.
    pub(super) fn registration(&self, more: &str) -> String {
        format!(
            "id: irc\nurl: {}\nas_token: {AS_TOKEN}\nhs_token: {HS_TOKEN}\nsender_localpart: ircbot\nprotocols: [irc]\n\
             namespaces:\n  users:\n  - regex: '@irc_.*'\n    exclusive: true\n  aliases:\n  - regex: '#irc_.*'\n    \
             exclusive: true\n{more}",
            self.url()
        )
    }

    /// Writes a registration to a file, and returns the configuration with it.
    pub(super) fn config(&self, registration: &str) -> String {
        let path = self.folder.path().join("irc.yaml");
        std::fs::write(&path, registration).unwrap();
        format!("[appservices]\nfiles = [{}]\n", json!(path))
    }

    /// Starts a server with this service in a file.
    pub(super) async fn server(&self, more: &str) -> (Server, User) {
        let server = Server::builder().config(&self.config(&self.registration(more))).start().await;
        let service = service(server.client());
        (server, service)
    }

    pub(super) async fn next(&self) -> Request {
        let receive = async {
            loop {
                // The server can cancel a request.
                if let Some(request) = read(self.listener.accept().await.unwrap().0).await {
                    return request;
                }
            }
        };
        tokio::time::timeout(Duration::from_secs(90), receive).await.unwrap()
    }

    pub(super) async fn expect_nothing(&self) {
        assert!(tokio::time::timeout(Duration::from_millis(400), self.next()).await.is_err());
    }

    /// Confirms transactions until another request arrives, and returns that.
    pub(super) async fn next_query(&self) -> Request {
        loop {
            let request = self.next().await;
            if !request.path.contains("/transactions/") {
                return request;
            }
            request.respond(200, json!({})).await;
        }
    }

    /// Confirms transactions up to one that matches, and returns all of them.
    pub(super) async fn receive_until(&self, matches: impl Fn(&Value) -> bool) -> Vec<Value> {
        let mut received = Vec::new();
        while !received.last().is_some_and(&matches) {
            let request = self.next().await;
            received.push(request.body.clone());
            request.respond(200, json!({})).await;
        }
        received
    }

    /// Returns the texts of all messages up to this one.
    pub(super) async fn texts_until(&self, last: &str) -> Vec<String> {
        let received =
            self.receive_until(|transaction| texts(transaction).iter().any(|text| text == last)).await;
        received.iter().flat_map(texts).collect()
    }
}

async fn read(stream: TcpStream) -> Option<Request> {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        stream.read_line(&mut head).await.ok().filter(|bytes| *bytes > 0)?;
    }
    assert!(head.contains(&format!("authorization: Bearer {HS_TOKEN}\r\n")), "{head}");
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    assert!(body.len() < 1 << 20, "bridges refuse larger transactions");
    stream.read_exact(&mut body).await.ok()?;
    let path = head.split(' ').nth(1)?.to_owned();
    Some(Request { path, body: serde_json::from_slice(&body).unwrap_or_default(), stream })
}
