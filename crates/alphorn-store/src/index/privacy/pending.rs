//! Messages wait in the order of the log before they are added to the files of their senders. Otherwise, each commit would
//! write one more page for each sender (decision 0057).

use alphorn_model::{Record, Seq, TimestampMs, data_map::Category};
use rusqlite::Connection;

use super::{PersonEntry, entry};
use crate::{Reader, Result};

/// Messages are filed after this many records, and after any record with more facts than this. So few of them wait.
const RECORDS_PER_BATCH: Seq = 1_024;
const FACTS_PER_RECORD_MAX: usize = 4;

/// The waiting messages of people with an account.
const MESSAGES: &str = "FROM person_pending p CROSS JOIN accounts a ON a.user = p.user";
const ROOM: &str = "(SELECT nid FROM rooms WHERE room_id = p.room_id)";

pub(super) fn add(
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

/// Files the messages that wait, if that is due after a record.
pub(super) fn file_if_due(connection: &Connection, seq: Seq, record: &Record) -> Result<()> {
    let is_due = seq.is_multiple_of(RECORDS_PER_BATCH) || record.facts.len() > FACTS_PER_RECORD_MAX;
    if is_due { file(connection) } else { Ok(()) }
}

/// Moves the messages that wait to the files of their senders.
pub(super) fn file(connection: &Connection) -> Result<()> {
    let sql = format!(
        "INSERT OR IGNORE INTO person_facts SELECT p.user, ?1, p.pos, \
         row_number() OVER (PARTITION BY p.user ORDER BY p.pos) + coalesce((SELECT number FROM person_facts \
         WHERE user = p.user AND category = ?1 ORDER BY pos DESC LIMIT 1), 0), {ROOM}, p.time, 1 {MESSAGES}"
    );
    connection.prepare_cached(&sql)?.execute([Category::Messages as u8])?;
    connection.prepare_cached("DELETE FROM person_pending")?.execute([])?;
    Ok(())
}
