//! Sliding sync (MSC4186), with the requests that Element X sends.

mod extensions;
mod lists;
mod rooms;
mod sticky_events;
mod tokens;

use std::time::Duration;

use alphorn_tests::{Response, User, segment};
use serde_json::{Value, json};

/// Path of the endpoint.
const PATH: &str = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync";

/// A sliding sync connection. It repeats its request with the `pos` of the last response.
struct Connection<'a> {
    user: &'a User,
    pos: Option<String>,
    body: Value,
}

impl<'a> Connection<'a> {
    /// Creates a connection with a request body.
    fn new(user: &'a User, body: Value) -> Self {
        Self { user, pos: None, body }
    }

    /// Creates a connection with a list of all rooms: the first 20 of them, with the latest event of each.
    fn with_list(user: &'a User) -> Self {
        Self::new(user, json!({ "conn_id": "room-list", "lists": { "all": list(19, 1) } }))
    }

    /// Creates a connection for keys and messages to the device.
    fn with_keys(user: &'a User) -> Self {
        let extensions = json!({ "to_device": { "enabled": true }, "e2ee": { "enabled": true } });
        Self::new(user, json!({ "conn_id": "encryption", "extensions": extensions }))
    }

    /// Sends the request with a timeout, without updating `pos`.
    async fn send(&self, timeout: Duration) -> Response {
        let pos = self.pos.as_deref().map(|pos| format!("&pos={}", segment(pos))).unwrap_or_default();
        let path = format!("{PATH}?timeout={}{pos}", timeout.as_millis());
        self.user.post(&path, self.body.clone()).await
    }

    /// Returns the next response immediately.
    async fn next(&mut self) -> Value {
        self.wait(Duration::ZERO).await
    }

    /// Returns the next response. The server waits for changes until the timeout.
    async fn wait(&mut self, timeout: Duration) -> Value {
        let response = self.send(timeout).await.expect_ok();
        self.pos = response["pos"].as_str().map(str::to_owned);
        assert!(self.pos.is_some(), "the response has no pos: {response}");
        response
    }
}

/// Returns a list of the first `last` + 1 rooms, with the state that Element X requests.
fn list(last: u64, timeline_limit: u64) -> Value {
    json!({
        "ranges": [[0, last]], "timeline_limit": timeline_limit, "filters": {},
        "required_state": [
            ["m.room.name", ""], ["m.room.encryption", ""], ["m.room.topic", ""], ["m.room.create", ""],
            ["m.room.member", "$LAZY"], ["m.room.member", "$ME"], ["m.space.child", "*"],
        ],
    })
}

/// Returns the ids of the rooms in a response.
fn room_ids(response: &Value) -> Vec<&str> {
    assert!(response["rooms"].is_object(), "the response has no rooms: {response}");
    response["rooms"].as_object().into_iter().flatten().map(|(id, _)| id.as_str()).collect()
}

/// Returns the type and state key of each event in a room's required state, sorted.
fn state_of(room: &Value) -> Vec<String> {
    let events = room["required_state"].as_array().cloned().unwrap_or_default();
    let text = |value: &Value| value.as_str().unwrap_or("?").to_owned();
    let mut state: Vec<_> = events
        .iter()
        .map(|event| format!("{} {}", text(&event["type"]), text(&event["state_key"])))
        .collect();
    state.sort();
    state
}

/// Returns the event ids of a room's timeline, oldest first.
fn timeline_of(room: &Value) -> Vec<String> {
    let events = room["timeline"].as_array().cloned().unwrap_or_default();
    events.iter().map(|event| event["event_id"].as_str().unwrap_or("?").to_owned()).collect()
}
