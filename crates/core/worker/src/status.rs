//! The workers of this process whose last round has failed.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use parking_lot::Mutex;

use crate::clock::Instant;

static NEXT_ID: AtomicU64 = AtomicU64::new(0);
static FAILING: Mutex<BTreeMap<u64, Failing>> = Mutex::new(BTreeMap::new());

/// The failures of a worker since its last success.
#[derive(Clone, Debug)]
pub struct Failing {
    /// The name of the worker.
    pub name: &'static str,
    /// The time from the first failure to the latest.
    pub duration: Duration,
    /// The number of failed rounds.
    pub rounds: u64,
    /// The latest error.
    pub error: String,
    since: Instant,
}

/// Returns the workers whose last round has failed.
#[must_use]
pub fn failing() -> Vec<Failing> {
    FAILING.lock().values().cloned().collect()
}

/// The entry of one worker, which is removed when the worker ends or its node loses the lease.
pub(crate) struct Status {
    id: u64,
    name: &'static str,
    has_failed: bool,
}

impl Status {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { id: NEXT_ID.fetch_add(1, Relaxed), name, has_failed: false }
    }

    pub(crate) const fn has_failed(&self) -> bool {
        self.has_failed
    }

    /// Notes a failure. Only a new error is logged, so that a long fault does not fill the log.
    pub(crate) fn fail(&mut self, error: String) {
        let now = Instant::now();
        let previous = FAILING.lock().get(&self.id).cloned();
        if previous.as_ref().is_none_or(|previous| previous.error != error) {
            tracing::warn!(worker = self.name, error, "background work failed, retrying");
        }

        let (since, rounds) = previous.map_or((now, 1), |previous| (previous.since, previous.rounds + 1));
        FAILING
            .lock()
            .insert(self.id, Failing { name: self.name, duration: now - since, rounds, error, since });
        self.has_failed = true;
    }

    pub(crate) fn succeed(&mut self) {
        if std::mem::take(&mut self.has_failed) {
            FAILING.lock().remove(&self.id);
            tracing::info!(worker = self.name, "background work succeeds again");
        }
    }
}

impl Drop for Status {
    fn drop(&mut self) {
        if self.has_failed {
            FAILING.lock().remove(&self.id);
        }
    }
}
