//! Appending facts to the log: decisions on a snapshot, which are repeated after a write conflict, and retries while the
//! outcome is unknown.

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use alphorn_log::{LogError, Outcome};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Record, RecordId, Refusal, Seq, journal::JournalEntry, record::RECORD_VERSION,
};
use alphorn_store::Reader;
use futures_util::future::BoxFuture;

use crate::{Engine, ReadError, budget::Caller, erased::Erased};

/// Attempts of a decision that conflicts with other writers.
pub(crate) const CONFLICTS_MAX: usize = 50;

/// How long a record with an unknown outcome is appended again: longer than a replicated log needs to elect a leader, and
/// shorter than clients wait.
const UNKNOWN_OUTCOME_TIMEOUT: Duration = Duration::from_secs(15);

/// A decision on a snapshot: the facts to append, and the result for the caller.
pub(crate) type Decision = dyn Fn(&Reader<'_>) -> Result<(Vec<Fact>, Erased), ReadError> + Send + Sync;

impl Engine {
    /// Decides on a snapshot of the store how one aggregate changes, and appends the facts. The decision is repeated
    /// after a conflict with another writer. Without facts nothing is written.
    ///
    /// # Errors
    /// The decision's refusal, or `IO.ALPHORN.WRITES_UNAVAILABLE`.
    pub async fn decide<T: Send + 'static>(
        &self,
        aggregate: Aggregate,
        decide: impl Fn(&Reader<'_>) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        self.decide_boxed(aggregate, erase(decide), false).await?.downcast()
    }

    /// Like [`Engine::decide`], for a decision that usually takes less time than passing it to another thread. It is tried on
    /// this thread first, as in [`Engine::read_short`].
    ///
    /// # Errors
    /// Those of [`Engine::decide`].
    pub async fn decide_short<T: Send + 'static>(
        &self,
        aggregate: Aggregate,
        decide: impl Fn(&Reader<'_>) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        self.decide_boxed(aggregate, erase(decide), true).await?.downcast()
    }

    fn decide_boxed(
        &self,
        aggregate: Aggregate,
        decide: Arc<Decision>,
        is_short: bool,
    ) -> BoxFuture<'_, Result<Erased, Refusal>> {
        Box::pin(self.decide_erased(aggregate, decide, is_short))
    }

    async fn decide_erased(
        &self,
        aggregate: Aggregate,
        decide: Arc<Decision>,
        is_short: bool,
    ) -> Result<Erased, Refusal> {
        if let Some(fallback) = self.fallback().filter(|fallback| fallback.covers_decisions(&aggregate))
            && let Some(value) =
                Box::pin(self.decide_with_fallback(fallback, &aggregate, Arc::clone(&decide))).await?
        {
            return Ok(value);
        }
        let key = aggregate.key();
        let _guard = self.0.locks.lock(&key).await;
        for _ in 0..CONFLICTS_MAX {
            let (decide, locked) = (Arc::clone(&decide), key.clone());
            let (budget, owner) = (self.0.write_budget.clone(), aggregate.clone());
            let read = move |reader: &Reader<'_>| {
                let (facts, value) = decide(reader)?;
                if let Aggregate::User(user) = &owner {
                    crate::archive_account::check_account_facts(reader, user, &facts)?;
                    budget.check_account_data(reader, user, &facts)?;
                }
                Ok((reader.aggregate_seq(&locked)?, (facts, value)))
            };

            let inline = if is_short { self.read_inline(&read) } else { None };
            let (seq, (facts, value)) = match inline {
                Some(decided) => decided?,
                None => self.read_locked(&key, read).await?,
            };
            if self.append_decided(&aggregate, seq, facts).await? {
                return Ok(value);
            }
        }
        tracing::warn!(aggregate = key, "giving up after too many write conflicts");
        Err(Refusal::writes_unavailable("too many concurrent writes"))
    }

    /// Appends the facts of a decision, if it has any. Returns false if the aggregate has changed after the record `seq`.
    async fn append_decided(
        &self,
        aggregate: &Aggregate,
        seq: Seq,
        facts: Vec<Fact>,
    ) -> Result<bool, Refusal> {
        if facts.is_empty() {
            return Ok(true);
        }
        match self.append_charged(aggregate.clone(), Some(seq), facts).await? {
            Outcome::Committed(_) => Ok(true),
            Outcome::Conflict => Ok(false),
            other => Err(refusal_for(&other)),
        }
    }

    /// Appends facts that need no precondition. Returns the sequence number of the record, or 0 if it is in the
    /// fallback.
    ///
    /// # Errors
    /// `IO.ALPHORN.WRITES_UNAVAILABLE`.
    pub async fn append_facts(&self, aggregate: Aggregate, facts: Vec<Fact>) -> Result<Seq, Refusal> {
        self.append_boxed(aggregate, facts).await
    }

    fn append_boxed(&self, aggregate: Aggregate, facts: Vec<Fact>) -> BoxFuture<'_, Result<Seq, Refusal>> {
        if let Some(fallback) = self.fallback().filter(|fallback| fallback.covers_appends(&aggregate))
            && facts.iter().all(JournalEntry::can_contain)
        {
            return Box::pin(self.append_with_fallback(fallback, aggregate, facts));
        }
        Box::pin(async move {
            match self.append_charged(aggregate, None, facts).await? {
                Outcome::Committed(seq) => Ok(seq),
                other => Err(refusal_for(&other)),
            }
        })
    }

    /// Checks that this node can write to its own storage, without changing data.
    ///
    /// # Errors
    /// Why nothing can be written.
    pub async fn check_writes(&self) -> Result<(), LogError> {
        self.0.log.check().await
    }

    /// Appends facts and charges the caller of the running request for them.
    pub(crate) async fn append_charged(
        &self,
        aggregate: Aggregate,
        prev: Option<Seq>,
        facts: Vec<Fact>,
    ) -> Result<Outcome, Refusal> {
        let charge = self.0.write_budget.charge(Caller::current().as_deref(), &facts)?;
        let outcome = self.append(self.new_record(aggregate, prev, facts)).await;
        if matches!(outcome, Outcome::Committed(_) | Outcome::Unknown) {
            charge.keep();
        }
        Ok(outcome)
    }

    pub(crate) fn new_record(&self, aggregate: Aggregate, prev: Option<Seq>, facts: Vec<Fact>) -> Record {
        let count = self.0.record_count.fetch_add(1, Ordering::Relaxed);
        Record {
            v: RECORD_VERSION,
            id: RecordId(format!("{}{count:x}", self.0.record_prefix)),
            aggregate,
            prev,
            node: self.0.node,
            time: self.now_ms(),
            facts,
        }
    }

    /// Appends a record, and repeats that until the outcome is known.
    pub(crate) async fn append(&self, record: Record) -> Outcome {
        if let Some(feature) = self.unavailable_feature(&record).await {
            return Outcome::NotCommitted(LogError::Unavailable(feature));
        }
        let record = Arc::new(record);
        let start = tokio::time::Instant::now();
        let write = self.0.scheduler.begin_write();
        let mut attempt = 0_u32;
        while attempt == 0 || start.elapsed() < UNKNOWN_OUTCOME_TIMEOUT {
            match self.0.log.append(Arc::clone(&record)).await {
                Outcome::Unknown => {
                    let pause_ms = 5_u64 << attempt.min(6);
                    attempt += 1;
                    tokio::time::sleep(Duration::from_millis(pause_ms)).await;
                }
                Outcome::Committed(seq) => {
                    write.committed();
                    return Outcome::Committed(seq);
                }
                known => return known,
            }
        }
        Outcome::Unknown
    }
}

fn erase<T: Send + 'static>(
    decide: impl Fn(&Reader<'_>) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
) -> Arc<Decision> {
    Arc::new(move |reader| decide(reader).map(|(facts, value)| (facts, Erased::new(value))))
}

/// The refusal for a record that was not, or may not have been, committed.
pub(crate) fn refusal_for(outcome: &Outcome) -> Refusal {
    match outcome {
        Outcome::NotCommitted(LogError::TooLarge) => Refusal::new(ErrorCode::TooLarge, "request too large"),
        Outcome::NotCommitted(LogError::Rejected) => Refusal::internal(),
        Outcome::NotCommitted(LogError::Unavailable(feature)) => {
            Refusal::new(ErrorCode::UpgradeNotFinalised, feature.to_string())
        }
        Outcome::NotCommitted(reason) => Refusal::writes_unavailable(&reason.to_string()),
        _ => Refusal::writes_unavailable(
            "timed out: it is unknown whether this was stored; retry with the same transaction id",
        ),
    }
}
