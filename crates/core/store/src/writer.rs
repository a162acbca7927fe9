//! The only code that adds records to the database. It implements [`RecordSink`] for the log.

mod log_table;

use std::{
    cell::Cell,
    collections::BTreeSet,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use alphorn_model::{
    Aggregate, AppendOutcome, ApplyOutcome, Digest, Fact, LogEntry, Record, RecordId, RecordSink, Seq,
    SinkError,
    fact::{ComplianceFact, PrivacyFact, RoomFact},
};
use rusqlite::{Connection, ErrorCode};

use self::log_table::{encode, recent, store_body};
use crate::{
    Reader, Result, StoreError,
    apply::{derive, head, mark_rejected, precondition_holds},
    body::BodyFormat,
    cache::Caches,
    connection::{execute_cached, truncate_wal},
    digest::{DIGEST, chain, stored_digest},
    initial_load::InitialLoad,
    rebuild::rebuild,
    schema::{self, WriteMode},
};

/// Extended result codes of SQLite for a file that could not grow. Nothing was written, and a later attempt may
/// succeed. A failed fsync is not one of them, because the file can no longer be trusted afterwards.
const OUT_OF_SPACE: [i32; 3] = [
    rusqlite::ffi::SQLITE_IOERR_WRITE,
    rusqlite::ffi::SQLITE_IOERR_SHMSIZE,
    rusqlite::ffi::SQLITE_IOERR_TRUNCATE,
];

/// Receives records in order as soon as they are durable and readable. It must be fast.
pub trait Observer: Send + Sync + 'static {
    /// Called after all records up to `up_to` are applied. `records` contains the accepted ones.
    fn applied(&self, records: &[(Seq, Arc<Record>)], up_to: Seq);
}

impl Observer for () {
    fn applied(&self, _: &[(Seq, Arc<Record>)], _: Seq) {}
}

/// The only writer of the store, which runs in one thread.
pub struct Writer {
    connection: Connection,
    caches: Arc<Caches>,
    observer: Arc<dyn Observer>,
    applied: Seq,
    /// The digest of the log up to `applied`, if this store copies a cluster's log.
    digest: Option<Digest>,
    open: Option<OpenTransaction>,
    mode: WriteMode,
    /// The initial load from a cluster's log, until it is finished.
    initial_load: Option<InitialLoad>,
    /// Whether the complete log was read.
    caught_up: bool,
    /// From which record on the write-ahead log is emptied, because it has pages with erased content.
    truncate_at: Option<Seq>,
    broken: Option<String>,
}

/// The result of a transaction that appended records.
#[derive(Default)]
struct AppendedBatch {
    applied: Seq,
    outcomes: Vec<AppendOutcome>,
    records: Vec<(Seq, Arc<Record>, usize)>,
}

/// An open transaction, and what was applied in it.
struct OpenTransaction {
    last: Seq,
    digest: Digest,
    format: BodyFormat,
    records: Vec<(Seq, Arc<Record>, usize)>,
    bytes: usize,
}

/// With this number of records at once, the log is being read from far back.
const BULK_RECORDS: usize = 300;

/// Bytes of records in one transaction of a bulk load. Large transactions write each page only once.
const OPEN_BYTES_MAX: usize = 32 << 20;

/// After how many records the writer tries again to empty the write-ahead log, if readers have prevented it.
const TRUNCATE_RETRY_RECORDS: Seq = 256;

impl Writer {
    pub(crate) fn new(
        connection: Connection,
        caches: Arc<Caches>,
        observer: Arc<dyn Observer>,
        initial_load: Option<InitialLoad>,
    ) -> Result<Self> {
        let applied = Reader::new(&connection, None).applied()?;
        caches.markers.watch(&connection)?;
        caches.transactions.load(&connection)?;
        Ok(Self {
            connection,
            caches,
            observer,
            applied,
            digest: None,
            open: None,
            mode: WriteMode::Steady,
            initial_load,
            caught_up: false,
            truncate_at: None,
            broken: None,
        })
    }

