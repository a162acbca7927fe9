//! A push gateway that accepts all notifications. Specification: Push Gateway API.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

/// Longest time to wait for a notification.
const NOTIFICATION_TIMEOUT: Duration = Duration::from_secs(60);

/// Time to wait when no notification is expected.
const QUIET_DURATION: Duration = Duration::from_millis(1_500);

/// Maximum number of unread notifications.
const UNREAD_MAX: usize = 100;

/// A gateway on loopback. The server under test needs the setting `egress.allow_private_addresses`.
#[derive(Debug)]
pub struct Gateway {
    address: SocketAddr,
    notifications: mpsc::Receiver<Value>,
    task: JoinHandle<()>,
}

impl Gateway {
    /// Starts the gateway.
    ///
    /// # Errors
    /// If no port is free.
    pub async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let (sender, notifications) = mpsc::channel(UNREAD_MAX);
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                if let Ok(body) = receive(stream).await {
                    let _closed = sender.send(body["notification"].clone()).await;
                }
            }
        });
        Ok(Self { address, notifications, task })
    }

    /// Returns a pusher for this gateway, as the body of `POST /pushers/set`.
    #[must_use]
    pub fn pusher(&self, pushkey: &str) -> Value {
        let url = format!("http://{}/_matrix/push/v1/notify", self.address);
        json!({
            "kind": "http", "app_id": "org.example.app", "pushkey": pushkey, "lang": "en",
            "app_display_name": "App", "device_display_name": "Phone", "data": {"url": url},
        })
    }

    /// Returns the next notification, or `None` if none arrives in time.
    pub async fn next(&mut self) -> Option<Value> {
        tokio::time::timeout(NOTIFICATION_TIMEOUT, self.notifications.recv()).await.ok().flatten()
    }

    /// Asserts that no notification arrives for a while.
    ///
    /// # Panics
    /// If a notification arrives.
    pub async fn expect_nothing(&mut self) {
        let notification = tokio::time::timeout(QUIET_DURATION, self.notifications.recv()).await;
        assert!(notification.is_err(), "unexpected notification: {notification:?}");
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Reads a notification and accepts it for all devices.
async fn receive(stream: TcpStream) -> io::Result<Value> {
    let mut stream = BufReader::new(stream);
    let mut length = 0;
    loop {
        let mut line = String::new();
        stream.read_line(&mut line).await?;
        if line.trim().is_empty() {
            break;
        }
        if let Some((name, value)) = line.split_once(':')
            && name.eq_ignore_ascii_case("content-length")
        {
            length = value.trim().parse().map_err(io::Error::other)?;
        }
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await?;
    let response = r#"{"rejected":[]}"#;
    let head = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: ";
    stream.write_all(format!("{head}{}\r\n\r\n{response}", response.len()).as_bytes()).await?;
    stream.flush().await?;
    serde_json::from_slice(&body).map_err(io::Error::other)
}
