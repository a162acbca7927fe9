//! A snapshot of the database with typed queries. The queries are in `index/`, next to the code that updates their
//! tables.

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::HashMap,
    sync::Arc,
    time::Duration,
};

use alphorn_model::{Position, Record, Seq, TimestampMs};
use bytes::Bytes;
use rusqlite::{CachedStatement, Connection, OptionalExtension as _, Params, Row};

use crate::{
    Result, StoreError, body::Body, cache::Caches, deadline::Deadline, markers::Marker,
    outlier_cache::TimedEvent, query_cache::QueryKey,
};

/// Most outliers that one read adds to their cache, so that a list of all members does not displace the others.
const CACHED_OUTLIERS_MAX: usize = 128;

/// The same for the results of queries.
const CACHED_RESULTS_MAX: usize = 1_024;

/// One consistent snapshot of the store.
pub struct Reader<'a> {
    connection: &'a Connection,
    /// `None` for the writer and for maintenance, whose tables can change while they read.
    shared: Option<&'a Caches>,
    /// The last record of the snapshot, if `shared` is set.
    applied: OnceCell<Seq>,
    /// The last record that was read. Adjacent events in a timeline often share one.
    last: RefCell<Option<(Seq, Arc<Record>)>>,
    /// How often cached records had been removed before the snapshot began.
    removals: u64,
    /// The number of outliers that this read has added to their cache.
    cached_outliers: Cell<usize>,
    /// The same for the results of queries.
    cached_results: Cell<usize>,
    /// Whether this is within [`Reader::latest`].
    accepts_latest: Cell<bool>,
    /// Whether a notice can take the place of a damaged message.
    pub(crate) accepts_stand_ins: Cell<bool>,
    /// The deadline of this read.
    deadline: Option<&'a Deadline>,
    /// The time of this read. Messages that have expired are skipped.
    pub(crate) now: Option<TimestampMs>,
    /// The time up to which messages have expired, by room.
    pub(crate) cutoffs: RefCell<HashMap<i64, i64>>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(connection: &'a Connection, shared: Option<&'a Caches>) -> Self {
        Self {
            connection,
            shared,
            applied: OnceCell::new(),
            last: RefCell::new(None),
            removals: shared.map_or(0, |caches| caches.records.removals()),
            cached_outliers: Cell::new(0),
            cached_results: Cell::new(0),
            accepts_latest: Cell::new(false),
            accepts_stand_ins: Cell::new(shared.is_some()),
            deadline: None,
            now: None,
            cutoffs: RefCell::default(),
        }
    }

    /// Sets the time of the read, so that expired messages are skipped.
    pub(crate) fn at(self, now: TimestampMs) -> Self {
        Self { now: Some(now), ..self }
    }

    /// Sets the deadline.
    pub(crate) fn until(self, deadline: &'a Deadline) -> Self {
        Self { deadline: Some(deadline), ..self }
    }

    /// The caches of the store, unless this is a reader of the writer or of maintenance.
    pub(crate) const fn caches(&self) -> Option<&'a Caches> {
        self.shared
    }

    /// Ends the read if its deadline has passed. For loops that do much work between two queries.
    ///
    /// # Errors
    /// [`StoreError::Timeout`].
    pub fn check_time(&self) -> Result<()> {
        if self.deadline.is_some_and(Deadline::is_over) { Err(StoreError::Timeout) } else { Ok(()) }
    }

    /// Ends the read unless this much time remains. For work that cannot be interrupted.
    ///
    /// # Errors
    /// [`StoreError::Timeout`].
    pub fn require_time(&self, time: Duration) -> Result<()> {
        if self.deadline.is_some_and(|deadline| deadline.is_within(time)) {
            Err(StoreError::Timeout)
        } else {
            Ok(())
        }
    }

    pub(crate) fn statement(&self, sql: &str) -> Result<CachedStatement<'_>> {
        self.check_time()?;
        // Reads of the pool begin their transaction with their first query, and some have none.
        if self.shared.is_some() && self.connection.is_autocommit() {
            self.connection.prepare_cached("BEGIN")?.execute([])?;
        }
        Ok(self.connection.prepare_cached(sql)?)
    }

    /// Returns the first row, if any.
    pub fn one<T>(
        &self,
        sql: &str,
        params: impl Params,
        map: impl FnOnce(&Row<'_>) -> rusqlite::Result<T>,
    ) -> Result<Option<T>> {
        self.statement(sql)?.query_row(params, map).optional().map_err(|error| self.failed(error.into()))
    }

    /// Returns all rows. The statement must limit their number.
    pub fn all<T>(
        &self,
        sql: &str,
        params: impl Params,
        map: impl FnMut(&Row<'_>) -> rusqlite::Result<T>,
    ) -> Result<Vec<T>> {
        let mut statement = self.statement(sql)?;
        statement
            .query_map(params, map)
            .and_then(Iterator::collect)
            .map_err(|error| self.failed(error.into()))
    }

    /// Passes an error on, and remembers it if it shows damage.
    fn failed(&self, error: StoreError) -> StoreError {
        if let Some(caches) = self.shared {
            caches.damage.note_error(&error);
        }

        error
    }

    /// Returns true if no record of this snapshot after `seq` has changed the data of a marker. It can also return false
    /// without a change.
    pub(crate) fn is_unchanged(&self, marker: Marker, seq: Seq) -> Result<bool> {
        let Some(caches) = self.shared else { return Ok(false) };
        // The snapshot begins with its first query, which must precede the look at the marker.
        Ok(self.applied()? <= seq || caches.markers.is_unchanged(marker, seq))
    }

    /// Returns a record after which none of this snapshot has changed the data of a marker.
    pub(crate) fn last_change(&self, marker: Marker) -> Result<Seq> {
        let applied = self.applied()?;
        Ok(self.shared.map_or(applied, |caches| caches.markers.changed_at(marker).min(applied)))
    }

    /// Returns the rows of `query`, from the cache if their data has not changed. `markers` must cover all rows that the
    /// query examines.
    pub(crate) fn cached<T: Send + Sync + 'static>(
        &self,
        key: QueryKey,
        markers: &[Marker],
        query: impl FnOnce() -> Result<Vec<T>>,
    ) -> Result<Arc<Vec<T>>> {
        let Some(caches) = self.shared else { return query().map(Arc::new) };
        self.check_time()?;
        let is_unchanged = |seq: Seq| markers.iter().all(|marker| caches.markers.is_unchanged(*marker, seq));
        if self.accepts_latest.get()
            && let Some(rows) = caches.queries.get(&key, is_unchanged)
        {
            return Ok(rows);
        }

        let applied = self.applied()?;
        // The result can also be from a later snapshot than this one.
        let is_valid = |read_at: Seq| read_at == applied || is_unchanged(read_at.min(applied));
        if let Some(rows) = caches.queries.get(&key, is_valid) {
            return Ok(rows);
        }

        let mut rows = query()?;
        rows.shrink_to_fit();
        let rows = Arc::new(rows);
        if self.cached_results.get() < CACHED_RESULTS_MAX {
            self.cached_results.update(|count| count + 1);
            caches.queries.put(key, applied, &rows);
        }
        Ok(rows)
    }

    /// Like [`Reader::cached`], for a query with at most one row.
    pub(crate) fn cached_one<T: Clone + Send + Sync + 'static>(
        &self,
        key: QueryKey,
        marker: Marker,
        query: impl FnOnce() -> Result<Option<T>>,
    ) -> Result<Option<T>> {
        Ok(self.cached(key, &[marker], || query().map(Vec::from_iter))?.first().cloned())
    }

    /// Runs queries that need not agree with each other or with the snapshot. A cached result that is still current does not
    /// begin the snapshot, which costs more than many such results.
    pub fn latest<T>(&self, read: impl FnOnce() -> T) -> T {
        let before = self.accepts_latest.replace(true);
        let result = read();
        self.accepts_latest.set(before);
        result
    }

    /// Returns the last record in this snapshot.
    pub fn applied(&self) -> Result<Seq> {
        if let Some(applied) = self.applied.get() {
            return Ok(*applied);
        }
        let last = self.one("SELECT max(seq) FROM log", [], |row| row.get::<_, Option<Seq>>(0))?;
        let applied = last.flatten().unwrap_or(0);
        Ok(if self.shared.is_some() { *self.applied.get_or_init(|| applied) } else { applied })
    }

    /// Returns the sequence number of an aggregate's last record, or 0 if it has none.
    pub fn aggregate_seq(&self, key: &str) -> Result<Seq> {
        Ok(self.one("SELECT seq FROM aggregates WHERE key = ?1", [key], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns a record of the log, unless compaction has removed it.
    pub fn record(&self, seq: Seq) -> Result<Option<Arc<Record>>> {
        if let Some((last, record)) = &*self.last.borrow()
            && *last == seq
        {
            return Ok(Some(Arc::clone(record)));
        }
        let found = match self.shared.and_then(|cache| cache.records.get(seq)) {
            Some(record) => Some(record),
            None => self.load_record(seq)?,
        };
        if let Some(record) = &found {
            *self.last.borrow_mut() = Some((seq, Arc::clone(record)));
        }
        Ok(found)
    }

    pub(crate) fn stored_body(&self, seq: Seq) -> Result<Option<Body>> {
        self.one("SELECT body FROM log WHERE seq = ?1", [seq], |row| row.get(0))
    }

    /// Returns the verified JSON of a record.
    pub(crate) fn json_of(&self, seq: Seq, body: &Body) -> Result<Vec<u8>> {
        body.json(seq).map_err(|error| self.failed(error))
    }

    fn load_record(&self, seq: Seq) -> Result<Option<Arc<Record>>> {
        let Some(body) = self.stored_body(seq)? else { return Ok(None) };
        let body = self.json_of(seq, &body)?;
        let record = Arc::new(decode(seq, &body).map_err(|error| self.failed(error))?);
        if let Some(cache) = self.shared {
            cache.records.put_read(seq, Arc::clone(&record), body.len(), self.removals);
        }
        Ok(Some(record))
    }

    /// Returns the outlier at a position of the log, if it is cached.
    pub(crate) fn cached_outlier(&self, position: Position) -> Option<TimedEvent> {
        self.shared?.records.outliers.get(position)
    }

    /// Caches an outlier of a record.
    pub(crate) fn cache_outlier(&self, position: Position, record: &Record, event: &TimedEvent) {
        let count = self.cached_outliers.get();
        let Some(caches) = self.shared.filter(|_| count < CACHED_OUTLIERS_MAX) else { return };
        self.cached_outliers.set(count + 1);
        let is_current = || caches.records.removals() == self.removals;
        caches.records.outliers.put(position, record.aggregate.clone(), event.clone(), is_current);
    }

    /// Returns at most `limit` records after `after`, in order.
    pub fn records_after(&self, after: Seq, limit: usize) -> Result<Vec<(Seq, Record)>> {
        Ok(self.bodies_after(after, limit)?.into_iter().map(|(seq, record, _)| (seq, record)).collect())
    }

    /// Like [`Reader::records_after`], with the original bytes of each record.
    pub fn bodies_after(&self, after: Seq, limit: usize) -> Result<Vec<(Seq, Record, Bytes)>> {
        self.bodies_between(after, Seq::MAX >> 1, limit)
    }

    pub(crate) fn bodies_between(
        &self,
        after: Seq,
        up_to: Seq,
        limit: usize,
    ) -> Result<Vec<(Seq, Record, Bytes)>> {
        let rows = self.all(
            "SELECT seq, body FROM log WHERE seq > ?1 AND seq <= ?2 ORDER BY seq LIMIT ?3",
            (after, up_to, limit),
            |row| Ok((row.get::<_, Seq>(0)?, row.get::<_, Body>(1)?)),
        )?;
        let parse = |(seq, body): (Seq, Body)| {
            let json = self.json_of(seq, &body)?;
            Ok((seq, decode(seq, &json)?, json.into()))
        };
        rows.into_iter().map(parse).collect()
    }

    /// Returns at most `limit` accepted records after `after`, for followers of the log. Records that conflicted with
    /// others are left out. Damaged records do not stop a follower.
    pub fn accepted_records_after(&self, after: Seq, limit: usize) -> Result<FollowerBatch> {
        let accepted: Vec<Seq> = self.all(
            "SELECT seq FROM log WHERE seq > ?1 AND NOT EXISTS (SELECT 1 FROM voids v WHERE v.seq = log.seq) \
             ORDER BY seq LIMIT ?2",
            (after, limit),
            |row| row.get(0),
        )?;
        // The remaining records may all be rejected ones.
        let up_to =
            if accepted.len() < limit { self.applied()? } else { accepted.last().copied().unwrap_or(after) };
        let mut batch = FollowerBatch { up_to: up_to.max(after), ..FollowerBatch::default() };
        for seq in accepted {
            match self.record(seq) {
                Ok(record) => batch.records.extend(record.map(|record| (seq, record))),
                Err(StoreError::Record { .. }) => batch.unreadable.push(seq),
                Err(error) => return Err(error),
            }
        }
        Ok(batch)
    }

    /// Returns a value of the `meta` table.
    pub fn meta(&self, key: &str) -> Result<Option<String>> {
        self.one("SELECT value FROM meta WHERE key = ?1", [key], |row| row.get(0))
    }
}

/// Records for a follower of the log.
#[derive(Debug, Default)]
pub struct FollowerBatch {
    /// The records.
    pub records: Vec<(Seq, Arc<Record>)>,
    /// Damaged records.
    pub unreadable: Vec<Seq>,
    /// The last record that was examined.
    pub up_to: Seq,
}

pub(crate) fn decode(seq: Seq, body: &[u8]) -> Result<Record> {
    let record: Record =
        serde_json::from_slice(body).map_err(|error| StoreError::Record { seq, why: error.to_string() })?;
    if record.v > alphorn_model::record::RECORD_VERSION {
        return Err(StoreError::Record { seq, why: format!("unsupported version {}", record.v) });
    }
    Ok(record)
}

#[cfg(test)]
mod tests;
