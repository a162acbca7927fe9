//! The log of a single server: one thread commits all waiting records in one durable transaction of the store's
//! database. The store's `log` table is the log.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use alphorn_model::{AppendOutcome, Record, RecordSink, SinkError};
use futures_util::{FutureExt as _, future::BoxFuture};
use tokio::sync::{mpsc, oneshot};

use crate::{
    Log, LogError, Outcome,
    linger::{CROWD_TIMEOUT, LINGER_TIMEOUT, can_linger},
};

/// Maximum number of records that wait for the writer.
const QUEUE_MAX: usize = 4_096;

/// Maximum number of records in one transaction. It limits how long the first record waits for the last.
const BATCH_MAX: usize = 512;

/// How long a record waits for those of other active writers, and how often the queue is checked meanwhile.
const GATHER_TIMEOUT: Duration = Duration::from_millis(4);
const GATHER_INTERVAL: Duration = Duration::from_micros(400);

/// Writers are no longer active after this time without a record.
const BUSY_TIMEOUT: Duration = Duration::from_millis(20);

/// Most records that are collected while nobody waits for them.
const LINGER_RECORDS_MAX: usize = 64;

struct Append {
    record: Arc<Record>,
    responder: oneshot::Sender<Outcome>,
}

enum Task {
    Append(Append),
    /// Check that the sink is writable.
    Check(oneshot::Sender<Result<(), LogError>>),
}

/// A log in the store's database.
pub struct EmbeddedLog {
    queue: mpsc::Sender<Task>,
    writer: std::thread::Thread,
}

impl EmbeddedLog {
    /// Starts the writer thread. It ends when the log is dropped, after it has written all waiting records. Join the
    /// returned handle to wait for that.
    ///
    /// # Errors
    /// When the thread cannot be started.
    pub fn start(sink: impl RecordSink) -> std::io::Result<(Self, std::thread::JoinHandle<()>)> {
        let (queue, tasks) = mpsc::channel(QUEUE_MAX);
        let thread = std::thread::Builder::new().name("log".to_owned()).spawn(move || run(sink, tasks))?;
        Ok((Self { queue, writer: thread.thread().clone() }, thread))
    }
}

impl Log for EmbeddedLog {
    fn append(&self, record: Arc<Record>) -> BoxFuture<'static, Outcome> {
        let (responder, outcome) = oneshot::channel();
        let queue = self.queue.clone();
        let to_wake = (!can_linger(&record)).then(|| self.writer.clone());
        async move {
            if queue.send(Task::Append(Append { record, responder })).await.is_err() {
                return Outcome::NotCommitted(LogError::Stopping);
            }
            if let Some(writer) = to_wake {
                writer.unpark();
            }
            // The thread responds to every task. If it dies, the outcome is unknown.
            outcome.await.unwrap_or(Outcome::Unknown)
        }
        .boxed()
    }

    fn check(&self) -> BoxFuture<'static, Result<(), LogError>> {
        let (responder, outcome) = oneshot::channel();
        let queue = self.queue.clone();
        async move {
            queue.send(Task::Check(responder)).await.map_err(|_| LogError::Stopping)?;
            outcome.await.map_err(|_| LogError::Stopping)?
        }
        .boxed()
    }
}

/// Waits a moment until the queue has `expected` tasks. Each commit writes the same pages again, and empties the page caches
/// of all readers, so a busy server needs much less time with few large ones.
fn gather(tasks: &mpsc::Receiver<Task>, expected: usize) {
    let deadline = Instant::now() + GATHER_TIMEOUT;
    while tasks.len() < expected && Instant::now() < deadline {
        std::thread::sleep(GATHER_INTERVAL);
    }
}

/// The tasks of one commit.
#[derive(Default)]
struct Round {
    batch: Vec<Append>,
    checks: Vec<oneshot::Sender<Result<(), LogError>>>,
}

impl Round {
    fn add(&mut self, task: Task) {
        match task {
            Task::Append(append) => self.batch.push(append),
            Task::Check(responder) => self.checks.push(responder),
        }
    }

    fn add_waiting(&mut self, tasks: &mut mpsc::Receiver<Task>) {
        while self.batch.len() < BATCH_MAX
            && let Ok(task) = tasks.try_recv()
        {
            self.add(task);
        }
    }

    /// The number of records that somebody waits for.
    fn awaited(&self) -> usize {
        self.batch.iter().filter(|append| !can_linger(&append.record)).count()
    }

    /// Collects records until one arrives that somebody waits for, which wakes this thread.
    fn linger(&mut self, tasks: &mut mpsc::Receiver<Task>) {
        let deadline = Instant::now() + LINGER_TIMEOUT;
        while self.batch.len() < LINGER_RECORDS_MAX
            && self.awaited() == 0
            && let Some(time_left) = deadline.checked_duration_since(Instant::now())
        {
            std::thread::park_timeout(time_left);
            self.add_waiting(tasks);
        }
    }
}

fn run(mut sink: impl RecordSink, mut tasks: mpsc::Receiver<Task>) {
    // The number of records that were in progress at the same time, and when that was. A single writer never waits.
    let (mut concurrent, mut concurrent_at) = (0_usize, Instant::now());
    let mut crowded_until = Instant::now();
    while let Some(first) = tasks.blocking_recv() {
        let mut round = Round::default();
        round.add(first);
        round.add_waiting(&mut tasks);

        if Instant::now() < crowded_until {
            round.linger(&mut tasks);
        }
        if concurrent_at.elapsed() < BUSY_TIMEOUT {
            gather(&tasks, concurrent.min(BATCH_MAX).saturating_sub(round.batch.len()));
            round.add_waiting(&mut tasks);
        }

        let awaited = round.awaited();
        let Round { batch, checks } = round;
        if !batch.is_empty() {
            let responses = commit(&mut sink, batch);
            // Counted before the responses, so that the next record of the same writer is not included.
            (concurrent, concurrent_at) = (awaited + tasks.len(), Instant::now());
            if responses.len() + tasks.len() > 1 {
                crowded_until = concurrent_at + CROWD_TIMEOUT;
            }
            for (responder, outcome) in responses {
                // The caller may have stopped waiting.
                let _result = responder.send(outcome);
            }
        }
        if !checks.is_empty() {
            let outcome = sink.check().map_err(to_log_error);
            for responder in checks {
                let _result = responder.send(outcome.clone());
            }
        }
    }
}

fn commit(sink: &mut impl RecordSink, batch: Vec<Append>) -> Vec<(oneshot::Sender<Outcome>, Outcome)> {
    let (records, responders): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|append| (append.record, append.responder)).unzip();
    let outcomes: Vec<Outcome> = match sink.append_batch(records) {
        Ok(outcomes) => outcomes.into_iter().map(to_outcome).collect(),
        Err(error) => vec![Outcome::NotCommitted(to_log_error(error)); responders.len()],
    };
    responders.into_iter().zip(outcomes).collect()
}

const fn to_outcome(outcome: AppendOutcome) -> Outcome {
    match outcome {
        AppendOutcome::Committed(seq) => Outcome::Committed(seq),
        AppendOutcome::Conflict => Outcome::Conflict,
        AppendOutcome::Rejected => Outcome::NotCommitted(LogError::Rejected),
    }
}

pub(crate) fn to_log_error(error: SinkError) -> LogError {
    match error {
        SinkError::Full => LogError::DiskFull,
        SinkError::Broken(reason) => LogError::Broken(reason),
    }
}
