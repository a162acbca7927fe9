//! Messages wait in the order of the log before they are added to the files of their senders. Otherwise, each commit would
//! write one more page for each sender (decision 0057).

use std::collections::{BTreeMap, btree_map::Entry};

use alphorn_model::{Aggregate, Record, Seq, TimestampMs, data_map::Category};
use rusqlite::Connection;

use super::{PersonEntry, entry};
use crate::{Reader, Result};

/// Messages are filed after this many records, and after any record of a room with more facts than this. So few of them wait.
pub(crate) const RECORDS_PER_BATCH: Seq = 1_024;
const FACTS_PER_RECORD_MAX: usize = 4;

/// The waiting messages of people with an account.
const MESSAGES: &str = "FROM person_pending p CROSS JOIN accounts a ON a.user = p.user";
const ROOM: &str = "(SELECT nid FROM rooms WHERE room_id = p.room_id)";

pub(crate) fn add(
    connection: &Connection,
    pos: i64,
    user: &str,
    room_id: Option<&str>,
    time: TimestampMs,
) -> Result<()> {
    let sql = "INSERT OR IGNORE INTO person_pending VALUES (?1, ?2, ?3, ?4)";
    connection.prepare_cached(sql)?.execute((pos, user, room_id, time))?;
    Ok(())
}

/// Returns the messages of a person that wait.
pub(super) fn of_person(reader: &Reader<'_>, user: &str) -> Result<Vec<PersonEntry>> {
    let sql = format!("SELECT ?2, p.pos, {ROOM}, p.time {MESSAGES} WHERE p.user = ?1 ORDER BY p.pos");
    reader.all(&sql, (user, Category::Messages as u8), entry)
}

/// Returns true if the messages that wait are filed after a record.
pub(crate) fn is_due(seq: Seq, record: &Record) -> bool {
    seq.is_multiple_of(RECORDS_PER_BATCH)
        || (matches!(record.aggregate, Aggregate::Room(_)) && record.facts.len() > FACTS_PER_RECORD_MAX)
}

/// Moves the messages that wait to the files of their senders.
pub(crate) fn file(connection: &Connection) -> Result<()> {
    let (reader, category) = (Reader::new(connection, None), Category::Messages as u8);
    let mut by_user = BTreeMap::<String, Vec<(i64, Option<String>, i64)>>::new();
    reader.all("SELECT user, pos, room_id, time FROM person_pending ORDER BY pos", [], |row| {
        by_user.entry(row.get(0)?).or_default().push((row.get(1)?, row.get(2)?, row.get(3)?));
        Ok(())
    })?;
    let mut nids = BTreeMap::<Option<String>, Option<i64>>::new();
    let mut insert =
        connection.prepare_cached("INSERT OR IGNORE INTO person_facts VALUES (?1, ?2, ?3, ?4, ?5, 1)")?;
    for (user, messages) in by_user {
        if !reader.statement("SELECT 1 FROM accounts WHERE user = ?1")?.exists([&user])? {
            continue;
        }
        for (pos, room_id, time) in messages {
            let nid = match nids.entry(room_id) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(new) => {
                    let nid = reader
                        .one("SELECT nid FROM rooms WHERE room_id = ?1", [new.key()], |row| row.get(0))?;
                    *new.insert(nid)
                }
            };
            insert.execute((&user, category, pos, nid, time))?;
        }
    }
    connection.prepare_cached("DELETE FROM person_pending")?.execute([])?;
    Ok(())
}
