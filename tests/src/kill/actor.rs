//! A client that performs random operations. It repeats requests without a response, and records
//! acknowledgements.

use std::sync::Arc;
use std::time::Instant;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::Value;

use super::history::Ack;
use super::record::Record;
use super::request::{Exchange, RetriedRequest};
use crate::user::User;

/// A device that receives messages from other devices.
#[derive(Clone, Debug)]
pub struct Recipient {
    /// The user id.
    pub user_id: String,
    /// The device id.
    pub device_id: String,
}

/// Data that all actors of a server share.
#[derive(Debug)]
pub struct SharedState {
    /// Rooms that all actors are members of.
    pub rooms: Vec<String>,
    /// A room that actors join and leave.
    pub lobby: String,
    /// The creator of the rooms, who is otherwise inactive.
    pub owner: User,
    /// The devices of the actors.
    pub recipients: Vec<Recipient>,
    /// All times in acknowledgements are relative to this one.
    pub epoch: Instant,
}

/// An acknowledged message, which can be repeated.
#[derive(Clone, Debug)]
pub struct SentMessage {
    /// The request.
    pub request: RetriedRequest,
    /// The event id in the response.
    pub event_id: String,
}

/// A client that performs random operations.
#[derive(Debug)]
pub struct Actor {
    /// The user.
    pub user: User,
    /// Everything that the server has acknowledged.
    pub record: Record,
    /// Data that all actors share.
    pub shared: Arc<SharedState>,
    /// The actor's index in `shared.recipients`.
    pub index: usize,
    /// Selects the operations.
    pub rng: StdRng,
    /// The latest message.
    pub last_sent: Option<SentMessage>,
    next_number: u64,
}

impl Actor {
    /// Creates an actor.
    #[must_use]
    pub fn new(user: User, index: usize, shared: Arc<SharedState>, seed: u64) -> Self {
        let rng = StdRng::seed_from_u64(seed);
        Self { user, record: Record::default(), shared, index, rng, last_sent: None, next_number: 0 }
    }

    /// Returns a unique text that identifies the next operation, and stays the same when it is repeated.
    pub fn next_mark(&mut self) -> String {
        self.next_number += 1;
        format!("{}-{}", self.index, self.next_number)
    }

    /// Returns a random room of those that all actors are members of.
    pub fn any_room(&mut self) -> String {
        let index = self.rng.random_range(0..self.shared.rooms.len().max(1));
        self.shared.rooms.get(index).cloned().unwrap_or_default()
    }

    /// Returns the device of the next actor.
    #[must_use]
    pub fn neighbour(&self) -> Option<Recipient> {
        let recipients = &self.shared.recipients;
        recipients.get((self.index + 1) % recipients.len().max(1)).cloned()
    }

    /// Repeats a request with the actor's own token until there is a response.
    ///
    /// # Errors
    /// If there is no response in time.
    pub async fn send(&mut self, request: &RetriedRequest) -> Result<Exchange, String> {
        let token = self.user.access_token.clone();
        self.send_as(Some(&token), request).await
    }

    /// Repeats a request with another token, or without one, until there is a response.
    ///
    /// # Errors
    /// If there is no response in time.
    pub async fn send_as(
        &mut self,
        token: Option<&str>,
        request: &RetriedRequest,
    ) -> Result<Exchange, String> {
        let exchange = request.until_answered(self.user.client(), token).await?;
        if exchange.attempts > 1 {
            self.record.repeated += 1;
        }
        Ok(exchange)
    }

    /// Creates an acknowledgement from a response.
    #[must_use]
    pub fn ack(&self, exchange: &Exchange, id: &str, mark: Option<&str>) -> Ack {
        let micros = |instant: Instant| {
            let since = instant.saturating_duration_since(self.shared.epoch);
            u64::try_from(since.as_micros()).unwrap_or(u64::MAX)
        };
        Ack {
            id: id.to_owned(),
            mark: mark.map(str::to_owned),
            started: micros(exchange.started),
            acknowledged_at: micros(exchange.acknowledged_at),
        }
    }
}

/// Returns the JSON body of a response with status 200.
///
/// # Errors
/// If the response has another status.
pub fn expect_ok(exchange: &Exchange) -> Result<Value, String> {
    let response = &exchange.response;
    if response.status != 200 {
        return Err(format!("{}: {}", response.request_line, response.summary()));
    }
    serde_json::from_slice(&response.bytes).map_err(|error| format!("{}: {error}", response.request_line))
}

/// Returns a string field of a JSON response.
///
/// # Errors
/// If the field is missing.
pub fn expect_text(body: &Value, key: &str) -> Result<String, String> {
    body[key].as_str().map(str::to_owned).ok_or_else(|| format!("no string `{key}` in {body}"))
}
