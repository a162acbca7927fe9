//! Which facts are about which person, according to the [data map](alphorn_model::data_map), and the state of erasures.

mod erase;
pub(crate) mod pending;

use std::collections::HashMap;

use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq, TimestampMs,
    data_map::{Category, subjects_of},
    fact::{AccountFact, PrivacyFact, RoomFact},
};
use rusqlite::{Connection, Row};
use serde_json::Value;

use super::{Write, retention, search};
use crate::{Reader, Result, StoreError};

/// A fact in the file of a person.
#[derive(Debug, Clone, Copy)]
pub struct PersonEntry {
    /// The category.
    pub category: Category,
    /// The position of the fact.
    pub position: Position,
    /// The numeric id of the room, if the fact is an event or a receipt.
    pub room: Option<i64>,
    /// When the fact was written, or when an imported event was sent.
    pub time: TimestampMs,
}

/// The erasure of a person.
#[derive(Debug, Clone)]
pub struct Erasure {
    /// The user id.
    pub user: String,
    /// When the account was created. After a restore, another person can have the same user id.
    pub account_created_at: TimestampMs,
    /// When it was requested.
    pub requested_at: TimestampMs,
    /// The request or new fact that has not been considered yet.
    pub due: Option<Position>,
    /// The number of facts that had to be kept when they were last examined.
    pub deferred: u64,
    /// When it was complete for the first time.
    pub completed_at: Option<TimestampMs>,
    /// The position of the request or of the completion.
    pub changed: Position,
    /// Whether devices have yet to learn of some erased events.
    pub is_unannounced: bool,
}

/// Says which facts of one person must be kept because of legal holds, classes and the journal.
pub struct KeepRules {
    is_person_held: bool,
    /// The time from which on the events of each room must be kept, and the first position that the journal lacks.
    kept_from: HashMap<i64, (TimestampMs, Position)>,
}

impl KeepRules {
    /// Reads the rules for a person.
    ///
    /// # Errors
    /// If the store fails.
    pub fn read(reader: &Reader<'_>, user: &str) -> Result<Self> {
        Ok(Self { is_person_held: reader.is_person_held(user)?, kept_from: HashMap::new() })
    }

    /// Returns true if a fact must be kept at a time.
    ///
    /// # Errors
    /// If the store fails.
    pub fn keeps(&mut self, reader: &Reader<'_>, entry: &PersonEntry, now: TimestampMs) -> Result<bool> {
        let Some(room) = entry.room.filter(|_| !self.is_person_held) else { return Ok(self.is_person_held) };
        let (kept_from, pending_from) = match self.kept_from.get(&room) {
            Some(known) => *known,
            None if reader.is_room_held(room)? => (0, Position::END),
            None => (
                reader.destroyable_until(room, now)?.unwrap_or(TimestampMs::MAX),
                reader.first_awaited(room, Position::START)?.unwrap_or(Position::END),
            ),
        };
        self.kept_from.insert(room, (kept_from, pending_from));
        Ok(entry.time >= kept_from || entry.position >= pending_from)
    }
}

const ENTRIES: &str = "SELECT category, pos, room, time FROM person_facts WHERE user = ?1";

fn entry(row: &Row<'_>) -> rusqlite::Result<PersonEntry> {
    let category = Category::ALL.get(row.get::<_, usize>(0)?).ok_or(rusqlite::Error::InvalidQuery)?;
    Ok(PersonEntry {
        category: *category,
        position: Position(row.get(1)?),
        room: row.get(2)?,
        time: row.get(3)?,
    })
}

const ERASURES: &str = "SELECT user, (SELECT created_at FROM accounts a WHERE a.user = erasures.user), requested_at, \
                        due, deferred, completed_at, pos, \
                        EXISTS (SELECT 1 FROM unannounced_erasures u WHERE u.user = erasures.user) FROM erasures";

fn erasure(row: &Row<'_>) -> rusqlite::Result<Erasure> {
    Ok(Erasure {
        user: row.get(0)?,
        account_created_at: row.get::<_, Option<_>>(1)?.unwrap_or(0),
        requested_at: row.get(2)?,
        due: row.get::<_, Option<i64>>(3)?.map(Position),
        deferred: row.get(4)?,
        completed_at: row.get(5)?,
        changed: Position(row.get(6)?),
        is_unannounced: row.get(7)?,
    })
}

