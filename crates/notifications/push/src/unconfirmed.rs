//! Tracks the batches whose notifications are not yet delivered, so that the saved cursor stays before them.

use std::{
    collections::VecDeque,
    sync::{Arc, Weak},
    time::Duration,
};

use alphorn_model::Seq;
use alphorn_worker::clock::Instant;

/// How long a batch holds the cursor back if the log cannot record a backlog, as before an upgrade is finalised. A restart
/// repeats the later notifications of all users, so one unreachable gateway must not hold it for long.
const HOLD_MAX: Duration = Duration::from_secs(120);

/// A reference to the batch of a notification. The batch is confirmed when its last reference is dropped.
pub(crate) type BatchRef = Arc<()>;

/// The batches that may have waiting notifications, oldest first.
#[derive(Default)]
pub(crate) struct UnconfirmedBatches(VecDeque<Batch>);

struct Batch {
    after: Seq,
    started: Instant,
    references: Weak<()>,
}

impl UnconfirmedBatches {
    /// Starts a batch with the records after a position.
    pub(crate) fn start(&mut self, after: Seq, now: Instant) -> BatchRef {
        // Most batches have no notification.
        self.0.pop_back_if(|batch| batch.references.strong_count() == 0);
        let reference = BatchRef::default();
        self.0.push_back(Batch { after, started: now, references: Arc::downgrade(&reference) });
        reference
    }

    /// Returns the position before the oldest unconfirmed batch, if there is one.
    pub(crate) fn oldest(&mut self, now: Instant) -> Option<Seq> {
        let is_over =
            |batch: &mut Batch| batch.references.strong_count() == 0 || now >= batch.started + HOLD_MAX;
        while self.0.pop_front_if(is_over).is_some() {}
        self.0.front().map(|batch| batch.after)
    }
}
