//! Repairs losses between nodes. The receiver asks for datagrams whose numbers are missing, and the sender keeps the latest
//! ones.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

/// The time for which a datagram may be overtaken by others before it counts as lost.
const PATIENCE: Duration = Duration::from_millis(8);

/// The interval at which a request is repeated, and the number of requests.
const REPEAT_INTERVAL: Duration = Duration::from_millis(60);
const REQUESTS_MAX: u8 = 4;

/// The maximum number of datagrams in one request, which has to fit into a datagram.
const REQUEST_SIZE_MAX: usize = 100;

/// The maximum number of datagrams that are missing at the same time. After larger losses, only the latest count.
const MISSING_MAX: usize = 256;

/// The number of datagrams that are kept for the other node.
const KEPT_MAX: usize = 1_024;

#[derive(Clone, Copy, Debug)]
struct Request {
    due: Instant,
    sent: u8,
}

/// The datagrams that have not arrived.
#[derive(Debug, Default)]
pub(super) struct Missing(BTreeMap<u64, Request>);

impl Missing {
    /// Notes that the datagrams from `next` to the one before `number` have been overtaken.
    pub(super) fn note(&mut self, next: u64, number: u64, now: Instant) {
        let limit = u64::try_from(MISSING_MAX).unwrap_or_default();
        for missing in next.max(number.saturating_sub(limit))..number {
            self.0.insert(missing, Request { due: now + PATIENCE, sent: 0 });
        }
        while self.0.len() > MISSING_MAX {
            self.0.pop_first();
        }
    }

    /// Notes that a datagram has arrived.
    pub(super) fn remove(&mut self, number: u64) {
        self.0.remove(&number);
    }

    /// Returns when to request datagrams.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.0.values().map(|request| request.due).min()
    }

    /// Returns the datagrams to request now.
    pub(super) fn requests(&mut self, now: Instant) -> Vec<u64> {
        let mut numbers = Vec::new();
        self.0.retain(|number, request| {
            if request.due > now || numbers.len() >= REQUEST_SIZE_MAX {
                return true;
            }
            numbers.push(*number);
            *request = Request { due: now + REPEAT_INTERVAL, sent: request.sent + 1 };
            request.sent < REQUESTS_MAX
        });
        numbers
    }
}

/// The latest datagrams that were sent, by their number.
#[derive(Debug, Default)]
pub(super) struct Sent(VecDeque<(u64, Vec<u8>)>);

impl Sent {
    pub(super) fn keep(&mut self, number: u64, contents: Vec<u8>) {
        if self.0.len() >= KEPT_MAX {
            self.0.pop_front();
        }
        self.0.push_back((number, contents));
    }

    pub(super) fn get(&self, number: u64) -> Option<&[u8]> {
        let index = self.0.binary_search_by_key(&number, |(number, _)| *number).ok()?;
        self.0.get(index).map(|(_, contents)| contents.as_slice())
    }
}