impl Reader<'_> {
    /// Returns at most `limit` facts of a person after a place, by category and position. With `only_erasable`, those
    /// are left out from which an erasure removes nothing more.
    pub fn person_entries(
        &self,
        user: &str,
        after: Option<(Category, Position)>,
        only_erasable: bool,
        limit: usize,
    ) -> Result<Vec<PersonEntry>> {
        let (category, position) = after.map_or((0, 0), |(category, position)| (category as u8, position.0));
        let sql = format!(
            "{ENTRIES} AND (category, pos) > (?2, ?3) AND erasable >= ?4 ORDER BY category, pos LIMIT ?5"
        );
        let mut entries = self.all(&sql, (user, category, position, only_erasable, limit), entry)?;
        let place = |entry: &PersonEntry| (entry.category as u8, entry.position.0);
        entries.extend(
            pending::of_person(self, user)?.into_iter().filter(|entry| place(entry) > (category, position)),
        );
        entries.sort_by_key(place);
        entries.truncate(limit);
        Ok(entries)
    }

    /// Returns the number of a person's facts in a category.
    pub fn person_count(&self, user: &str, category: Category) -> Result<u64> {
        let sql = "SELECT count(*) FROM person_facts WHERE user = ?1 AND category = ?2";
        let count: u64 = self.one(sql, (user, category as u8), |row| row.get(0))?.unwrap_or(0);
        let pending = if category == Category::Messages { pending::of_person(self, user)?.len() } else { 0 };
        Ok(count + pending as u64)
    }

    /// Returns the numeric ids of at most `limit` rooms in which a person has or had any membership.
    pub fn rooms_of_person(&self, user: &str, limit: usize) -> Result<Vec<i64>> {
        let sql = "SELECT room FROM members INDEXED BY members_by_user WHERE user = ?1 LIMIT ?2";
        self.all(sql, (user, limit), |row| row.get(0))
    }

    /// Returns a record as JSON, and its size in bytes. It is never read from the cache, which can have erased content.
    pub fn record_json(&self, seq: Seq) -> Result<(Value, usize)> {
        let body = self.stored_body(seq)?;
        let body = body.ok_or_else(|| StoreError::Inconsistent(format!("record {seq} is missing")))?;
        let body = self.json_of(seq, &body)?;
        Ok((retention::parse_record(seq, &body)?, body.len()))
    }

    /// Returns the erasure of a person, if one was requested.
    pub fn erasure(&self, user: &str) -> Result<Option<Erasure>> {
        self.one(&format!("{ERASURES} WHERE user = ?1"), [user], erasure)
    }

    /// Returns at most `limit` erasures that were requested or completed after a position, in that order.
    pub fn erasures_after(&self, after: Position, limit: usize) -> Result<Vec<Erasure>> {
        self.all(&format!("{ERASURES} WHERE pos > ?1 ORDER BY pos LIMIT ?2"), (after.0, limit), erasure)
    }

    /// Returns at most `limit` erasures that are due or deferred, after `user` in alphabetical order.
    pub fn open_erasures(&self, user: &str, limit: usize) -> Result<Vec<Erasure>> {
        let sql = format!(
            "{ERASURES} INDEXED BY erasures_open WHERE (due IS NOT NULL OR deferred > 0) AND user > ?1 \
             ORDER BY user LIMIT ?2"
        );
        self.all(&sql, (user, limit), erasure)
    }
}

/// Adds the facts of a record to the files of the people whom they concern. A rejected record has no effect, but the log
/// contains its data, too.
pub(crate) fn add_record(
    connection: &Connection,
    seq: Seq,
    record: &Record,
    is_accepted: bool,
) -> Result<()> {
    // One query is faster than an update for each fact that finds nothing.
    let has_erasures =
        Reader::new(connection, None).one("SELECT 1 FROM erasures LIMIT 1", [], |_| Ok(()))?.is_some();
    for (index, fact) in record.facts.iter().enumerate() {
        let pos = Position::new(seq, index).0;
        let (room, time) = match (fact, &record.aggregate) {
            // It has the name of the erased person, but is the server's, and must last.
            (Fact::Room(RoomFact::Event(event)), _) if event.announces_erasure() => continue,
            (Fact::Room(RoomFact::Event(event)), Aggregate::Room(room)) => {
                (Some(room.as_str()), event.original_time.unwrap_or(record.time))
            }
            (Fact::Account(AccountFact::ReceiptMoved { room, .. }), _) => (Some(room.as_str()), record.time),
            _ => (None, record.time),
        };
        for subject in subjects_of(&record.aggregate, fact) {
            let category = if is_accepted { subject.category } else { Category::Discarded };
            if category == Category::Messages && subject.is_erasable {
                pending::add(connection, pos, &subject.user, room, time)?;
            } else {
                connection
                    .prepare_cached(
                        "INSERT OR IGNORE INTO person_facts SELECT user, ?2, ?3, \
                         (SELECT nid FROM rooms WHERE room_id = ?4), ?5, ?6 FROM accounts WHERE user = ?1",
                    )?
                    .execute((&subject.user, category as u8, pos, room, time, subject.is_erasable))?;
            }
            // Imports and other sites can bring data back. Invites do not count, because anybody can send them.
            if has_erasures && subject.is_erasable && subject.category != Category::Rooms {
                let sql = "UPDATE erasures SET due = ?2 WHERE user = ?1";
                connection.prepare_cached(sql)?.execute((&subject.user, pos))?;
            }
        }
    }
    if pending::is_due(seq, record) { pending::file(connection) } else { Ok(()) }
}

pub(super) fn apply(write: &Write<'_>, fact: &PrivacyFact) -> Result<()> {
    pending::file(write.connection)?;
    match fact {
        PrivacyFact::ErasureRequested {} => write.run(
            "INSERT INTO erasures VALUES (?1, ?2, ?3, ?2, 0, NULL) ON CONFLICT (user) DO UPDATE SET due = ?2",
            (write.subject, write.pos.0, write.time),
        ),
        PrivacyFact::ContentErased { positions } => return erase::erase(write, positions),
        PrivacyFact::SearchCompacted {} => return search::compact(write.connection),
        PrivacyFact::ErasureEnded { up_to, deferred } => write.run(
            "UPDATE erasures SET due = iif(due > ?2, due, NULL), deferred = ?3, \
             pos = iif(?3 = 0 AND completed_at IS NULL, ?4, pos), \
             completed_at = coalesce(completed_at, iif(?3 = 0, ?5, NULL)) WHERE user = ?1",
            (write.subject, up_to.0, deferred, write.pos.0, write.time),
        ),
    }
    .map(drop)
}
