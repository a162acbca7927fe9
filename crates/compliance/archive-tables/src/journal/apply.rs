//! Derives the tables of the journal.

use alphorn_model::{
    Position, TimestampMs,
    fact::{JournalPart, JournalSegment},
};
use alphorn_store::{Result, Write};

use super::{is_class_archived, segments::bounded};
use crate::prelude::*;

/// Queues the archive's sealed keys that are being stored, so that the journal copies those of an archived room.
pub(crate) fn add_receipt(write: &Write<'_>, room: &str) -> Result<()> {
    let reader = write.reader();
    if let Some(room) = reader.room(room)?
        && is_class_archived(&reader, room.class.as_deref())?
    {
        write.run("INSERT OR IGNORE INTO journal_receipts VALUES (?1, ?2)", (room.nid, write.pos.0))?;
    }
    Ok(())
}

/// Queues an upload if its user is in an archived room, for the class that keeps longest. The server cannot see to which
/// files encrypted messages refer.
pub(crate) fn add_upload(write: &Write<'_>, user: &str) -> Result<()> {
    let reader = write.reader();
    let mut classes = reader.classes()?;
    classes.retain(|stored| !stored.class.archive.is_none());
    if classes.is_empty() {
        return Ok(());
    }
    let joined: Vec<String> = reader.all(
        "SELECT DISTINCT r.class FROM members m INDEXED BY members_by_user CROSS JOIN rooms r ON r.nid = m.room \
         WHERE m.user = ?1 AND m.membership = 0 AND r.class IS NOT NULL",
        [user],
        |row| row.get(0),
    )?;
    classes.retain(|stored| joined.contains(&stored.id));
    if let Some(longest) = classes.iter().max_by_key(|one| one.class.lifetime_ms.unwrap_or(TimestampMs::MAX))
    {
        let row = (write.subject, &longest.id, write.pos.0, user, write.time);
        write.run("INSERT OR IGNORE INTO journal_uploads VALUES (?1, ?2, ?3, ?4, ?5)", row)?;
    }
    Ok(())
}

/// Notes up to where the journal must still copy a room that gets the class `new`. Call it before the change.
pub(crate) fn end_room(write: &Write<'_>, room: &str, new: Option<&str>) -> Result<()> {
    let reader = write.reader();
    let Some(room) = reader.room(room)? else { return Ok(()) };
    if is_class_archived(&reader, new)? {
        return write.run("DELETE FROM journal_ends WHERE room = ?1", [room.nid]).map(drop);
    }
    match room.class {
        Some(class) if is_class_archived(&reader, Some(&class))? => add_end(write, room.nid, &class),
        _ => Ok(()),
    }
}

/// Like [`end_room`], for the rooms of a class whose rules are saved. Call it before the change.
pub(crate) fn end_class(write: &Write<'_>, class: &str, is_archived: bool) -> Result<()> {
    let reader = write.reader();
    if is_archived {
        let sql = "DELETE FROM journal_ends WHERE (SELECT class FROM rooms WHERE nid = room) = ?1";
        return write.run(sql, [class]).map(drop);
    }
    if is_class_archived(&reader, Some(class))? {
        let sql = "SELECT nid FROM rooms INDEXED BY rooms_by_class_and_nid WHERE class = ?1";
        for nid in reader.all(sql, [class], |row| row.get(0))? {
            add_end(write, nid, class)?;
        }
    }
    Ok(())
}

fn add_end(write: &Write<'_>, nid: i64, class: &str) -> Result<()> {
    if !write.reader().journal_pending(nid, Position::START, 1)?.is_empty() {
        write.run("INSERT OR REPLACE INTO journal_ends VALUES (?1, ?2, ?3)", (nid, class, write.pos.0))?;
    }
    Ok(())
}

