//! The deadline of a read. SQLite checks it while a statement runs, and the reader checks it before each statement, so
//! that loops with many queries end, too.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use rusqlite::Connection;

use crate::Result;

/// Steps of SQLite's virtual machine between two checks. They take a fraction of a millisecond.
const STEPS: i32 = 20_000;

/// No deadline.
const NEVER: u64 = u64::MAX;

/// The deadline of a connection's current read.
pub(crate) struct Deadline {
    epoch: Instant,
    at_us: AtomicU64,
}

impl Deadline {
    /// Lets SQLite check the deadline of a connection. There is none until [`Deadline::set`] is called.
    pub(crate) fn install(connection: &mut Connection) -> Result<Arc<Self>> {
        let deadline = Arc::new(Self { epoch: Instant::now(), at_us: AtomicU64::new(NEVER) });
        let watched = Arc::clone(&deadline);
        connection.progress_handler(STEPS, Some(move || watched.is_over()))?;
        Ok(deadline)
    }

    fn now_us(&self) -> u64 {
        u64::try_from(self.epoch.elapsed().as_micros()).unwrap_or(NEVER)
    }

    /// Sets how long the next read can take.
    pub(crate) fn set(&self, time: Option<Duration>) {
        let at = time.map(|time| u64::try_from(time.as_micros()).unwrap_or(NEVER));
        self.at_us.store(at.map_or(NEVER, |time| self.now_us().saturating_add(time)), Relaxed);
    }

    /// Returns true if the deadline is within this time.
    pub(crate) fn is_within(&self, time: Duration) -> bool {
        u128::from(self.at_us.load(Relaxed).saturating_sub(self.now_us())) < time.as_micros()
    }

    /// Returns true if the deadline has passed.
    pub(crate) fn is_over(&self) -> bool {
        let at = self.at_us.load(Relaxed);
        at != NEVER && self.now_us() >= at
    }
}
