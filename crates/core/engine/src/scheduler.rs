//! Decides which request starts next, so that a busy node delays the unimportant ones
//! (`docs/decisions/0136-overload-has-an-order.md`).
//!
//! # Why requests wait here
//!
//! The runtime, the readers and the log each work in their own order, and know nothing of importance. Their queues stay short
//! if work enters no faster than it is done. A *dispatcher* therefore starts one request, and yields until its thread has
//! nothing else to do. It also holds requests back while readers or log have a backlog, and while an alert is going out.
//! On an idle node, that costs a few microseconds.
//!
//! A request that has started owns nothing here, so one that waits for a slow client or another server delays nobody.

mod queues;

use std::{sync::Arc, time::Duration};

use alphorn_model::{ErrorCode, Refusal};
use parking_lot::Mutex;
use tokio::{sync::oneshot, time::Instant};

use self::queues::{Backlog, Queues};
use crate::{FairQueue, Notifier, Priority, budget::Caller};

pub use self::queues::Load;

/// How often a dispatcher checks whether the requests that are held back can start.
const HOLD_INTERVAL: Duration = Duration::from_millis(1);

/// A log that has committed nothing for this long is not busy but away. Holding reads back would not help it.
const LOG_STALLED_AFTER: Duration = Duration::from_millis(500);

/// A new request that has waited this long is refused. Its queue can almost stop after it has entered, as it does during a large
/// alert, and clients and proxies take a minute of silence for a lost server.
const ADMISSION_TIMEOUT: Duration = Duration::from_secs(30);

/// When clients should repeat a refused request.
const RETRY_AFTER_MS: u64 = 5_000;

/// The same for the lowest priority. Every member of a crowd has such a request, and refusing it takes time too.
const BACKGROUND_RETRY_AFTER_MS: u64 = 20_000;

/// The scheduler of a node. Cheap to clone.
#[derive(Clone)]
pub struct Scheduler(Arc<Inner>);

struct Inner {
    cores: usize,
    readers: [FairQueue; 2],
    notifier: Arc<Notifier>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    queues: Queues,
    dispatchers: usize,
    /// The number of records that wait for the log.
    writes: usize,
    committed_at: Option<Instant>,
}

/// What a dispatcher does next.
enum Step {
    Start(oneshot::Sender<()>),
    Hold,
    End,
}

/// Counts a record as waiting for the log until it is dropped.
pub(crate) struct PendingWrite<'a>(&'a Scheduler);

impl PendingWrite<'_> {
    pub(crate) fn committed(self) {
        self.0.0.state.lock().committed_at = Some(Instant::now());
    }
}

impl Drop for PendingWrite<'_> {
    fn drop(&mut self) {
        self.0.0.state.lock().writes -= 1;
    }
}

impl Scheduler {
    pub(crate) fn new(readers: [FairQueue; 2], notifier: Arc<Notifier>) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self(Arc::new(Inner { cores, readers, notifier, state: Mutex::default() }))
    }

    /// Waits until a new request can start.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if it would have to wait too long, and those of [`Scheduler::wait`].
    pub async fn admit(&self, priority: Priority) -> Result<(), Refusal> {
        self.admit_within(priority, ADMISSION_TIMEOUT).await
    }

    async fn admit_within(&self, priority: Priority, time_max: Duration) -> Result<(), Refusal> {
        let overloaded = || Err(retry_later(priority, "the server is overloaded: try again in a moment"));
        if self.0.state.lock().queues.shed(priority, &Caller::reader(), Instant::now()) {
            return overloaded();
        }
        if priority == Priority::Alert {
            return self.wait(priority).await;
        }

        tokio::time::timeout(time_max, self.wait(priority)).await.unwrap_or_else(|_| {
            self.0.state.lock().queues.count_refusal(priority);
            overloaded()
        })
    }

    /// Waits until a request can continue, however long that takes.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many requests of the same account are waiting.
    pub async fn wait(&self, priority: Priority) -> Result<(), Refusal> {
        let started =
            self.enter(priority).ok_or_else(|| retry_later(priority, "too many requests at once"))?;
        started.await.map_err(|error| Refusal::caused_by(&error))
    }

    /// Returns how the requests of a priority fare.
    #[must_use]
    pub fn load(&self, priority: Priority) -> Load {
        self.0.state.lock().queues.load(priority, Instant::now())
    }

    pub(crate) fn begin_write(&self) -> PendingWrite<'_> {
        self.0.state.lock().writes += 1;
        PendingWrite(self)
    }

    /// Each dispatcher keeps one core busy. Half of them remain for calls, messages and alerts.
    fn dispatchers_max(&self, priority: Priority) -> usize {
        if priority >= Priority::Conversation { self.0.cores } else { self.0.cores.div_ceil(2) }
    }

    fn enter(&self, priority: Priority) -> Option<oneshot::Receiver<()>> {
        let subject = Caller::reader();
        let mut state = self.0.state.lock();
        let started = state.queues.push(priority, subject, Instant::now())?;

        if state.dispatchers < self.dispatchers_max(priority) {
            state.dispatchers += 1;
            drop(state);
            tokio::spawn(self.clone().dispatch());
        }
        Some(started)
    }

    async fn dispatch(self) {
        loop {
            match self.next_step() {
                Step::Start(request) => {
                    let _cancelled = request.send(());
                    tokio::task::yield_now().await;
                }
                Step::Hold => tokio::time::sleep(HOLD_INTERVAL).await,
                Step::End => return,
            }
        }
    }

    fn next_step(&self) -> Step {
        let now = Instant::now();
        let reads = self.0.readers.iter().map(FairQueue::waiting_subjects).sum();
        let is_alerting = self.0.notifier.is_alerting(now);

        let mut state = self.0.state.lock();
        let needed = state.queues.highest_waiting().map_or(0, |priority| self.dispatchers_max(priority));
        if state.dispatchers > needed {
            state.dispatchers -= 1;
            return Step::End;
        }

        let is_log_working = state.committed_at.is_some_and(|at| now < at + LOG_STALLED_AFTER);
        let writes = if is_log_working { state.writes } else { 0 };
        state.queues.pop(Backlog { reads, writes, is_alerting }, now).map_or(Step::Hold, Step::Start)
    }
}

fn retry_later(priority: Priority, message: &str) -> Refusal {
    let pause_ms = if priority == Priority::Background { BACKGROUND_RETRY_AFTER_MS } else { RETRY_AFTER_MS };
    Refusal::new(ErrorCode::LimitExceeded, message).with("retry_after_ms", pause_ms)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_queue_that_stops_refuses_its_requests_except_for_alerts() {
        let scheduler = Scheduler::new(Default::default(), Arc::default());
        // No further dispatcher starts, so nothing leaves the queues.
        scheduler.0.state.lock().dispatchers = usize::MAX;
        let mut alert = Box::pin(scheduler.admit_within(Priority::Alert, Duration::ZERO));
        assert!((&mut alert).now_or_never().is_none());

        let refusal = scheduler.admit_within(Priority::Background, HOLD_INTERVAL).await.unwrap_err();

        assert_eq!(refusal.code, ErrorCode::LimitExceeded);
        assert_eq!(scheduler.load(Priority::Background).refused, 1);
        assert!(alert.now_or_never().is_none());
    }
}