    /// Appends records in one transaction, except those with an index in `rejected`. If this fails, nothing is written,
    /// and `at` is the index of the record that was being applied.
    fn append_all(
        &self,
        records: &[Arc<Record>],
        rejected: &BTreeSet<usize>,
        at: &Cell<usize>,
    ) -> Result<AppendedBatch> {
        let mut batch = AppendedBatch { applied: self.applied, ..AppendedBatch::default() };
        let _turn = self.caches.turn.lock();
        execute_cached(&self.connection, "BEGIN IMMEDIATE")?;
        let mut format = BodyFormat::of_log(&self.connection)?;
        for (index, record) in records.iter().enumerate() {
            at.set(index);
            if rejected.contains(&index) {
                batch.outcomes.push(AppendOutcome::Rejected);
                continue;
            }
            if !precondition_holds(&self.connection, batch.applied + 1, record)? {
                batch.outcomes.push(AppendOutcome::Conflict);
                continue;
            }
            let seq = batch.applied + 1;
            let body = encode(seq, record)?;
            format.follow(record);
            store_body(&self.connection, seq, &format.body(seq, &body))?;
            self.caches.markers.begin_record(seq);
            derive(&self.connection, seq, record, Some(&self.caches.transactions))?;
            batch.applied = seq;
            batch.outcomes.push(AppendOutcome::Committed(seq));
            batch.records.push((seq, Arc::clone(record), body.len()));
        }
        execute_cached(&self.connection, "COMMIT")?;
        Ok(batch)
    }

    /// Rolls back an open transaction. If this fails, the next transaction fails, too.
    fn roll_back(&self) {
        if !self.connection.is_autocommit()
            && let Err(error) = self.connection.execute_batch("ROLLBACK")
        {
            tracing::error!(%error, "could not roll back a transaction");
        }
    }

    /// Rolls back, and decides whether later writes are possible.
    fn failed(&mut self, error: &StoreError) -> SinkError {
        self.roll_back();
        if let StoreError::Sqlite(rusqlite::Error::SqliteFailure(failure, _)) = error
            && (failure.code == ErrorCode::DiskFull || OUT_OF_SPACE.contains(&failure.extended_code.get()))
            // Without a journal, nothing can be rolled back.
            && self.initial_load.is_none()
        {
            return SinkError::Full;
        }
        self.caches.damage.note_error(error);
        let why = error.to_string();
        tracing::error!(error = %why, "store write failed: stopping writes");
        self.broken = Some(why.clone());
        SinkError::Broken(why)
    }

    /// Applies records of a cluster's log. With `more`, the transaction can stay open for the next ones.
    fn apply_records(
        &mut self,
        records: &[LogEntry],
        more: bool,
    ) -> std::result::Result<Vec<ApplyOutcome>, SinkError> {
        if let Some(why) = &self.broken {
            return Err(SinkError::Broken(why.clone()));
        }
        if records.is_empty() && self.open.is_none() {
            return Ok(Vec::new());
        }
        self.update_write_mode(records.len(), more);
        let attempt = AssertUnwindSafe(|| {
            let outcomes = self.write(records, more)?;
            // An earlier attempt may have failed because of a reader.
            if self.mode == WriteMode::Steady && self.caught_up {
                self.finish_initial_load()?;
            }
            Ok(outcomes)
        });
        // A record in the cluster's log can no longer be rejected.
        let panicked = |_| Err(StoreError::Inconsistent("applying a record panicked".to_owned()));
        catch_unwind(attempt).unwrap_or_else(panicked).map_err(|error| self.failed(&error))
    }

    /// Returns true during the initial load, when nothing must survive an interruption and nobody reads.
    const fn is_initial_load(&self) -> bool {
        self.initial_load.is_some() && !self.caught_up
    }

    /// Ends the initial load.
    fn finish_initial_load(&mut self) -> Result<()> {
        if let Some(initial_load) = self.initial_load.take() {
            self.initial_load = initial_load.finish(&self.connection)?;
        }
        Ok(())
    }

    fn write(&mut self, records: &[LogEntry], more: bool) -> Result<Vec<ApplyOutcome>> {
        let turn = Arc::clone(&self.caches.turn);
        let _turn = turn.lock();
        // The transaction is removed from `self`, so that it is dropped if this fails.
        let mut open = match self.open.take() {
            Some(open) => open,
            None => self.begin()?,
        };
        let mut outcomes = Vec::with_capacity(records.len());
        for entry in records {
            self.caches.markers.begin_record(entry.seq);
            outcomes.extend(open.add(&self.connection, &self.caches, entry)?);
        }
        if more && self.is_initial_load() {
            // Without commits, pages are only written when the cache is full.
            self.applied = open.last;
            open.records.clear();
            self.open = Some(open);
            return Ok(outcomes);
        }
        if more && open.bytes < OPEN_BYTES_MAX {
            self.open = Some(open);
            return Ok(outcomes);
        }
        self.connection
            .prepare_cached("INSERT OR REPLACE INTO meta VALUES (?1, ?2)")?
            .execute((DIGEST, hex::encode(open.digest)))?;
        execute_cached(&self.connection, "COMMIT")?;
        self.applied = open.last;
        self.digest = Some(open.digest);
        self.publish(open.records);
        Ok(outcomes)
    }

