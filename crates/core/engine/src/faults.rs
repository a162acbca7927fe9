//! Contains internal faults: a panic costs one request or one record, never the server. Panics are caught at task
//! boundaries, counted, and logged without their message, which may contain user data.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

static PANICS: AtomicU64 = AtomicU64::new(0);
static READ_TIMEOUTS: AtomicU64 = AtomicU64::new(0);
static SKIPPED_RECORDS: AtomicU64 = AtomicU64::new(0);

/// The number of faults since the process started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Faults {
    /// Panics in any thread.
    pub panics: u64,
    /// Reads that timed out.
    pub read_timeouts: u64,
    /// Records that a follower of the log could not process and skipped.
    pub skipped_records: u64,
}

impl Faults {
    /// The current numbers.
    #[must_use]
    pub fn now() -> Self {
        Self {
            panics: PANICS.load(Relaxed),
            read_timeouts: READ_TIMEOUTS.load(Relaxed),
            skipped_records: SKIPPED_RECORDS.load(Relaxed),
        }
    }
}

/// Counts and logs all panics of the process from now on, with their location but without their message.
pub fn report_panics() {
    std::panic::set_hook(Box::new(|panic| {
        PANICS.fetch_add(1, Relaxed);
        let (file, line) = panic.location().map_or(("", 0), |at| (at.file(), at.line()));
        let current = std::thread::current();
        let thread = current.name().unwrap_or_default();
        tracing::error!(thread, "panicked at {file}:{line}");
    }));
}

pub(crate) fn count_read_timeout() {
    READ_TIMEOUTS.fetch_add(1, Relaxed);
}

/// Counts and logs a record that a follower of the log skips.
pub fn skip_record(follower: &'static str, seq: u64) {
    SKIPPED_RECORDS.fetch_add(1, Relaxed);
    tracing::error!(follower, seq, "skipping a record that cannot be processed");
}
