//! Where the same facts result in other rows than in version 1.2.0: the rooms of redactions, the ends of permanent purges,
//! the erasures to announce, and the words of edits.

use alphorn_model::{Fact, Position, Seq, data_map::Category, fact::RoomFact};
use rusqlite::Connection;

use crate::{
    Origin, Reader, Result, StoreError, Write,
    index::{announcements, search},
    progress::Reporter,
};

/// The format and the fingerprint of its tables.
pub(super) const LAYOUT: (u32, &str) = (11, "988592abe082ab1b");

const EVENTS_PER_TRANSACTION: usize = 50_000;

pub(super) fn upgrade(connection: &Connection, reporter: Reporter) -> Result<()> {
    let write = Write {
        connection,
        seq: Reader::new(connection, None).applied()?,
        pos: Position::END,
        time: 0,
        node: 0,
        subject: "",
        origin: Origin::Log,
        transactions: None,
    };

    let sql = "SELECT 1 FROM history_purges WHERE permanent";
    if write.reader().one(sql, [], |_| Ok(()))?.is_some() {
        let why = "only a rebuild can derive where a permanent purge of history has ended".to_owned();
        return Err(StoreError::Record { seq: write.seq, why });
    }

    if has_announcements(&write.reader())? {
        let why = "only a rebuild can tell which erasures a newer node has announced".to_owned();
        return Err(StoreError::Record { seq: write.seq, why });
    }

    let transaction = connection.unchecked_transaction()?;
    write.run("UPDATE redactions SET room = e.room FROM events e WHERE e.event_id = target", [])?;
    queue_announcements(&write)?;
    transaction.commit()?;

    index_edits(&write, reporter)
}

/// Version 1.2 takes an announcement for a deletion by the erased person. It meets one during the upgrade of a cluster, or
/// after going back.
fn has_announcements(reader: &Reader<'_>) -> Result<bool> {
    let sql = "SELECT f.pos FROM erasures e CROSS JOIN person_facts f \
               WHERE f.user = e.user AND f.room IS NOT NULL AND f.pos > e.pos";

    for position in reader.all(sql, [], |row| row.get(0).map(Position))? {
        let record = reader.record(position.seq())?;
        let fact = record.as_ref().and_then(|record| record.facts.get(position.index()));
        if matches!(fact, Some(Fact::Room(RoomFact::Event(event))) if event.announces_erasure()) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Finds the events that erasures have removed. Devices still have them.
fn queue_announcements(write: &Write<'_>) -> Result<()> {
    let reader = write.reader();
    let sql = "SELECT f.user, f.pos FROM erasures e CROSS JOIN person_facts f \
               WHERE f.user = e.user AND f.category IN (?1, ?2) AND f.erasable = 0 AND f.room IS NOT NULL";
    let categories = (Category::Messages as u8, Category::Rooms as u8);

    for (user, position) in reader.all(sql, categories, |row| <(String, i64)>::try_from(row))? {
        if let Some(event_id) = reader.event_id_at(Position(position))? {
            announcements::add(&Write { subject: &user, ..*write }, &event_id)?;
        }
    }
    Ok(())
}

/// Indexes each edit by its new text.
fn index_edits(write: &Write<'_>, mut reporter: Reporter) -> Result<()> {
    let reader = write.reader();
    let sql = "SELECT r.pos, coalesce((SELECT u.pos FROM unlisted_events u WHERE u.past = r.pos), r.pos) \
               FROM relations r WHERE r.rel_type = 'm.replace' AND r.kind = 'm.room.message' ORDER BY r.pos";
    let edits = reader.all(sql, [], |row| Ok((Position(row.get(0)?), Position(row.get(1)?))))?;
    let last_segment: Seq = write.seq - write.seq % search::RECORDS_PER_SEGMENT;

    let mut done = 0;
    for part in edits.chunks(EVENTS_PER_TRANSACTION) {
        let transaction = write.connection.unchecked_transaction()?;
        for &(pos, in_log) in part {
            search::add_again(&Write { pos, ..*write }, &reader, in_log > Position::end_of(last_segment))?;
            done += 1;
            reporter.show(done, edits.len() as u64);
        }
        transaction.commit()?;
    }
    Ok(())
}
