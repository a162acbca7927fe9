//! Removes what is superseded or used up from the log, without changing what follows from it
//! (`docs/decisions/0133-the-log-is-compacted.md`).
//!
//! A round examines records in the order of the log: first those that earlier rounds had to leave, then those after the
//! [horizon](Horizon). Each of its steps is one transaction, and leaves a log from which the tables can be rebuilt.

mod evidence;
mod rules;
#[cfg(test)]
mod tests;

use std::{path::Path, sync::Arc, time::Duration};

use alphorn_model::{
    Aggregate, Position, Record, Seq, TimestampMs, data_map::Category, data_map::Declaration,
    feature_level::FOURTH,
};
use parking_lot::MutexGuard;
use rusqlite::{Connection, ErrorCode};
use sha2::{Digest as _, Sha256};

use self::evidence::Halt;
use self::rules::{Rules, Verdict};
use crate::{
    Reader, Result, StoreError,
    apply::head,
    body::{BodyFormat, deflate},
    connection::{execute_cached, open_second_writer},
    gaps,
    horizon::Horizon,
    maintenance::RawRecord,
    reader::decode,
    table_set,
    turn::Turn,
};

/// A step ends after this many bytes of records, for each record that it may examine.
const BYTES_PER_RECORD: usize = 4_096;
/// A step examines this many records even if the writer waits, so that a busy server still compacts faster than it writes.
const RECORDS_MIN: usize = 8;
/// For each record that a step may examine, it may read this many later ones in search of evidence.
const SEARCHED_PER_RECORD: usize = 8;
/// After this many records, the changed pages are moved to the database. Otherwise a sender would wait for that.
const RECORDS_PER_CHECKPOINT: usize = 2_048;

/// Which records stay whole.
#[derive(Debug, Clone, Copy)]
pub struct CompactionLimit {
    /// All after this one.
    pub up_to: Seq,
    /// The present time.
    pub now: TimestampMs,
    /// All from the first one that is younger than this.
    pub age_ms: TimestampMs,
}

/// One round of compaction.
pub struct Compaction {
    connection: Connection,
    turn: Arc<Turn>,
    limit: CompactionLimit,
    rules: Rules,
    examined: Seq,
    removed: u64,
    since_checkpoint: usize,
    /// The new bodies of this step. Deleting the rows and inserting them together fills the pages, which updates leave half empty.
    rewritten: Vec<(Seq, Vec<u8>)>,
}

impl Compaction {
    /// Returns `None` while an earlier release, which expects every record, may still open the log.
    pub(crate) fn begin(path: &Path, turn: Arc<Turn>, mut limit: CompactionLimit) -> Result<Option<Self>> {
        let connection = open_second_writer(path)?;
        let reader = Reader::new(&connection, None);
        // The last record says where the log ends.
        limit.up_to = limit.up_to.min(reader.applied()?.saturating_sub(1));
        let is_allowed = reader.feature_level()? >= FOURTH;
        let rules = Rules::begin(&reader)?;
        connection.busy_timeout(Duration::ZERO)?;
        Ok(is_allowed.then(|| Self {
            connection,
            turn,
            limit,
            rules,
            examined: 0,
            removed: 0,
            since_checkpoint: 0,
            rewritten: Vec::new(),
        }))
    }

    /// The last record that was examined, and the last one that can be.
    #[must_use]
    pub const fn progress(&self) -> (Seq, Seq) {
        (self.examined, self.limit.up_to)
    }

    /// The number of records that were removed.
    #[must_use]
    pub const fn removed(&self) -> u64 {
        self.removed
    }