    fn begin(&self) -> Result<OpenTransaction> {
        execute_cached(&self.connection, "BEGIN IMMEDIATE")?;
        let digest = self.digest.map_or_else(|| stored_digest(&self.connection), Ok)?;
        let format = BodyFormat::of_log(&self.connection)?;
        Ok(OpenTransaction { last: self.applied, digest, format, records: Vec::new(), bytes: 0 })
    }

    /// Selects the bulk mode for many records at once, and the steady mode otherwise.
    fn update_write_mode(&mut self, records: usize, more: bool) {
        let mode = if more || records >= BULK_RECORDS { WriteMode::Bulk } else { WriteMode::Steady };
        if mode != self.mode {
            // The store only becomes slower without it.
            if let Err(error) = schema::set_write_mode(&self.connection, mode) {
                tracing::warn!(%error, "could not change the store's cache size");
            }
            self.mode = mode;
        }
    }

    /// Updates the cache, and notifies the observer of durable records.
    fn publish(&mut self, records: Vec<(Seq, Arc<Record>, usize)>) {
        // Readers do not need the records of a bulk load more than others.
        let recent = records.len() < BULK_RECORDS;
        let records: Vec<_> = records
            .into_iter()
            .map(|(seq, record, bytes)| {
                if recent {
                    self.caches.records.put(seq, Arc::clone(&record), bytes);
                }
                for fact in &record.facts {
                    match fact {
                        Fact::Room(RoomFact::Expired { up_to, .. }) => {
                            self.caches.records.remove_up_to(&record.aggregate, up_to.seq());
                        }
                        Fact::Room(RoomFact::PurgeEnded {} | RoomFact::HistoryPurged { .. }) => {
                            self.caches.records.remove_up_to(&record.aggregate, seq);
                        }
                        Fact::Compliance(ComplianceFact::KeptEventsDestroyed { room }) => {
                            self.caches.records.remove_up_to(&Aggregate::Room(room.clone()), seq);
                        }
                        Fact::Privacy(fact) => self.forget_erased(seq, fact),
                        _ => {}
                    }
                }
                (seq, record)
            })
            .collect();
        // The records are durable. A panic of the observer must not prevent the response to their sender.
        let notified = catch_unwind(AssertUnwindSafe(|| self.observer.applied(&records, self.applied)));
        if notified.is_err() {
            tracing::error!("the store's observer panicked");
        }
        if let Err(error) = self.caches.transactions.drop_expired(&self.connection) {
            tracing::warn!(%error, "could not check which transactions have expired");
        }
        if self.truncate_at.is_some_and(|seq| seq <= self.applied) {
            let is_empty = truncate_wal(&self.connection).unwrap_or(false);
            self.truncate_at = (!is_empty).then_some(self.applied + TRUNCATE_RETRY_RECORDS);
        }
    }

    /// Removes erased content from the cache, and plans to remove it from the write-ahead log.
    fn forget_erased(&mut self, seq: Seq, fact: &PrivacyFact) {
        match fact {
            PrivacyFact::ContentErased { positions } => {
                positions.iter().for_each(|position| self.caches.records.remove(position.seq()));
            }
            PrivacyFact::ErasureEnded { .. } => self.truncate_at = Some(seq),
            PrivacyFact::ErasureRequested {} | PrivacyFact::SearchCompacted {} => {}
        }
    }

    /// Sets a value of the `meta` table.
    ///
    /// # Errors
    /// If the database fails.
    pub fn set_meta(&self, key: &str, value: &str) -> Result<()> {
        self.connection.execute("INSERT OR REPLACE INTO meta VALUES (?1, ?2)", (key, value))?;
        Ok(())
    }

    /// Rebuilds all derived tables from the log.
    ///
    /// # Errors
    /// If the database fails or a record cannot be read.
    pub fn rebuild(&mut self, progress: impl FnMut(Seq, Seq)) -> Result<()> {
        let rebuilt = rebuild(&self.connection, progress);
        // The triggers were dropped with their tables.
        self.caches.markers.watch(&self.connection)?;
        self.caches.transactions.load(&self.connection)?;
        rebuilt
    }
}

