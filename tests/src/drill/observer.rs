//! A client that follows all rooms through sync, and switches between nodes with the same token.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use tokio::sync::watch;

use super::request_log::{ClientId, RequestLog};
use crate::http::Client;
use crate::kill::reader::{Reader, SyncError};
use crate::nodes::NodeSelector;

/// Longest time that a long poll waits.
const POLL_MS: u32 = 1_000;
/// Response timeout, after which another node is used.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(4);
/// Pause after a failed request.
const PAUSE: Duration = Duration::from_millis(10);
/// The observer switches to another node without need after one in this number of syncs.
const SWITCH_RATE: u32 = 10;
/// Longest time to receive all events after the writers have stopped.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(60);

/// An observer.
#[derive(Debug)]
pub struct Observer {
    /// The state of the sync client.
    pub reader: Reader,
    /// The time when each event was received first.
    pub received_at: BTreeMap<String, Instant>,
    index: usize,
    clients: Vec<Client>,
    node_selector: NodeSelector,
    request_log: RequestLog,
    random: StdRng,
}

impl Observer {
    /// Creates an observer. `turn` selects its node.
    #[must_use]
    pub fn new(
        reader: Reader,
        index: usize,
        clients: Vec<Client>,
        node_selector: NodeSelector,
        request_log: RequestLog,
        seed: u64,
    ) -> Self {
        let random = StdRng::seed_from_u64(seed);
        let reader = reader.with_response_timeout(RESPONSE_TIMEOUT);
        Self { reader, received_at: BTreeMap::new(), index, clients, node_selector, request_log, random }
    }

    /// Syncs until `stop` is true.
    pub async fn follow(mut self, stop: watch::Receiver<bool>) -> Self {
        while !*stop.borrow() && self.reader.faults.is_empty() {
            let restarts = self.reader.restarts;
            let _count = self.step(POLL_MS).await;
            // A connection that must start again does so on the same node, because another one may be behind.
            if self.reader.restarts == restarts && self.random.random_ratio(1, SWITCH_RATE) {
                let node = self.random.random_range(0..64);
                self.node_selector.move_to(node);
            }
        }
        self
    }

    /// Syncs until there are no new events. The writers must have stopped, and the current node must have all
    /// events.
    pub async fn catch_up(&mut self) {
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        while Instant::now() < deadline && self.reader.faults.is_empty() {
            if self.step(0).await == Some(0) {
                return;
            }
        }
        self.fault("did not catch up in time".to_owned());
    }

    /// Syncs once. Returns the number of new events, or `None` if there was no response.
    async fn step(&mut self, timeout_ms: u32) -> Option<usize> {
        self.node_selector.leave_unready_node();
        self.connect();
        let (client_id, node, started) =
            (ClientId::Observer(self.index), self.node_selector.current(), Instant::now());
        let known: Vec<usize> = self.reader.rooms.values().map(Vec::len).collect();
        let outcome = self.reader.sync(timeout_ms).await;
        let failure = match &outcome {
            Ok(_) | Err(SyncError::UnknownPosition) => None,
            Err(SyncError::Unanswered(error) | SyncError::Fault(error)) => Some(error.clone()),
        };
        let unanswered = failure.is_some();
        self.request_log.record(client_id, node, started, failure);
        match outcome {
            Ok(count) => {
                let now = Instant::now();
                for (events, known) in self.reader.rooms.values().zip(known) {
                    for event in events.iter().skip(known) {
                        self.received_at.entry(event.id.clone()).or_insert(now);
                    }
                }
                return Some(count);
            }
            Err(SyncError::Fault(error)) => self.fault(format!("node {node}: {error}")),
            Err(_) => {}
        }
        if unanswered {
            self.node_selector.report_failure();
            tokio::time::sleep(PAUSE).await;
        }
        None
    }

    fn connect(&mut self) {
        if let Some(client) = self.clients.get(self.node_selector.current()) {
            self.reader.user = self.reader.user.with_client(client.clone());
        }
    }

    fn fault(&mut self, message: String) {
        let client_id = self.reader.describe();
        self.reader.faults.push(format!("{client_id}: {message}"));
    }
}
