//! The writer and compaction take turns. For its own lock, SQLite would wait by sleeping.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use parking_lot::{Mutex, MutexGuard};

/// A lock whose holder can see that somebody waits for it.
#[derive(Default)]
pub(crate) struct Turn {
    lock: Mutex<()>,
    waiting: AtomicUsize,
}

impl Turn {
    pub(crate) fn lock(&self) -> MutexGuard<'_, ()> {
        self.waiting.fetch_add(1, Relaxed);
        let guard = self.lock.lock();
        self.waiting.fetch_sub(1, Relaxed);
        guard
    }

    pub(crate) fn is_awaited(&self) -> bool {
        self.waiting.load(Relaxed) > 0
    }
}
