//! The writer thread: applies records to the store and reports the outcomes.

use std::{
    sync::{Arc, Weak, atomic::Ordering::Relaxed},
    thread::JoinHandle,
    time::Duration,
};

use alphorn_model::{Aggregate, ApplyOutcome, Fact, LogEntry, RecordSink, Seq, SinkError, fact::LogFact};
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot, watch};

use super::{SharedState, health::Health};

/// Maximum number of records in one transaction.
const BATCH_MAX: usize = 2_000;

/// How long to wait before writing to a full disk again.
const DISK_FULL_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// A task for the writer thread.
pub(super) enum Task {
    /// Apply the next record.
    Apply(LogEntry),
    /// Apply records of a bulk load. They need not be readable before [`Task::Flush`]. The permit limits the number of
    /// waiting batches, and is released when the records are applied.
    Bulk(Vec<LogEntry>, OwnedSemaphorePermit),
    /// Make all records of the bulk load readable, and report completion.
    Flush {
        /// Whether the end of the log was reached.
        is_log_end: bool,
        /// Receives the completion.
        done: oneshot::Sender<()>,
    },
    /// Return the last valid record of an aggregate.
    Head(Aggregate, oneshot::Sender<Seq>),
}

/// Starts the thread. It ends when all senders of tasks are dropped.
pub(super) fn start(
    sink: impl RecordSink,
    shared: Weak<SharedState>,
    tasks: mpsc::Receiver<Task>,
    applied: watch::Sender<Seq>,
) -> std::io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name("log".to_owned()).spawn(move || {
        Applier { sink, shared, applied, unconfirmed: Vec::new(), outcomes: Vec::new() }.run(tasks);
    })
}

/// Tasks that are processed together.
#[derive(Default)]
struct TaskBatch {
    records: Vec<LogEntry>,
    /// Whether more records follow immediately.
    more_follow: bool,
    permits: Vec<OwnedSemaphorePermit>,
    head_requests: Vec<(Aggregate, oneshot::Sender<Seq>)>,
    /// Senders for the completion of flushes.
    flush_waiters: Vec<oneshot::Sender<()>>,
    is_log_end: bool,
}

impl TaskBatch {
    fn add(&mut self, task: Task) {
        match task {
            Task::Apply(record) => {
                self.records.push(record);
                self.more_follow = false;
            }
            Task::Bulk(records, permit) => {
                self.records.extend(records);
                self.permits.push(permit);
                self.more_follow = true;
            }
            Task::Flush { is_log_end, done } => {
                self.more_follow = false;
                self.is_log_end = is_log_end;
                self.flush_waiters.push(done);
            }
            Task::Head(aggregate, responder) => self.head_requests.push((aggregate, responder)),
        }
    }
}

struct Applier<S> {
    sink: S,
    shared: Weak<SharedState>,
    applied: watch::Sender<Seq>,
    /// Records that the store has accepted, but may not have made durable yet, and their outcomes.
    unconfirmed: Vec<LogEntry>,
    outcomes: Vec<ApplyOutcome>,
}

impl<S: RecordSink> Applier<S> {
    fn run(mut self, mut tasks: mpsc::Receiver<Task>) {
        while let Some(first) = tasks.blocking_recv() {
            let mut next = Some(first);
            let mut batch = TaskBatch { more_follow: !self.unconfirmed.is_empty(), ..TaskBatch::default() };
            while let Some(task) = next.take() {
                batch.add(task);
                if batch.records.len() < BATCH_MAX {
                    next = tasks.try_recv().ok();
                }
            }
            let has_work =
                !batch.records.is_empty() || !self.unconfirmed.is_empty() || !batch.flush_waiters.is_empty();
            if has_work && !self.apply(batch.records, batch.more_follow) {
                return;
            }
            if batch.is_log_end && !self.finish_load() {
                return;
            }
            drop(batch.permits);
            for done in batch.flush_waiters {
                let _result = done.send(());
            }
            for (aggregate, responder) in batch.head_requests {
                if let Ok(head) = self.sink.head(&aggregate) {
                    let _result = responder.send(head);
                }
            }
        }
    }

    /// Tells the store that the end of the log was reached. Returns false if the store failed.
    fn finish_load(&mut self) -> bool {
        let Err(error) = self.sink.mark_caught_up() else { return true };
        if let Some(health) = self.health() {
            health.quarantine_store(&format!("the initial load of the store failed: {error}"));
        }
        false
    }

    /// Applies records. Returns false if this node cannot apply records any more.
    fn apply(&mut self, records: Vec<LogEntry>, more_follow: bool) -> bool {
        let mut from = self.unconfirmed.len();
        self.unconfirmed.extend(records);
        loop {
            let new = self.unconfirmed.get(from..).unwrap_or_default();
            let result = if more_follow { self.sink.apply_bulk(new) } else { self.sink.apply(new) };
            match result {
                Ok(outcomes) => {
                    self.outcomes.extend(outcomes);
                    let reached = self.sink.applied();
                    let is_durable = self.unconfirmed.last().is_none_or(|last| last.seq <= reached);
                    return !is_durable || self.report_outcomes(reached);
                }
                Err(SinkError::Full) => {
                    let Some(health) = self.health() else { return false };
                    health.set_disk_full(true);
                    std::thread::sleep(DISK_FULL_RETRY_INTERVAL);
                    // The store has discarded everything that was not durable.
                    from = 0;
                    self.outcomes.clear();
                }
                Err(SinkError::Broken(reason)) => {
                    if let Some(health) = self.health() {
                        health.quarantine_store(&format!("the store cannot apply a record: {reason}"));
                    }
                    return false;
                }
            }
        }
    }

    /// Reports the outcomes of records that are durable. Returns false if the log was dropped.
    fn report_outcomes(&mut self, reached: Seq) -> bool {
        let Some(shared) = self.shared.upgrade() else { return false };
        shared.health.set_disk_full(false);
        update_epoch(&shared, &self.unconfirmed);
        // The position is updated before the waiting appends are notified, because they then read from the store.
        self.applied.send_replace(reached);
        // Records that were applied before have no outcome.
        let mut outcomes = self.outcomes.iter().peekable();
        for LogEntry { seq, record, .. } in &self.unconfirmed {
            if let Some(outcome) = outcomes.next_if(|outcome| outcome.seq == *seq) {
                shared.pending_appends.resolve(&record.id, *outcome);
            }
        }
        shared.health.record_digests(&self.outcomes);
        self.free_records();
        self.outcomes.clear();
        // The memory of a bulk load is not needed for normal traffic.
        self.unconfirmed.shrink_to(BATCH_MAX);
        self.outcomes.shrink_to(BATCH_MAX);
        true
    }

    /// Frees records. This takes long after a bulk load, and then runs in another thread.
    fn free_records(&mut self) {
        let records = std::mem::take(&mut self.unconfirmed);
        if records.len() > BATCH_MAX {
            let thread = std::thread::Builder::new().name("free".to_owned()).spawn(move || drop(records));
            // If no thread could be started, the records were freed here.
            drop(thread);
        } else {
            self.unconfirmed = records;
            self.unconfirmed.clear();
        }
    }

    fn health(&self) -> Option<Health> {
        self.shared.upgrade().map(|shared: Arc<SharedState>| shared.health.clone())
    }
}

/// Updates the epoch if one of the records starts a new one.
fn update_epoch(shared: &SharedState, records: &[LogEntry]) {
    for fact in records.iter().flat_map(|record| &record.record.facts) {
        if let Fact::Log(LogFact::EpochBegan { epoch, .. }) = fact {
            shared.epoch.fetch_max(*epoch, Relaxed);
        }
    }
}
