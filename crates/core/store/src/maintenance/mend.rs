//! Mends a damaged log: continues a restored database with the newer records that can be salvaged, and names the lost ones.
//!
//! All records that the backup has come from there. Taking only the damaged ones would mix two stages of compaction, which can
//! bring back a used key without its claim.
//!
//! The damaged database is only read. Its tables are not trusted with any content. They only say where its log ended, and what
//! the lost records were about.

use std::{collections::BTreeMap, path::Path};

use alphorn_model::{Digest, Fact, Position, Record, Seq, TimestampMs, data_map::Category, fact::LogFact};
use rusqlite::Connection;
use serde::Serialize;
use sha2::{Digest as _, Sha256};

use super::{
    carving::Pages,
    discard,
    fresh_copy::{create, note_survivor},
};
use crate::{
    Reader, Result, StoreError,
    apply::{pass_gap, replay},
    body::{Body, BodyFormat},
    connection::{open_for_maintenance, open_reader},
    gaps::blank,
    horizon::Horizon,
    reader::decode,
    rebuild::refuse_newer,
    schema::{self, WriteMode},
};

const RECORDS_PER_TRANSACTION: usize = 20_000;
/// How far the tables may know the log beyond its last salvaged record. More would be a damaged number.
const LOST_TAIL_MAX: Seq = 1_000_000;

/// A record that neither the damaged database nor the backup has.
#[derive(Debug, Clone, Default, Serialize)]
pub struct LostRecord {
    /// The sequence number.
    pub seq: Seq,
    /// When it was written, if the tables still know.
    pub time_ms: Option<TimestampMs>,
    /// What it was about, as far as the tables still know.
    pub about: Vec<String>,
}

/// What could not be mended.
#[derive(Debug, Default)]
pub struct Loss {
    /// The lost records, in order.
    pub records: Vec<LostRecord>,
    /// Why further records may be lost.
    pub doubts: Vec<String>,
    /// Whether the backup ends in the compacted part of the log, so that used keys may be back.
    pub has_mixed_stages: bool,
}

/// Appends to the database `restored` the later records of `damaged`. Without a backup, `restored` does not exist yet.
///
/// # Errors
/// If the backup has another history, a newer release has written the log, or the disk fails.
pub fn mend(damaged: &Path, restored: &Path, mut progress: impl FnMut(u64, u64)) -> Result<Loss> {
    if !restored.exists() {
        drop(create(restored)?);
    }
    let target = open_for_maintenance(restored)?;
    schema::set_write_mode(&target, WriteMode::Bulk)?;

    let scratch = damaged.with_extension("salvage");
    let mut work = || {
        let (_, salvaged) = create(&scratch)?;
        let witness = open_reader(damaged).ok();
        let restored_up_to = Reader::new(&target, None).applied()?;
        let mending = Mending { target: &target, salvaged, witness, restored_up_to, lost: BTreeMap::new() };

        mending.salvage(damaged, &mut progress)?;
        mending.run(&mut progress)
    };

    let loss = work();
    discard(&scratch);
    loss
}

struct Mending<'a> {
    target: &'a Connection,
    /// Has the salvaged records that the backup lacks.
    salvaged: Connection,
    /// The damaged database, if SQLite can open it.
    witness: Option<Connection>,
    restored_up_to: Seq,
    lost: BTreeMap<Seq, LostRecord>,
}