/// Adds a segment, if it is the next one.
pub(crate) fn confirm(write: &Write<'_>, segment: &JournalSegment) -> Result<()> {
    let totals = write.reader().journal_totals()?;
    if segment.number != totals.segments + 1 {
        return Ok(());
    }
    let entries = segment.parts.iter().map(|part| part.last.saturating_add(1).saturating_sub(part.first));
    let entries = entries.fold(totals.entries, u64::saturating_add);
    let until = segment.parts.iter().map(|part| part.until_ms).max().unwrap_or(0);
    write.run(
        "INSERT INTO journal_segments VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, 0, 0)",
        (
            segment.number,
            &segment.head,
            &segment.class,
            bounded(segment.written_at_ms),
            bounded(until),
            bounded(segment.keep_until_ms),
            bounded(entries),
        ),
    )?;
    for part in &segment.parts {
        add_part(write, segment.number, part)?;
    }
    for id in &segment.files {
        write.run("INSERT OR REPLACE INTO journal_files VALUES (?1, ?2)", (id, segment.number))?;
        write.run("DELETE FROM journal_uploads WHERE id = ?1", [id])?;
    }
    Ok(())
}

fn add_part(write: &Write<'_>, segment: u64, part: &JournalPart) -> Result<()> {
    let (first, last, confirmed) = (bounded(part.first), bounded(part.last), part.confirmed.0);
    write.run(
        "INSERT OR REPLACE INTO journal_parts VALUES (?1, ?2, ?3, ?4, ?5)",
        (&part.chain, first, last, segment, bounded(part.from_ms)),
    )?;
    write.run(
        "INSERT INTO journal_chains VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT (chain) DO UPDATE SET entries = ?2, \
         last_hash = ?3, time = ?4, confirmed = max(confirmed, ?5)",
        (&part.chain, last, &part.last_hash, bounded(part.until_ms), confirmed),
    )?;
    let reader = write.reader();
    let Some(nid) = reader.room(&part.chain)?.map(|room| room.nid) else { return Ok(()) };
    write.run("DELETE FROM journal_receipts WHERE room = ?1 AND pos <= ?2", (nid, confirmed))?;
    if reader.journal_pending(nid, Position::START, 1)?.is_empty() {
        write.run("DELETE FROM journal_ends WHERE room = ?1", [nid])?;
    }
    Ok(())
}

pub(crate) fn stamp(write: &Write<'_>, number: u64) -> Result<()> {
    write.run("UPDATE journal_segments SET stamped = 1 WHERE number = ?1", [bounded(number)]).map(drop)
}

/// Replaces the parts of a segment by ranges of disposed entries.
pub(crate) fn dispose(write: &Write<'_>, number: u64, is_deleted: bool) -> Result<()> {
    let (reader, number) = (write.reader(), bounded(number));
    let sql =
        "SELECT chain, first, last FROM journal_parts INDEXED BY journal_parts_by_segment WHERE segment = ?1";
    let parts: Vec<(String, i64, i64)> = reader.all(sql, [number], |row| row.try_into())?;
    for (chain, first, last) in parts {
        let sql = "SELECT first, last FROM journal_gaps WHERE chain = ?1 AND first < ?2 ORDER BY first DESC LIMIT 1";
        let before: Option<(i64, i64)> = reader.one(sql, (&chain, first), |row| row.try_into())?;
        let start = before.filter(|(_, end)| *end == first - 1).map_or(first, |(start, _)| start);
        let sql = "SELECT last FROM journal_gaps WHERE chain = ?1 AND first = ?2 + 1";
        let end: i64 = reader.one(sql, (&chain, last), |row| row.get(0))?.unwrap_or(last);
        write.run("DELETE FROM journal_gaps WHERE chain = ?1 AND first = ?2 + 1", (&chain, last))?;
        write.run("INSERT OR REPLACE INTO journal_gaps VALUES (?1, ?2, ?3)", (&chain, start, end))?;
    }
    write.run("DELETE FROM journal_parts WHERE segment = ?1", [number])?;
    write.run("DELETE FROM journal_files WHERE segment = ?1", [number])?;
    let sql = "UPDATE journal_segments SET state = max(state, ?2) WHERE number = ?1";
    write.run(sql, (number, 1 + i64::from(is_deleted))).map(drop)
}
