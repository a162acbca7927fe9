//! Whether background work is under way in this process. A server that stops waits for it, and so do tests that move the clock.

use std::sync::atomic::{AtomicBool, AtomicIsize, Ordering::SeqCst};
use std::time::Duration;

/// How often a server that stops asks whether the last rounds have ended.
const STOP_POLL_INTERVAL: Duration = Duration::from_millis(5);

static WORKING: AtomicIsize = AtomicIsize::new(0);
static GATHERING: AtomicIsize = AtomicIsize::new(0);
static IS_STOPPING: AtomicBool = AtomicBool::new(false);

/// Counts until it is dropped.
#[must_use]
pub struct Guard(&'static AtomicIsize, isize);

impl Guard {
    fn new(counter: &'static AtomicIsize, amount: isize) -> Self {
        counter.fetch_add(amount, SeqCst);
        Self(counter, amount)
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.fetch_sub(self.1, SeqCst);
    }
}

/// Marks a round, or work that a round has handed to another task.
pub fn working() -> Guard {
    Guard::new(&WORKING, 1)
}

/// Marks a worker that has work, and pauses briefly so that more can gather.
pub(crate) fn gathering() -> Guard {
    Guard::new(&GATHERING, 1)
}

/// Waits in the middle of a round, which does not count as work meanwhile. Only for a round that cannot end and continue later.
pub async fn rest<T>(wait: impl Future<Output = T>) -> T {
    let _resting = Guard::new(&WORKING, -1);
    wait.await
}

/// Returns true while any round is under way.
#[must_use]
pub fn is_working() -> bool {
    WORKING.load(SeqCst) > 0
}

/// Returns true while any worker pauses before a round that is due.
#[must_use]
pub fn is_gathering() -> bool {
    GATHERING.load(SeqCst) > 0
}

pub(crate) fn is_stopping() -> bool {
    IS_STOPPING.load(SeqCst)
}

/// Begins no further round, and waits for those under way, but at most for `patience`. Every round can be cut off safely; one
/// that ends repeats nothing after the next start.
pub async fn stop(patience: Duration) {
    IS_STOPPING.store(true, SeqCst);

    let deadline = tokio::time::Instant::now() + patience;
    while is_working() && tokio::time::Instant::now() < deadline {
        tokio::time::sleep(STOP_POLL_INTERVAL).await;
    }
}
