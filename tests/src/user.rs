//! A signed-in user, with methods for common requests.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

use crate::failure::{expect_response, fail};
use crate::http::{Client, Response, segment};

/// Timeout of [`User::sync_until`].
const SYNC_TIMEOUT: Duration = Duration::from_secs(60);

/// A user with one device.
#[derive(Clone, Debug)]
pub struct User {
    /// The user id.
    pub user_id: String,
    /// The access token.
    pub access_token: String,
    /// The device id.
    pub device_id: String,
    client: Client,
}

impl User {
    /// Creates a user from the response to a login or registration.
    #[must_use]
    pub fn from_login(client: &Client, body: &Value) -> Option<Self> {
        let text = |key: &str| body[key].as_str().map(str::to_owned);
        Some(Self {
            user_id: text("user_id")?,
            access_token: text("access_token")?,
            device_id: text("device_id")?,
            client: client.clone(),
        })
    }

    /// Returns the HTTP client.
    #[must_use]
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Returns the same user with another HTTP client, for example for another node.
    #[must_use]
    pub fn with_client(&self, client: Client) -> Self {
        Self { client, ..self.clone() }
    }

    /// Sends a GET request.
    pub async fn get(&self, path: &str) -> Response {
        expect_response(self.client.get(Some(&self.access_token), path).await)
    }

    /// Sends a POST request with a JSON body.
    pub async fn post(&self, path: &str, body: Value) -> Response {
        expect_response(self.client.json(Method::POST, Some(&self.access_token), path, &body).await)
    }

    /// Sends a PUT request with a JSON body.
    pub async fn put(&self, path: &str, body: Value) -> Response {
        expect_response(self.client.json(Method::PUT, Some(&self.access_token), path, &body).await)
    }

    /// Sends a DELETE request.
    pub async fn delete(&self, path: &str) -> Response {
        self.raw(Method::DELETE, path, &[], Bytes::new()).await
    }

    /// Sends any request. The body need not be JSON.
    pub async fn raw(&self, method: Method, path: &str, headers: &[(&str, &str)], body: Bytes) -> Response {
        expect_response(self.client.send(method, path, Some(&self.access_token), headers, body).await)
    }

    /// Creates a room with the body of `POST /createRoom`, and returns its id.
    pub async fn create_room(&self, body: Value) -> String {
        let body = self.post("/_matrix/client/v3/createRoom", body).await.expect_ok();
        text(&body, "room_id")
    }

    /// Joins a room by id or alias.
    pub async fn join(&self, room: &str) {
        self.post(&format!("/_matrix/client/v3/join/{}", segment(room)), json!({})).await.expect_ok();
    }

    /// Leaves a room or declines its invite.
    pub async fn leave(&self, room_id: &str) {
        self.post(&room_path(room_id, "leave"), json!({})).await.expect_ok();
    }

    /// Invites a user.
    pub async fn invite(&self, room_id: &str, user_id: &str) {
        self.post(&room_path(room_id, "invite"), json!({"user_id": user_id})).await.expect_ok();
    }

    /// Sends a text message, and returns its event id.
    pub async fn send_text(&self, room_id: &str, body: &str) -> String {
        self.send(room_id, "m.room.message", json!({"msgtype": "m.text", "body": body})).await
    }

    /// Sends a message event, and returns its event id.
    pub async fn send(&self, room_id: &str, event_type: &str, content: Value) -> String {
        let path = room_path(room_id, &format!("send/{}/{}", segment(event_type), new_transaction_id()));
        text(&self.put(&path, content).await.expect_ok(), "event_id")
    }

    /// Sends a state event, and returns its event id.
    pub async fn send_state(
        &self,
        room_id: &str,
        event_type: &str,
        state_key: &str,
        content: Value,
    ) -> String {
        let path = room_path(room_id, &format!("state/{}/{}", segment(event_type), segment(state_key)));
        text(&self.put(&path, content).await.expect_ok(), "event_id")
    }

    /// Returns the content of a state event.
    pub async fn state(&self, room_id: &str, event_type: &str, state_key: &str) -> Value {
        let path = room_path(room_id, &format!("state/{}/{}", segment(event_type), segment(state_key)));
        self.get(&path).await.expect_ok()
    }

    /// Redacts an event, and returns the event id of the redaction.
    pub async fn redact(&self, room_id: &str, event_id: &str) -> String {
        let path = room_path(room_id, &format!("redact/{}/{}", segment(event_id), new_transaction_id()));
        text(&self.put(&path, json!({})).await.expect_ok(), "event_id")
    }

    /// Returns the latest events of a room, newest first.
    pub async fn messages(&self, room_id: &str) -> Vec<Value> {
        let body = self.get(&room_path(room_id, "messages?dir=b&limit=100")).await.expect_ok();
        body["chunk"].as_array().cloned().unwrap_or_default()
    }

    /// Syncs without waiting. Without a token, this is an initial sync.
    pub async fn sync(&self, since: Option<&str>) -> Value {
        self.sync_with(since, "timeout=0").await
    }

    /// Syncs with additional query parameters, for example `timeout=5000&full_state=true`.
    pub async fn sync_with(&self, since: Option<&str>, query: &str) -> Value {
        let since = since.map(|since| format!("&since={}", segment(since))).unwrap_or_default();
        self.get(&format!("/_matrix/client/v3/sync?{query}{since}")).await.expect_ok()
    }

    /// Syncs repeatedly, starting at `since`, until `find` returns a value for a response. Returns this value
    /// and the next token.
    ///
    /// # Panics
    /// If there is no such response within a minute.
    pub async fn sync_until<T>(
        &self,
        since: Option<&str>,
        mut find: impl FnMut(&Value) -> Option<T>,
    ) -> (T, String) {
        let mut since = since.map(str::to_owned);
        let deadline = Instant::now() + SYNC_TIMEOUT;
        let mut last = Value::Null;
        while Instant::now() < deadline {
            let body = self.sync_with(since.as_deref(), "timeout=1000").await;
            let next = text(&body, "next_batch");
            if let Some(found) = find(&body) {
                return (found, next);
            }
            since = Some(next);
            last = body;
        }
        fail(&format!(
            "{}: no matching sync response within {SYNC_TIMEOUT:?}; last response: {last}",
            self.user_id
        ))
    }

    /// Uploads a file, and returns its `mxc:` URI.
    pub async fn upload(&self, content_type: &str, bytes: impl Into<Bytes>) -> String {
        let headers = [("content-type", content_type)];
        let response = self.raw(Method::POST, "/_matrix/media/v3/upload", &headers, bytes.into()).await;
        text(&response.expect_ok(), "content_uri")
    }
}

/// Returns `/_matrix/client/v3/rooms/{room_id}/{rest}`.
#[must_use]
pub fn room_path(room_id: &str, rest: &str) -> String {
    format!("/_matrix/client/v3/rooms/{}/{rest}", segment(room_id))
}

/// Returns a transaction id that this process has not used before.
#[must_use]
pub fn new_transaction_id() -> String {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    format!("{}.{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

fn text(body: &Value, key: &str) -> String {
    match body[key].as_str() {
        Some(text) => text.to_owned(),
        None => fail(&format!("expected a string `{key}` in {body}")),
    }
}
