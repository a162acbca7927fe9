//! Decides whether reads and records use the log, or a fallback that keeps records while the log accepts none.

use std::{sync::Arc, time::Duration};

use alphorn_log::{LogError, Outcome};
use alphorn_model::{Aggregate, Fact, Record, Refusal, Seq, TimestampMs, journal::JournalEntry};
use alphorn_store::{Reader, StoreError};
use tokio::sync::watch;

use crate::{
    Engine, Erased, FairQueue, Query, ReadError,
    budget::{Caller, Subject},
    reads::{READ_TIMEOUT, erase},
    writes::{CONFLICTS_MAX, Decision, refusal_for},
};

/// How long a record waits for the log.
const LOG_TIMEOUT: Duration = Duration::from_secs(2);

/// Keeps records that the log has not accepted in time, and appends them later. While it has any, it receives all further
/// records of its aggregates, so that none reaches the log before those on which it depends.
pub trait Fallback: Send + Sync + 'static {
    /// Returns true if it takes the records of [`Engine::decide`] for an aggregate.
    fn covers_decisions(&self, aggregate: &Aggregate) -> bool;

    /// Returns true if it takes the records of [`Engine::append_facts`] for an aggregate.
    fn covers_appends(&self, aggregate: &Aggregate) -> bool;

    /// Returns true if the log has all of its records.
    fn is_empty(&self) -> bool;

    /// Changes when reads can have another result.
    fn changes(&self) -> watch::Receiver<()>;

    /// The queue in which callers wait for [`Fallback::read`] and [`Fallback::keep`], which block the thread.
    fn queue(&self) -> &FairQueue;

    /// Reads the store as it would be with its records.
    ///
    /// # Errors
    /// The error of `read`, or of the store.
    fn read(&self, now: TimestampMs, time_max: Duration, read: Box<Query>) -> Result<Erased, ReadError>;

    /// Returns how far an aggregate has come in the snapshot of a decision. It needs that to merge the record with others.
    ///
    /// # Errors
    /// If the store fails.
    fn stage(&self, reader: &Reader<'_>, aggregate: &Aggregate) -> Result<usize, StoreError>;

    /// Stores a record durably.
    ///
    /// # Errors
    /// If it is full or cannot be written.
    fn keep(&self, record: Record, stage: usize) -> Result<(), ReadError>;

    /// Notes that the log has accepted a record, which the next read has to see.
    fn note_commit(&self);
}

impl Engine {
    /// Sets the fallback of this server. Only the first call counts.
    pub fn set_fallback(&self, fallback: Arc<dyn Fallback>) {
        self.0.fallback.get_or_init(|| fallback);
    }

    /// Returns an engine that uses the fallback, if this server has one.
    #[must_use]
    pub fn with_fallback(&self) -> Self {
        Self(Arc::clone(&self.0), self.0.fallback.get().cloned())
    }

    /// Returns an engine that reads and writes only the log.
    #[must_use]
    pub fn without_fallback(&self) -> Self {
        Self(Arc::clone(&self.0), None)
    }

    /// The fallback, if this engine uses it.
    #[must_use]
    pub const fn fallback(&self) -> Option<&Arc<dyn Fallback>> {
        self.1.as_ref()
    }

    pub(crate) async fn read_fallback(
        &self,
        fallback: &Arc<dyn Fallback>,
        subject: Subject,
        read: Box<Query>,
    ) -> Result<Erased, Refusal> {
        let (now, source) = (self.now_ms(), Arc::clone(fallback));
        let work = move || source.read(now, READ_TIMEOUT, read);
        fallback.queue().run_blocking(subject, work).await?.map_err(ReadError::into_refusal)
    }

    /// Like [`Engine::decide`]. Returns `None` if the decision has facts that only the log can take.
    pub(crate) async fn decide_with_fallback(
        &self,
        fallback: &Arc<dyn Fallback>,
        aggregate: &Aggregate,
        decide: Arc<Decision>,
    ) -> Result<Option<Erased>, Refusal> {
        let key = aggregate.key();
        // Decisions without the fallback can hold the usual lock for as long as they wait for the log.
        let _guard = self.0.locks.lock(&format!("fallback {key}")).await;
        for _ in 0..CONFLICTS_MAX {
            let (decide, staged, subject) = (Arc::clone(&decide), Arc::clone(fallback), aggregate.clone());
            let read = move |reader: &Reader<'_>| {
                let stage = staged.stage(reader, &subject)?;
                Ok((reader.aggregate_seq(&subject.key())?, stage, decide(reader)?))
            };
            let uses_log = fallback.is_empty();
            let (seq, stage, (facts, value)) = match uses_log {
                true => self.read_locked(&key, read).await?,
                false => {
                    self.read_fallback(fallback, Subject::User(key.clone()), erase(read)).await?.downcast()?
                }
            };
            if facts.is_empty() {
                return Ok(Some(value));
            }
            if !facts.iter().all(JournalEntry::can_contain) {
                return Ok(None);
            }
            let record = self.new_record(aggregate.clone(), Some(seq), facts);
            match if uses_log { self.try_log(fallback, &record).await? } else { Outcome::Unknown } {
                Outcome::Conflict => continue,
                Outcome::Committed(_) => {}
                _ => keep(fallback, record, stage).await?,
            }
            return Ok(Some(value));
        }
        Err(Refusal::writes_unavailable("too many concurrent writes"))
    }

    /// Like [`Engine::append_facts`].
    pub(crate) async fn append_with_fallback(
        &self,
        fallback: &Arc<dyn Fallback>,
        aggregate: Aggregate,
        facts: Vec<Fact>,
    ) -> Result<Seq, Refusal> {
        let record = self.new_record(aggregate, None, facts);
        match self.try_log(fallback, &record).await? {
            Outcome::Committed(seq) => Ok(seq),
            _ => keep(fallback, record, 0).await.map(|()| 0),
        }
    }

    /// Offers a record to the log, unless that is known to be useless. It fails if the fallback must not take it either.
    async fn try_log(&self, fallback: &Arc<dyn Fallback>, record: &Record) -> Result<Outcome, Refusal> {
        if let Some(feature) = self.unavailable_feature(record).await {
            return Err(refusal_for(&Outcome::NotCommitted(LogError::Unavailable(feature))));
        }
        if self.is_behind() || !fallback.is_empty() {
            return Ok(Outcome::NotCommitted(LogError::Behind));
        }
        self.0.write_budget.charge(Caller::current().as_deref(), &record.facts)?.keep();
        match tokio::time::timeout(LOG_TIMEOUT, self.append(record.clone())).await.unwrap_or(Outcome::Unknown)
        {
            refused @ Outcome::NotCommitted(LogError::TooLarge | LogError::Rejected) => {
                Err(refusal_for(&refused))
            }
            outcome @ Outcome::Committed(_) => {
                // Callers expect to read what they have written.
                fallback.note_commit();
                Ok(outcome)
            }
            outcome => Ok(outcome),
        }
    }
}

async fn keep(fallback: &Arc<dyn Fallback>, record: Record, stage: usize) -> Result<(), Refusal> {
    let target = Arc::clone(fallback);
    let work = move || target.keep(record, stage);
    fallback.queue().run_blocking(Caller::reader(), work).await?.map_err(ReadError::into_refusal)
}
