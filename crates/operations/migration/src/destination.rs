//! The server that an import writes to. Each imported thing gets a mark in the same record, by which a later import
//! recognises it.

mod accounts;
mod files;
mod groups;
mod rooms;

use alphorn_engine::{Engine, token_hash};
use alphorn_media::storage::Storage;
use alphorn_model::{
    Aggregate, Fact, Seq, TimestampMs,
    fact::{Actor, AdministrationFact, AuditAction, ImportFact},
};
use alphorn_store::Reader;
use serde::Serialize;

use crate::queries::Queries as _;
use crate::{Error, Report, Result};

pub(crate) use accounts::ORIGIN;
pub(crate) use files::MediaFile;
pub(crate) use groups::Group;
pub(crate) use rooms::{Event, Room, RoomWriter, event_fact};

/// A record gets no further facts when it has this many, or this many bytes. A replicated log limits its records.
const RECORD_FACTS_MAX: usize = 500;
const RECORD_BYTES_MAX: usize = 256 << 10;
/// The length of a digest in marks: 132 bits.
const DIGEST_CHARS: usize = 22;

/// The server that an import writes to.
pub struct Target<'a> {
    pub(crate) engine: &'a Engine,
    pub(crate) report: Report,
    storage: Option<&'a Storage>,
    progress: &'a mut dyn FnMut(u64),
    facts_written: u64,
}

impl<'a> Target<'a> {
    /// Creates a target. Without a storage, files are only looked for, as in a rehearsal. `progress` receives the
    /// number of facts that were written.
    pub fn new(engine: &'a Engine, storage: Option<&'a Storage>, progress: &'a mut dyn FnMut(u64)) -> Self {
        Self { engine, report: Report::default(), storage, progress, facts_written: 0 }
    }

    /// Writes the import to the audit log if it has changed anything, even if it ended early, and returns its report.
    ///
    /// # Errors
    /// The error of `outcome`, or that nothing can be written now.
    pub async fn finish(mut self, system: &str, outcome: Result<()>) -> Result<Report> {
        let mut audited = Ok(0);
        if self.facts_written > 0 {
            let action = AuditAction::new(Actor::command_line(), "server.import")
                .on_target(system)
                .with("complete", outcome.is_ok())
                .with("counts", serde_json::to_value(&self.report.counts)?)
                .with("balance", serde_json::to_value(&self.report.balance)?)
                .with("notes", serde_json::to_value(&self.report.notes)?);
            let fact = Fact::Administration(AdministrationFact::Acted(action));
            audited = self.append(Aggregate::Server, vec![fact]).await;
        }
        outcome.and(audited).map(|_| self.report)
    }

    pub(crate) fn read<T>(&self, read: impl FnOnce(&Reader<'_>) -> alphorn_store::Result<T>) -> Result<T> {
        Ok(self.engine.store().read(read)?)
    }

    /// Returns the value of a mark.
    pub(crate) fn mark(&self, aggregate: &Aggregate, key: &str) -> Result<Option<String>> {
        self.read(|reader| reader.import_mark(aggregate, key))
    }

    /// Appends one record with the current time.
    pub(crate) async fn append(&mut self, aggregate: Aggregate, facts: Vec<Fact>) -> Result<Seq> {
        Ok(self.append_at(aggregate, None, self.engine.now_ms(), facts).await?.unwrap_or(0))
    }

    /// Appends one record. Returns `None` if `prev` is no longer the last record of the aggregate.
    pub(crate) async fn append_at(
        &mut self,
        aggregate: Aggregate,
        prev: Option<Seq>,
        time: TimestampMs,
        facts: Vec<Fact>,
    ) -> Result<Option<Seq>> {
        let count = facts.len() as u64;
        let seq = self.engine.append_imported(aggregate, prev, time, facts).await.map_err(Error::Log)?;
        self.facts_written += count;
        (self.progress)(self.facts_written);
        Ok(seq)
    }

    /// Appends groups of facts in few records. A group is never split.
    pub(crate) async fn append_groups(
        &mut self,
        aggregate: &Aggregate,
        groups: Vec<Vec<Fact>>,
    ) -> Result<()> {
        let mut batch = Batch::default();
        for group in groups {
            if batch.is_full() {
                self.append(aggregate.clone(), std::mem::take(&mut batch).facts).await?;
            }
            batch.add(group)?;
        }
        if !batch.facts.is_empty() {
            self.append(aggregate.clone(), batch.facts).await?;
        }
        Ok(())
    }
}

/// The facts of the next record.
#[derive(Default)]
struct Batch {
    facts: Vec<Fact>,
    size_bytes: usize,
}

impl Batch {
    const fn is_full(&self) -> bool {
        self.facts.len() >= RECORD_FACTS_MAX || self.size_bytes >= RECORD_BYTES_MAX
    }

    fn add(&mut self, facts: Vec<Fact>) -> Result<()> {
        self.size_bytes += serde_json::to_vec(&facts)?.len();
        self.facts.extend(facts);
        Ok(())
    }
}

/// The fact that sets or removes a mark.
pub(crate) fn marked(key: &str, value: Option<&str>) -> Fact {
    Fact::Import(ImportFact::Marked { key: key.to_owned(), value: value.map(str::to_owned) })
}

/// Returns a short hash of a value.
pub(crate) fn digest(value: &impl Serialize) -> Result<String> {
    Ok(token_hash(&serde_json::to_string(value)?).chars().take(DIGEST_CHARS).collect())
}
