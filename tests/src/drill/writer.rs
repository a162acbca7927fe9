//! A client that sends messages. It repeats each message with the same transaction id, on one node after the
//! other, until it is acknowledged.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http::Method;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::request_log::{ClientId, RequestLog};
use crate::http::segment;
use crate::kill::history::Ack;
use crate::nodes::{FailoverClient, Failure};
use crate::user::{User, room_path};

/// Time limit for each message, which is much longer than any outage in a drill.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(90);
/// Longest pause between two messages.
const PAUSE_MS: u64 = 40;
/// One in this number of messages is repeated on another node.
const REPEAT_RATE: u32 = 12;
/// The writer switches to another node without need after one in this number of messages.
const SWITCH_RATE: u32 = 25;
/// The first writers do neither, and stay with their node until it fails.
const STATIONARY_WRITERS: usize = 3;
/// Limit for reported faults.
const FAULTS_MAX: usize = 10;

/// A writer.
#[derive(Debug)]
pub struct Writer {
    /// The user.
    pub user: User,
    /// Acknowledged messages, by room.
    pub acks: BTreeMap<String, Vec<Ack>>,
    /// Everything that was wrong.
    pub faults: Vec<String>,
    index: usize,
    rooms: Arc<Vec<String>>,
    failover_client: FailoverClient,
    request_log: RequestLog,
    epoch: Instant,
    random: StdRng,
    count: u64,
}

impl Writer {
    /// Creates a writer. All times in acknowledgements are relative to `epoch`.
    #[must_use]
    pub fn new(
        user: User,
        index: usize,
        rooms: Arc<Vec<String>>,
        failover_client: FailoverClient,
        request_log: RequestLog,
        epoch: Instant,
        seed: u64,
    ) -> Self {
        let random = StdRng::seed_from_u64(seed);
        let (acks, faults) = (BTreeMap::new(), Vec::new());
        Self { user, acks, faults, index, rooms, failover_client, request_log, epoch, random, count: 0 }
    }

    /// Sends messages until `stop` is true, and completes the last one.
    pub async fn work(mut self, stop: watch::Receiver<bool>) -> Self {
        // Distribute the writers over the nodes, regardless of the previous round.
        self.failover_client.move_to(self.index);
        while !*stop.borrow() && self.faults.len() < FAULTS_MAX {
            let room = self.random.random_range(0..self.rooms.len().max(1));
            let room = self.rooms.get(room).cloned().unwrap_or_default();
            if let Err(fault) = self.message(&room).await {
                self.faults.push(format!("{}: {fault}", self.user.user_id));
            }
            if self.index >= STATIONARY_WRITERS && self.random.random_ratio(1, SWITCH_RATE) {
                let node = self.random.random_range(0..64);
                self.failover_client.move_to(node);
            }
            let pause_ms = self.random.random_range(0..=PAUSE_MS);
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        }
        self
    }

    /// Sends a message and returns its event id.
    ///
    /// # Errors
    /// If the response is wrong, or there is none in time.
    pub async fn message(&mut self, room: &str) -> Result<String, String> {
        self.count += 1;
        let mark = format!("{}-{}", self.index, self.count);
        let content = json!({ "msgtype": "m.text", "body": format!("message {mark}"), "mark": mark });
        let path = room_path(room, &format!("send/m.room.message/{}", segment(&mark)));
        let started = Instant::now();
        let event_id = self.put(&path, &content).await?;
        let micros = |at: Instant| {
            u64::try_from(at.saturating_duration_since(self.epoch).as_micros()).unwrap_or(u64::MAX)
        };
        let ack = Ack {
            id: event_id.clone(),
            mark: Some(mark),
            started: micros(started),
            acknowledged_at: micros(Instant::now()),
        };
        self.acks.entry(room.to_owned()).or_default().push(ack);
        if self.index >= STATIONARY_WRITERS && self.random.random_ratio(1, REPEAT_RATE) {
            self.failover_client.move_to(self.failover_client.current() + 1);
            let repeated = self.put(&path, &content).await?;
            if repeated != event_id {
                return Err(format!(
                    "{path}: acknowledged as {event_id} and, repeated on another node, as {repeated}"
                ));
            }
        }
        Ok(event_id)
    }

    async fn put(&mut self, path: &str, content: &Value) -> Result<String, String> {
        let client_id = ClientId::Writer(self.index);
        let mut started = Instant::now();
        let token = Some(self.user.access_token.as_str());
        let result =
            self.failover_client.send(Method::PUT, path, token, Some(content), MESSAGE_TIMEOUT).await;
        let failures = match &result {
            Ok(response) => &response.failures,
            Err(failures) => failures,
        };
        for Failure { at, node, error } in failures {
            self.request_log.record_at(client_id, *node, started, *at, Some(error.clone()));
            started = *at;
        }
        let Ok(response) = result else {
            return Err(format!("{path}: not acknowledged within {MESSAGE_TIMEOUT:?}"));
        };
        let event_id = response.response.json()["event_id"].as_str().map(str::to_owned);
        let refused = format!(
            "node {}: {}: {}",
            response.node,
            response.response.request_line,
            response.response.summary()
        );
        self.request_log.record_at(
            client_id,
            response.node,
            started,
            response.ended,
            event_id.is_none().then(|| refused.clone()),
        );
        event_id.ok_or(refused)
    }
}