impl OpenTransaction {
    /// Applies a record, unless it is applied already.
    fn add(
        &mut self,
        connection: &Connection,
        caches: &Caches,
        entry: &LogEntry,
    ) -> Result<Option<ApplyOutcome>> {
        let LogEntry { seq, record, body } = entry;
        let seq = *seq;
        if seq <= self.last {
            return Ok(None);
        }
        if seq != self.last + 1 {
            return Err(StoreError::Inconsistent(format!("record {seq} follows record {}", self.last)));
        }
        let accepted = precondition_holds(connection, seq, record)?;
        self.last = seq;
        if accepted {
            self.format.follow(record);
        }
        store_body(connection, seq, &self.format.body(seq, body))?;
        self.digest = chain(&self.digest, seq, body);
        if accepted {
            derive(connection, seq, record, Some(&caches.transactions))?;
            self.records.push((seq, Arc::clone(record), body.len()));
        } else {
            mark_rejected(connection, seq, record)?;
        }
        self.bytes += body.len();
        Ok(Some(ApplyOutcome { seq, accepted, digest: self.digest }))
    }
}

/// Returns true if the content of a record caused the error. Errors of the disk or the database concern all records.
fn is_caused_by_record(error: &StoreError) -> bool {
    match error {
        StoreError::Record { .. } | StoreError::Inconsistent(_) | StoreError::NumberOutOfRange => true,
        StoreError::Sqlite(error) => matches!(
            error.sqlite_error_code(),
            Some(ErrorCode::ConstraintViolation | ErrorCode::TooBig | ErrorCode::TypeMismatch)
        ),
        _ => false,
    }
}

impl RecordSink for Writer {
    fn applied(&self) -> Seq {
        self.applied
    }

    fn append_batch(
        &mut self,
        records: Vec<Arc<Record>>,
    ) -> std::result::Result<Vec<AppendOutcome>, SinkError> {
        // A store that is the log itself needs no initial load.
        self.finish_initial_load().map_err(|error| self.failed(&error))?;
        if let Some(why) = &self.broken {
            return Err(SinkError::Broken(why.clone()));
        }
        let mut rejected = BTreeSet::new();
        let at = Cell::new(0);
        // Each round rejects one more record.
        loop {
            let attempt = AssertUnwindSafe(|| self.append_all(&records, &rejected, &at));
            let why = match catch_unwind(attempt) {
                Ok(Ok(batch)) => {
                    self.applied = batch.applied;
                    self.publish(batch.records);
                    return Ok(batch.outcomes);
                }
                Ok(Err(error)) if !is_caused_by_record(&error) => return Err(self.failed(&error)),
                Ok(Err(error)) => error.to_string(),
                Err(_panic) => "applying the record panicked".to_owned(),
            };
            self.roll_back();
            let aggregate = records.get(at.get()).map_or("", |record| record.aggregate.kind());
            tracing::error!(why, aggregate, "record rejected: the store cannot apply it");
            if !rejected.insert(at.get()) {
                return Err(self.failed(&StoreError::Inconsistent(why)));
            }
        }
    }

    fn apply(&mut self, records: &[LogEntry]) -> std::result::Result<Vec<ApplyOutcome>, SinkError> {
        self.apply_records(records, false)
    }

    fn apply_bulk(&mut self, records: &[LogEntry]) -> std::result::Result<Vec<ApplyOutcome>, SinkError> {
        self.apply_records(records, true)
    }

    fn mark_caught_up(&mut self) -> std::result::Result<(), SinkError> {
        self.caught_up = true;
        self.apply_records(&[], false)?;
        self.finish_initial_load().map_err(|error| self.failed(&error))
    }

    fn check(&mut self) -> std::result::Result<(), SinkError> {
        if let Some(why) = &self.broken {
            return Err(SinkError::Broken(why.clone()));
        }
        // The value is as large as a message, and always different.
        let sql = "INSERT OR REPLACE INTO meta VALUES ('write_check', hex(randomblob(4096)))";
        let written = self.connection.execute(sql, []).map(|_| ());
        written.map_err(|error| self.failed(&error.into()))
    }

    fn recent_ids(&self, count: u64) -> std::result::Result<Vec<(Seq, RecordId)>, SinkError> {
        recent(&self.connection, self.applied.saturating_sub(count))
            .map_err(|error| SinkError::Broken(error.to_string()))
    }

    fn head(&self, aggregate: &Aggregate) -> std::result::Result<Seq, SinkError> {
        head(&self.connection, aggregate).map_err(|error| SinkError::Broken(error.to_string()))
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // An empty store is complete. Otherwise the initial load would start over.
        if self.applied == 0
            && self.open.is_none()
            && let Err(error) = self.finish_initial_load()
        {
            tracing::debug!(%error, "could not finish the initial load of an empty store");
        }
        // After a clean shutdown no write-ahead log remains. After a crash, SQLite recovers from it.
        let _unused = self.connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()));
    }
}

#[cfg(test)]
mod tests;
