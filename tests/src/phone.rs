//! A stand-in for the WebSocket of the ntfy app or of a browser.

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::{Message, protocol::WebSocketConfig};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

use crate::{Server, User};

const TIMEOUT: Duration = Duration::from_secs(60);
const SILENCE: Duration = Duration::from_millis(300);

/// A connection to the push server.
pub struct Phone(WebSocketStream<TcpStream>);

impl Phone {
    /// Opens a WebSocket; `None` if that fails.
    pub async fn connect(address: SocketAddr, path: &str) -> Option<Self> {
        let stream = TcpStream::connect(address).await.ok()?;
        let config = WebSocketConfig::default().read_buffer_size(1_024);
        let connected = client_async_with_config(format!("ws://{address}{path}"), stream, Some(config)).await;
        connected.ok().map(|(socket, _)| Self(socket))
    }

    /// Subscribes to topics; `None` if that fails.
    pub async fn subscribe(address: SocketAddr, topics: &str, since: &str) -> Option<Self> {
        let mut phone = Self::connect(address, &format!("/{topics}/ws?since={since}")).await?;
        assert_eq!(phone.receive().await?["event"], "open");
        Some(phone)
    }

    /// Waits for a message; `None` if the connection has ended.
    pub async fn receive(&mut self) -> Option<Value> {
        loop {
            match self.0.next().await?.ok()? {
                Message::Text(text) => return Some(serde_json::from_str(&text).unwrap()),
                Message::Close(_) => panic!("the ntfy app does not connect again after a close frame"),
                _ => {}
            }
        }
    }

    /// Waits for a message that has to arrive.
    pub async fn next(&mut self) -> Value {
        timeout(TIMEOUT, self.receive()).await.expect("no message arrived").expect("the connection ended")
    }

    /// Asserts that no message arrives for a while.
    pub async fn expect_nothing(&mut self) {
        let received = timeout(SILENCE, self.receive()).await;
        assert!(received.is_err(), "unexpected: {received:?}");
    }

    /// Sends a message.
    pub async fn send(&mut self, message: Value) {
        self.0.send(Message::text(message.to_string())).await.unwrap();
    }
}

/// The pusher that Element X sets for a topic.
pub fn pusher(address: SocketAddr, topic: &str) -> Value {
    json!({
        "kind": "http", "app_id": "im.vector.app.android", "pushkey": format!("http://{address}/{topic}?up=1"),
        "lang": "en", "app_display_name": "Element X", "device_display_name": "Phone",
        "data": {"url": format!("http://{address}/_matrix/push/v1/notify"), "format": "event_id_only"},
    })
}

/// Sets that pusher for a user.
pub async fn set_pusher(user: &User, topic: &str) {
    user.post("/_matrix/client/v3/pushers/set", pusher(user.client().address(), topic)).await.expect_ok();
}

/// The notification in a message of ntfy.
pub fn notification(message: &Value) -> Value {
    serde_json::from_str::<Value>(message["message"].as_str().unwrap()).unwrap()["notification"].take()
}

/// Returns the messages of a topic after an id.
pub async fn poll(server: &Server, topic: &str, since: &str) -> Vec<Value> {
    let response = server.get(&format!("/{topic}/json?poll=1&since={since}")).await;
    assert_eq!(response.header("content-type"), Some("application/x-ndjson; charset=utf-8"));
    String::from_utf8_lossy(&response.bytes).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}