impl Mending<'_> {
    /// Asks the damaged database, which may fail in any way.
    fn ask<T>(&self, question: impl FnOnce(&Connection) -> Result<T>) -> Option<T> {
        question(self.witness.as_ref()?).ok()
    }

    fn salvage(&self, damaged: &Path, progress: &mut impl FnMut(u64, u64)) -> Result<()> {
        let pages = Pages::open(damaged)?;
        let transaction = self.salvaged.unchecked_transaction()?;
        let mut insert = self.salvaged.prepare("INSERT OR IGNORE INTO log VALUES (?1, ?2)")?;
        let mut last_shared: Option<(Seq, Body)> = None;

        for number in 1..=pages.count() {
            for (seq, body) in pages.rows(number) {
                let Ok(json) = body.json(seq) else { continue };
                if !body.has_checksum() && decode(seq, &json).is_err() {
                    continue;
                }

                if seq > self.restored_up_to {
                    insert.execute((seq, &body.0))?;
                } else if begins_epoch(seq, &json) {
                    self.check_history(seq, &body)?;
                } else if last_shared.as_ref().is_none_or(|(last, _)| seq > *last)
                    && Reader::new(self.target, None).stored_body(seq)?.is_some()
                {
                    last_shared = Some((seq, body));
                }
            }
            progress(number.into(), 2 * u64::from(pages.count()));
        }

        drop(insert);
        transaction.commit()?;
        last_shared.map_or(Ok(()), |(seq, body)| self.check_history(seq, &body))
    }

    /// After a restore, the same numbers stand for other records.
    fn check_history(&self, seq: Seq, body: &Body) -> Result<()> {
        let own = decode(seq, &body.json(seq)?)?;

        // In a record without a checksum, one of the two may be damaged.
        let is_same = |other: std::sync::Arc<Record>| {
            other.id == own.id || (!body.has_checksum() && other.time == own.time)
        };
        if Reader::new(self.target, None).record(seq)?.is_some_and(is_same) {
            return Ok(());
        }

        Err(StoreError::Damaged(format!("the backup has another history: its record {seq} differs")))
    }

    fn run(mut self, progress: &mut impl FnMut(u64, u64)) -> Result<Loss> {
        let mut doubts = Vec::new();

        let known_end = self.ask(|witness| {
            Ok(witness
                .query_row("SELECT coalesce(max(seq), 0) FROM aggregates", [], |row| row.get::<_, Seq>(0))?)
        });
        let last = self.last_record(known_end)?;
        if known_end.is_none() {
            doubts.push(format!("the tables cannot confirm that record {last} was the last one"));
        }

        let horizon = self.ask(Horizon::read).filter(|horizon| horizon.seq < last);
        let compacted_up_to = horizon.map_or_else(|| self.last_gap(), |horizon| Ok(horizon.seq))?;
        let has_mixed_stages = compacted_up_to > self.restored_up_to;

        self.append(compacted_up_to, last, progress)?;
        if has_mixed_stages {
            if !horizon.is_some_and(|horizon| self.is_complete(horizon).unwrap_or(false)) {
                doubts.push(format!(
                    "records up to {compacted_up_to} that the backup lacks cannot all be told from compacted ones"
                ));
            }
            self.move_horizon(compacted_up_to)?;
        }

        if !self.lost.is_empty() || !doubts.is_empty() {
            self.identify_lost(last)?;
        }

        let has_mixed_stages = has_mixed_stages && self.restored_up_to > 0;
        Ok(Loss { records: self.lost.into_values().collect(), doubts, has_mixed_stages })
    }

    fn last_record(&self, known_end: Option<Seq>) -> Result<Seq> {
        // Without a checksum, the number of a record may be damaged.
        let sql = "SELECT coalesce(max(seq), 0) FROM log WHERE seq <= ?1 OR substr(body, 1, 1) = x'02'";
        let salvaged: Seq =
            self.salvaged.query_row(sql, [known_end.unwrap_or(Seq::MAX >> 1)], |row| row.get(0))?;
        let found = salvaged.max(self.restored_up_to);

        Ok(known_end.filter(|end| *end <= found + LOST_TAIL_MAX).map_or(found, |end| end.max(found)))
    }

    /// Stands in for a horizon that is lost.
    fn last_gap(&self) -> Result<Seq> {
        let sql = "SELECT coalesce(max(seq - 1), 0) FROM log l WHERE seq - 1 > ?1 \
                   AND NOT EXISTS (SELECT 1 FROM log WHERE seq = l.seq - 1)";

        Ok(self.salvaged.query_row(sql, [self.restored_up_to], |row| row.get(0))?)
    }

    fn append(&mut self, compacted_up_to: Seq, last: Seq, progress: &mut impl FnMut(u64, u64)) -> Result<()> {
        let sql = "SELECT seq, body FROM log WHERE seq > ?1 AND seq <= ?2 ORDER BY seq LIMIT 1";
        let all = last - self.restored_up_to;
        let mut done = self.restored_up_to;

        self.target.execute_batch("BEGIN IMMEDIATE")?;
        for count in 1.. {
            let next = Reader::new(&self.salvaged, None).one(sql, (done, last), |row| row.try_into())?;
            let (seq, body): (Seq, Body) = next.unwrap_or((last + 1, Body(Vec::new())));

            pass_gap(self.target, done, (seq - 1).min(compacted_up_to.max(done)))?;
            for missing in done.max(compacted_up_to) + 1..seq {
                self.append_blank(missing)?;
            }
            if seq > last {
                break;
            }

            self.append_salvaged(seq, &body)?;
            done = seq;
            progress(all + done - self.restored_up_to, 2 * all);
            if count % RECORDS_PER_TRANSACTION == 0 {
                self.target.execute_batch("COMMIT; BEGIN IMMEDIATE")?;
            }
        }

        Ok(self.target.execute_batch("COMMIT")?)
    }

    /// A record is lost too if it cannot be applied without a lost one, such as the creation of its room.
    fn append_salvaged(&mut self, seq: Seq, body: &Body) -> Result<()> {
        let record = decode(seq, &body.json(seq)?)?;
        refuse_newer(&record)?;

        self.target.execute_batch("SAVEPOINT record")?;
        match self.apply(seq, &body.0, &record) {
            Err(StoreError::Inconsistent(_) | StoreError::Record { .. }) => {
                self.target.execute_batch("ROLLBACK TO record")?;
                self.append_blank(seq)?;
            }
            applied => applied?,
        }

        Ok(self.target.execute_batch("RELEASE record")?)
    }

    fn append_blank(&mut self, seq: Seq) -> Result<()> {
        let (_, record, json) = blank(seq);
        self.lost.insert(seq, LostRecord { seq, ..LostRecord::default() });

        self.apply(seq, &BodyFormat::of_log(self.target)?.body(seq, &json), &record)
    }

    fn apply(&self, seq: Seq, body: &[u8], record: &Record) -> Result<()> {
        self.target.prepare_cached("INSERT INTO log VALUES (?1, ?2)")?.execute((seq, body))?;

        replay(self.target, seq, record)
    }

    /// Returns true if the checksum of the damaged log's compacted part proves that all of it was salvaged.
    fn is_complete(&self, mut horizon: Horizon) -> Result<bool> {
        let Some(witness) = self.witness.as_ref() else { return Ok(false) };
        let source = if self.restored_up_to == 0 { &self.salvaged } else { witness };
        let sql = "SELECT hash FROM spent WHERE seq = ?1";

        for_each_body(source, horizon.seq, |seq, body| {
            let original: Option<Digest> = Reader::new(witness, None).one(sql, [seq], |row| row.get(0))?;
            let hash = Sha256::digest(body.json(seq)?).into();
            horizon.toggle(seq, &original.unwrap_or(hash));
            Ok(())
        })?;

        Ok(horizon.checksum == Digest::default())
    }

    /// Makes the gaps up to a record count as compacted. The digest of the log begins again there.
    fn move_horizon(&self, seq: Seq) -> Result<()> {
        let transaction = self.target.unchecked_transaction()?;
        transaction.execute("DELETE FROM spent", [])?;

        let mut horizon = Horizon { seq, ..Horizon::default() };
        for_each_body(self.target, seq, |seq, body| {
            horizon.toggle(seq, &Sha256::digest(body.json(seq)?));
            note_survivor(self.target, seq, body)
        })?;
        horizon.digest = horizon.checksum;

        horizon.save(self.target)?;
        Ok(transaction.commit()?)
    }

    /// Finds the rows of the damaged database that come from a record which the mended log lacks.
    fn identify_lost(&mut self, last: Seq) -> Result<()> {
        let Some(witness) = self.witness.as_ref() else { return Ok(()) };
        let mut note = |seq: Seq, time_ms: Option<TimestampMs>, about: &dyn Fn() -> String| {
            let is_lost = self.lost.contains_key(&seq)
                || (self.restored_up_to < seq
                    && seq <= last
                    && Reader::new(self.target, None).stored_body(seq)?.is_none());
            if is_lost {
                let lost =
                    self.lost.entry(seq).or_insert_with(|| LostRecord { seq, ..LostRecord::default() });
                lost.time_ms = lost.time_ms.or(time_ms);
                lost.about.push(about());
                lost.about.dedup();
            }
            Ok(())
        };

        let sql = "SELECT t.pos, t.time, t.event_id, r.room_id FROM timeline t JOIN rooms r ON r.nid = t.room WHERE t.pos > 0";
        for_each_readable(witness, sql, |(pos, time, event, room): (i64, TimestampMs, String, String)| {
            note(Position(pos).seq(), Some(time), &|| format!("the event {event} in the room {room}"))
        })?;

        let sql = "SELECT pos, time, user, category FROM person_facts";
        for_each_readable(witness, sql, |(pos, time, user, category): (i64, TimestampMs, String, usize)| {
            let category = Category::ALL.get(category).copied().unwrap_or(Category::Discarded);
            note(Position(pos).seq(), Some(time), &|| format!("{category:?} of {user}"))
        })?;

        for_each_readable(witness, "SELECT seq, key FROM aggregates", |(seq, key): (Seq, String)| {
            note(seq, None, &|| {
                format!(
                    "the last change of {}",
                    key.get(1..).filter(|id| id.contains(['@', '!'])).unwrap_or(&key)
                )
            })
        })
    }
}

