//! Decides whether reads and records about alerts use the log or the emergency journal.

use std::{
    io,
    path::PathBuf,
    sync::{Arc, atomic::Ordering::SeqCst},
    time::Duration,
};

use alphorn_log::{LogError, Outcome};
use alphorn_model::{Aggregate, Fact, Record, Refusal, Seq, fact::EntryHeader, journal::JournalEntry};
use alphorn_store::Reader;

use super::{Journal, OUTDATED, Seal};
use crate::{
    Engine, ReadError,
    budget::{Caller, Subject},
    erased::Erased,
    writes::{CONFLICTS_MAX, Decision, refusal_for},
};

/// How long a record waits for the log.
const LOG_TIMEOUT: Duration = Duration::from_secs(2);

impl Engine {
    /// Opens the emergency journal. [`Engine::transfer_journal`] has to run from then on.
    ///
    /// # Errors
    /// If the file exists and cannot be read.
    pub fn open_journal(&self, path: PathBuf, seal: Box<dyn Seal>) -> io::Result<Arc<Journal>> {
        let journal = Journal::open(path, seal, self.store().clone(), self.notifier())?;
        Ok(Arc::clone(self.0.journal.get_or_init(|| Arc::new(journal))))
    }

    /// Returns an engine that uses the emergency journal for alerts, if this server has one.
    #[must_use]
    pub fn with_journal(&self) -> Self {
        Self(Arc::clone(&self.0), self.0.journal.get().cloned())
    }

    /// Returns an engine that reads and writes only the log.
    #[must_use]
    pub fn without_journal(&self) -> Self {
        Self(Arc::clone(&self.0), None)
    }

    /// The emergency journal, if this engine uses it.
    #[must_use]
    pub const fn journal(&self) -> Option<&Arc<Journal>> {
        self.1.as_ref()
    }

    pub(crate) async fn read_overlay<T: Send + 'static>(
        &self,
        journal: &Arc<Journal>,
        subject: Subject,
        read: impl FnOnce(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let now = self.now_ms();
        journal.run(subject, move |journal| journal.read(now, read)).await
    }

    /// Like [`Engine::decide`]. Returns `None` if the decision has facts that only the log can take.
    pub(crate) async fn decide_alert(
        &self,
        journal: &Arc<Journal>,
        id: &str,
        decide: Arc<Decision>,
    ) -> Result<Option<Erased>, Refusal> {
        let aggregate = Aggregate::Alert(id.to_owned());
        let key = aggregate.key();
        // Decisions without the journal can hold the usual lock for as long as they wait for the log.
        let _guard = self.0.locks.lock(&format!("journal {key}")).await;
        for _ in 0..CONFLICTS_MAX {
            let (decide, id, locked) = (Arc::clone(&decide), id.to_owned(), key.clone());
            let read = move |reader: &Reader<'_>| {
                let steps_taken = reader.alert(&id)?.map_or(0, |alert| alert.steps_at.len());
                Ok((reader.aggregate_seq(&locked)?, steps_taken, decide(reader)?))
            };
            let uses_log = journal.is_empty();
            let (seq, steps_taken, (facts, value)) = match uses_log {
                true => self.read_locked(&key, read).await?,
                false => self.read_overlay(journal, Subject::User(key.clone()), read).await?,
            };
            if facts.is_empty() {
                return Ok(Some(value));
            }
            if !facts.iter().all(JournalEntry::can_contain) {
                return Ok(None);
            }
            let record = self.new_record(aggregate.clone(), Some(seq), facts);
            match if uses_log { self.try_log(journal, &record).await? } else { Outcome::Unknown } {
                Outcome::Conflict => continue,
                Outcome::Committed(_) => {}
                _ => add_record(journal, record, steps_taken).await?,
            }
            return Ok(Some(value));
        }
        Err(Refusal::writes_unavailable("too many concurrent writes"))
    }

    /// Like [`Engine::append_facts`].
    pub(crate) async fn append_progress(
        &self,
        journal: &Arc<Journal>,
        facts: Vec<Fact>,
    ) -> Result<Seq, Refusal> {
        let record = self.new_record(Aggregate::AlertProgress, None, facts);
        match self.try_log(journal, &record).await? {
            Outcome::Committed(seq) => Ok(seq),
            _ => add_record(journal, record, 0).await.map(|()| 0),
        }
    }

    /// Offers a record to the log, unless that is known to be useless. It fails if the journal must not take it either.
    async fn try_log(&self, journal: &Journal, record: &Record) -> Result<Outcome, Refusal> {
        if let Some(feature) = self.unavailable_feature(record).await {
            return Err(refusal_for(&Outcome::NotCommitted(LogError::Unavailable(feature))));
        }
        if self.is_behind() || !journal.is_empty() {
            return Ok(Outcome::NotCommitted(LogError::Behind));
        }
        self.0.write_budget.charge(Caller::current().as_deref(), &record.facts)?.keep();
        match tokio::time::timeout(LOG_TIMEOUT, self.append(record.clone())).await.unwrap_or(Outcome::Unknown)
        {
            refused @ Outcome::NotCommitted(LogError::TooLarge | LogError::Rejected) => {
                Err(refusal_for(&refused))
            }
            outcome @ Outcome::Committed(_) => {
                // An overlay may have been built in the meantime, and callers expect to read what they have written.
                journal.freshness.store(OUTDATED, SeqCst);
                Ok(outcome)
            }
            outcome => Ok(outcome),
        }
    }
}

async fn add_record(journal: &Arc<Journal>, record: Record, steps_taken: usize) -> Result<(), Refusal> {
    let Record { id, aggregate, node, time, facts, .. } = record;
    let alert = if let Aggregate::Alert(alert) = aggregate { Some(alert) } else { None };
    let entry = JournalEntry { header: EntryHeader { id: id.0, node, time, alert, steps_taken }, facts };
    journal.run(Caller::reader(), |journal| journal.add_own(entry)).await
}
