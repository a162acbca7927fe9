//! Appends of this node that are waiting for their outcome, which the writer thread reports, whatever the broker
//! responded.

use std::{collections::HashMap, time::Duration};

use alphorn_model::{ApplyOutcome, RecordId};
use parking_lot::Mutex;
use tokio::{sync::watch, time::Instant};

/// After this time, an append without an outcome is forgotten. The broker remembers record ids for a shorter time.
const ENTRY_EXPIRY: Duration = Duration::from_secs(15 * 60);

struct Entry {
    outcome: watch::Sender<Option<ApplyOutcome>>,
    since: Instant,
}

/// The pending appends of this node.
#[derive(Default)]
pub(super) struct PendingAppends(Mutex<HashMap<RecordId, Entry>>);

/// A pending append of one record.
pub(super) struct PendingAppend {
    outcome: watch::Receiver<Option<ApplyOutcome>>,
    /// Whether the record was already pending, so that an earlier attempt may have stored it.
    pub(super) is_retry: bool,
}

impl PendingAppend {
    /// Waits until the record is applied, and returns the outcome.
    pub(super) async fn outcome(&mut self) -> ApplyOutcome {
        loop {
            if let Some(outcome) = *self.outcome.borrow_and_update() {
                return outcome;
            }
            if self.outcome.changed().await.is_err() {
                // The entry was removed, which only the caller that waited here does.
                std::future::pending::<()>().await;
            }
        }
    }

    /// The outcome, if it is already known.
    pub(super) fn try_outcome(&self) -> Option<ApplyOutcome> {
        *self.outcome.borrow()
    }
}

impl PendingAppends {
    /// Registers a record. This must happen before it is sent.
    pub(super) fn register(&self, id: &RecordId) -> PendingAppend {
        let mut entries = self.0.lock();
        if let Some(entry) = entries.get(id) {
            return PendingAppend { outcome: entry.outcome.subscribe(), is_retry: true };
        }
        let (sender, outcome) = watch::channel(None);
        entries.insert(id.clone(), Entry { outcome: sender, since: Instant::now() });
        PendingAppend { outcome, is_retry: false }
    }

    /// Reports the outcome of a record. If it was stored twice, the first outcome counts.
    pub(super) fn resolve(&self, id: &RecordId, outcome: ApplyOutcome) {
        if let Some(entry) = self.0.lock().get(id) {
            entry.outcome.send_if_modified(|current| {
                let is_first = current.is_none();
                if is_first {
                    *current = Some(outcome);
                }
                is_first
            });
        }
    }

    /// Removes a record that will not be appended again.
    pub(super) fn forget(&self, id: &RecordId) {
        self.0.lock().remove(id);
    }

    /// Removes expired entries.
    pub(super) fn sweep(&self) {
        self.0.lock().retain(|_, entry| entry.since.elapsed() < ENTRY_EXPIRY);
    }
}