/// Each restore writes such a record, and compaction never removes it.
fn begins_epoch(seq: Seq, json: &[u8]) -> bool {
    let is_beginning = |fact: &Fact| matches!(fact, Fact::Log(LogFact::EpochBegan { .. }));

    String::from_utf8_lossy(json).contains("epoch_began")
        && decode(seq, json).is_ok_and(|record| record.facts.iter().any(is_beginning))
}

fn for_each_body(
    connection: &Connection,
    up_to: Seq,
    mut each: impl FnMut(Seq, &Body) -> Result<()>,
) -> Result<()> {
    let mut statement = connection.prepare("SELECT seq, body FROM log WHERE seq <= ?1")?;

    let mut rows = statement.query([up_to])?;
    while let Some(row) = rows.next()? {
        each(row.get(0)?, &row.get(1)?)?;
    }

    Ok(())
}

/// Passes on the rows of a query, as far as the damaged database delivers them.
fn for_each_readable<T>(witness: &Connection, sql: &str, each: impl FnMut(T) -> Result<()>) -> Result<()>
where
    T: for<'a> TryFrom<&'a rusqlite::Row<'a>, Error = rusqlite::Error>,
{
    let Ok(mut statement) = witness.prepare(sql) else { return Ok(()) };
    let Ok(rows) = statement.query_map([], |row| T::try_from(row)) else { return Ok(()) };

    rows.map_while(std::result::Result::ok).try_for_each(each)
}
