//! A replicated log in memory that injects faults: lost races, refusals, ambiguous responses, delays, crashes of the
//! node, gaps in delivery. The same seed causes the same faults for the same calls.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_model::{LogEntry, Record, RecordId, RecordSink, Seq};
use futures_util::{FutureExt as _, future::BoxFuture};
use parking_lot::Mutex;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

use crate::{Log, LogError, Outcome, embedded::to_log_error};

/// The probabilities of faults, from 0 (never) to 1 (always).
#[derive(Debug, Clone, Copy, Default)]
pub struct Faults {
    /// Another record of the same aggregate is appended first.
    pub conflict: f64,
    /// The record is refused.
    pub refused: f64,
    /// The record is stored, but the response is lost.
    pub ambiguous_stored: f64,
    /// Neither the record is stored, nor is there a response.
    pub ambiguous_lost: f64,
    /// The response is delayed.
    pub delay: f64,
    /// A delivery to the store has a gap, which is filled before anything is applied.
    pub gap: f64,
}

struct Inner {
    generator: StdRng,
    faults: Faults,
    records: Vec<Record>,
    heads: HashMap<String, Seq>,
    known: HashMap<RecordId, Seq>,
    sink: Option<Box<dyn RecordSink>>,
}

/// A simulated log.
#[derive(Clone)]
pub struct SimulatedLog(Arc<Mutex<Inner>>);

impl SimulatedLog {
    /// Creates a log that delivers its records to `sink`.
    #[must_use]
    pub fn new(seed: u64, faults: Faults, sink: Box<dyn RecordSink>) -> Self {
        Self(Arc::new(Mutex::new(Inner {
            generator: StdRng::seed_from_u64(seed),
            faults,
            records: Vec::new(),
            heads: HashMap::new(),
            known: HashMap::new(),
            sink: Some(sink),
        })))
    }

    /// Simulates a crash of the node: its store receives no records until [`SimulatedLog::restart`].
    pub fn crash(&self) {
        self.0.lock().sink = None;
    }

    /// Restarts the node with a store that may be behind. The store receives all missing records.
    ///
    /// # Errors
    /// When the store cannot apply them.
    pub fn restart(&self, sink: Box<dyn RecordSink>) -> Result<(), LogError> {
        let mut inner = self.0.lock();
        inner.sink = Some(sink);
        inner.deliver()
    }

    /// All valid records, in order.
    #[must_use]
    pub fn records(&self) -> Vec<(Seq, Record)> {
        self.0.lock().records.iter().enumerate().map(|(at, record)| (at as Seq + 1, record.clone())).collect()
    }
}

impl Inner {
    fn store(&mut self, record: Record) -> Outcome {
        if let Some(seq) = self.known.get(&record.id) {
            return Outcome::Committed(*seq);
        }
        let key = record.aggregate.key();
        let head = self.heads.get(&key).copied().unwrap_or(0);
        if record.prev.is_some_and(|expected| expected != head) {
            return Outcome::Conflict;
        }
        let seq = self.records.len() as Seq + 1;
        self.heads.insert(key, seq);
        self.known.insert(record.id.clone(), seq);
        self.records.push(record);
        Outcome::Committed(seq)
    }

    /// Delivers the missing records to the store, in order.
    fn deliver(&mut self) -> Result<(), LogError> {
        let Some(sink) = &mut self.sink else { return Err(LogError::Stopping) };
        let from = usize::try_from(sink.applied()).unwrap_or(usize::MAX);
        let mut missing: Vec<_> = self
            .records
            .iter()
            .enumerate()
            .skip(from)
            .map(|(at, record)| to_log_entry(at as Seq + 1, record))
            .collect();
        if missing.len() > 1 && self.generator.random_bool(self.faults.gap) {
            // The first part arrives, the gap is detected, and the rest is fetched.
            let rest = missing.split_off(missing.len() / 2);
            sink.apply(&missing).map_err(to_log_error)?;
            missing = rest;
        }
        sink.apply(&missing).map_err(to_log_error)?;
        sink.mark_caught_up().map_err(to_log_error)
    }

    fn append(&mut self, record: Record) -> (Outcome, Duration) {
        let faults = self.faults;
        let delay =
            if self.generator.random_bool(faults.delay) { self.generator.random_range(1..5) } else { 0 };
        let delay = Duration::from_millis(delay);
        if self.sink.is_none() || self.generator.random_bool(faults.refused) {
            return (Outcome::NotCommitted(LogError::Overloaded), delay);
        }
        if self.generator.random_bool(faults.ambiguous_lost) {
            return (Outcome::Unknown, delay);
        }
        if record.prev.is_some() && self.generator.random_bool(faults.conflict) {
            let competing_record = Record {
                id: RecordId(format!("rival-{}", self.records.len())),
                facts: Vec::new(),
                prev: None,
                ..record
            };
            self.store(competing_record);
            return (self.deliver().map_or_else(Outcome::NotCommitted, |()| Outcome::Conflict), delay);
        }
        let outcome = self.store(record);
        if let Err(error) = self.deliver() {
            tracing::debug!(%error, "the simulated store could not apply records");
            return (Outcome::Unknown, delay);
        }
        if self.generator.random_bool(faults.ambiguous_stored) {
            return (Outcome::Unknown, delay);
        }
        (outcome, delay)
    }
}

fn to_log_entry(seq: Seq, record: &Record) -> LogEntry {
    // If serialisation fails, the store reports an invalid record.
    let body = serde_json::to_vec(record).unwrap_or_default().into();
    LogEntry { seq, record: Arc::new(record.clone()), body }
}

impl Log for SimulatedLog {
    fn append(&self, record: Arc<Record>) -> BoxFuture<'static, Outcome> {
        let inner = Arc::clone(&self.0);
        async move {
            let (outcome, delay) = inner.lock().append(Arc::unwrap_or_clone(record));
            if !delay.is_zero() {
                tokio::time::sleep(delay).await;
            }
            outcome
        }
        .boxed()
    }
}