    /// Examines at most `records` records, and fewer if the writer waits. Returns false at the end of the round.
    ///
    /// # Errors
    /// If the database fails, a record is damaged, or the tables lack a row without a reason in the log. The step has then changed nothing.
    pub fn step(&mut self, records: usize) -> Result<bool> {
        let turn = Arc::clone(&self.turn);
        let guard = turn.lock();
        match execute_cached(&self.connection, "BEGIN IMMEDIATE") {
            // The writer of a node that catches up leaves its transaction open.
            Err(StoreError::Sqlite(error)) if error.sqlite_error_code() == Some(ErrorCode::DatabaseBusy) => {
                return Ok(true);
            }
            begun => begun?,
        }
        let before = (self.examined, self.removed);
        let result =
            self.examine(records).and_then(|more| execute_cached(&self.connection, "COMMIT").map(|()| more));
        if result.is_err() {
            (self.examined, self.removed) = before;
            self.rewritten.clear();
            if !self.connection.is_autocommit() {
                self.connection.execute_batch("ROLLBACK")?;
            }
        }
        MutexGuard::unlock_fair(guard);
        let has_more = result?;
        self.since_checkpoint += records;
        if !has_more || self.since_checkpoint >= RECORDS_PER_CHECKPOINT {
            self.since_checkpoint = 0;
            self.connection.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |_| Ok(()))?;
        }
        Ok(has_more)
    }

    fn examine(&mut self, records: usize) -> Result<bool> {
        let before = Horizon::read(&self.connection)?;
        let (mut horizon, mut has_more, mut bytes) = (before, true, 0);
        self.rules.evidence.allow(records * SEARCHED_PER_RECORD);
        if gaps::pin_voids(&self.connection, &mut horizon.pinned, records)? {
            for count in 1..=records {
                let size = match self.examine_next(&mut horizon) {
                    Ok(size) => size,
                    Err(Halt::Pause) => break,
                    Err(Halt::Failed(error)) => return Err(error),
                };
                (has_more, bytes) = (size.is_some(), bytes + size.unwrap_or(0));
                if !has_more
                    || bytes >= records * BYTES_PER_RECORD
                    || (count >= RECORDS_MIN && self.turn.is_awaited())
                {
                    break;
                }
            }
        }
        let format = BodyFormat::of_log(&self.connection)?;
        for (seq, content) in self.rewritten.drain(..) {
            let mut insert = self.connection.prepare_cached("INSERT INTO log VALUES (?1, ?2)")?;
            insert.execute((seq, format.body(seq, &content)))?;
        }
        if horizon != before {
            horizon.save(&self.connection)?;
        }
        Ok(has_more)
    }

    /// Returns the size of the record, or `None` if there is none left.
    fn examine_next(&mut self, horizon: &mut Horizon) -> std::result::Result<Option<usize>, Halt> {
        let reader = Reader::new(&self.connection, None);
        let sql = "SELECT seq FROM local_survivors WHERE seq > ?1 ORDER BY seq LIMIT 1";
        let survivor = if self.examined < horizon.seq {
            reader.one(sql, [self.examined], |row| row.get(0))?
        } else {
            None
        };
        let seq = survivor.unwrap_or(horizon.seq + 1);
        if survivor.is_none() && seq > self.limit.up_to {
            return Ok(None);
        }
        let raw = reader.remaining_records(seq - 1, seq, 1)?.pop();
        let raw = raw.ok_or_else(|| StoreError::Record { seq, why: "it is missing".to_owned() })?;
        let mut record = decode(seq, &raw.body)?;
        // A record from the far future had a wrong clock, and must not stop compaction until then.
        if survivor.is_none() && record.time.abs_diff(self.limit.now) < self.limit.age_ms {
            return Ok(None);
        }
        let judgement = self.rules.reduce(&reader, seq, &mut record)?;
        if survivor.is_none() {
            horizon.advance(&raw.hash());
        }
        match (self.compact(horizon, &raw, record, judgement)?, survivor) {
            (true, None) => self.run("INSERT INTO local_survivors VALUES (?1)", seq)?,
            (false, Some(_)) => self.run("DELETE FROM local_survivors WHERE seq = ?1", seq)?,
            _ => {}
        }
        self.examined = seq;
        Ok(Some(raw.body.len()))
    }

    /// Removes a record or parts of it, and deflates what always stays. Returns true if a later round may remove more.
    fn compact(
        &mut self,
        horizon: &mut Horizon,
        raw: &RawRecord,
        mut record: Record,
        (mut verdict, mut is_changed): (Verdict, bool),
    ) -> Result<bool> {
        let (seq, reader) = (raw.seq, Reader::new(&self.connection, None));
        if verdict == Verdict::Spent && is_awaited(&reader, seq)? {
            verdict = Verdict::Needed;
        }
        if verdict == Verdict::Spent {
            self.unfile(seq, &record)?;
            // The next record of the aggregate names the last one in its precondition.
            if self.has_other_head(seq, &record)? {
                self.forget_hash(horizon, raw)?;
                self.run("DELETE FROM log WHERE seq = ?1", seq)?;
                self.removed += 1;
                return Ok(false);
            }
            is_changed = !std::mem::take(&mut record.facts).is_empty();
        }
        let mut stored = None;
        if is_changed {
            let body = serde_json::to_vec(&record)
                .map_err(|error| StoreError::Record { seq, why: error.to_string() })?;
            self.forget_hash(horizon, raw)?;
            horizon.toggle(seq, &Sha256::digest(&body));
            stored = Some(body);
        }
        if verdict == Verdict::Lasting {
            stored = deflate(stored.as_ref().unwrap_or(&raw.body)).or(stored);
        }
        if let Some(body) = stored {
            self.run("DELETE FROM log WHERE seq = ?1", seq)?;
            self.rewritten.push((seq, body));
        }
        Ok(verdict != Verdict::Lasting)
    }

    /// Returns true if the log confirms that a record is not the last accepted one of its aggregate.
    fn has_other_head(&self, seq: Seq, record: &Record) -> Result<bool> {
        if record.prev == Some(gaps::NEVER) || gaps::is_blank(record) {
            return Ok(true);
        }

        let head = head(&self.connection, &record.aggregate)?;
        let later = if head > seq { Reader::new(&self.connection, None).record(head)? } else { None };
        Ok(later.is_some_and(|later| later.aggregate == record.aggregate))
    }

    fn forget_hash(&self, horizon: &mut Horizon, raw: &RawRecord) -> Result<()> {
        horizon.toggle(raw.seq, &raw.hash());
        raw.original_hash.map_or(Ok(()), |_| self.run("DELETE FROM spent WHERE seq = ?1", raw.seq))
    }

    /// Removes the facts of a record from the file of their owner.
    fn unfile(&self, seq: Seq, record: &Record) -> Result<()> {
        let is_void = self.connection.prepare_cached("DELETE FROM voids WHERE seq = ?1")?.execute([seq])? > 0;
        let Aggregate::User(user) = &record.aggregate else { return Ok(()) };
        let mut delete = self
            .connection
            .prepare_cached("DELETE FROM person_facts WHERE user = ?1 AND category = ?2 AND pos = ?3")?;
        for (index, fact) in record.facts.iter().enumerate() {
            let category = Declaration::of(fact)
                .and_then(|it| it.category)
                .filter(|_| !is_void)
                .unwrap_or(Category::Discarded);
            delete.execute((user, category as u8, Position::new(seq, index).0))?;
        }
        Ok(())
    }

    fn run(&self, sql: &str, seq: Seq) -> Result<()> {
        self.connection.prepare_cached(sql)?.execute([seq])?;
        Ok(())
    }
}

/// Returns true if another site or a feature has yet to learn of a record.
fn is_awaited(reader: &Reader<'_>, seq: Seq) -> Result<bool> {
    let range = (Position::new(seq, 0).0, Position::end_of(seq).0);
    Ok(reader.one("SELECT 1 FROM outgoing WHERE pos BETWEEN ?1 AND ?2", range, |_| Ok(()))?.is_some()
        || table_set::any(|set| set.awaits_record(reader, seq))?)
}
