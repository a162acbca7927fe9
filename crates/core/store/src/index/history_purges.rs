//! Purges of a room's oldest history (`docs/decisions/0092`). A purged message keeps its row in the timeline, so that
//! retention and redactions still find it. If it is fetched again, its position leads to the fact with the new copy.
//!
//! A rebuild applies facts that have lost their content already. So the facts name the messages, and no row depends on
//! whether the content is still there.

use alphorn_model::{OwnedEventId, Position, TimestampMs, fact::EventFact};
use serde_json::Value;

use super::{
    Write, events, media, relations, retention, search, sticky_events,
    timeline::{Head, PURGED, WITHDRAWN, mark},
};
use crate::{Reader, Result, StoreError};

/// The state of a purge of history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PurgeStatus {
    /// It is in progress.
    Active = 0,
    /// It is complete.
    Complete = 1,
    /// It has stopped, because a class or the journal protects the room.
    Failed = 2,
}

/// A purge of history.
#[derive(Debug, Clone)]
pub struct HistoryPurge {
    /// The id.
    pub id: String,
    /// The numeric id of the room.
    pub room: i64,
    /// The last position that it may reach.
    pub up_to: Position,
    /// It ends before the first event that is later than this.
    pub until_ms: Option<TimestampMs>,
    /// Whether all messages are deleted permanently.
    pub is_permanent: bool,
    /// The last position that was examined.
    pub done: Position,
    /// The state.
    pub status: PurgeStatus,
}

/// A row of a timeline, whether or not clients receive its event.
#[derive(Debug, Clone)]
pub struct HistoryRow {
    /// The position.
    pub position: Position,
    /// The event id.
    pub event_id: String,
    /// When the event was stored, or sent if it is history of another server.
    pub time: TimestampMs,
    /// Whether it is a state event.
    pub is_state: bool,
    /// Whether it is neither redacted nor purged.
    pub is_intact: bool,
}

/// The next part of a purged history.
#[derive(Debug, Clone, Default)]
pub struct PurgedPage {
    /// The messages that can be fetched again, in the order of paging.
    pub messages: Vec<(Position, OwnedEventId)>,
    /// The token at which the part ends, if the purged history continues there.
    pub end: Option<Position>,
}

const COLUMNS: &str = "id, room, up_to, until_ms, permanent, done, status";

fn history_purge(row: &rusqlite::Row<'_>) -> rusqlite::Result<HistoryPurge> {
    Ok(HistoryPurge {
        id: row.get(0)?,
        room: row.get(1)?,
        up_to: Position(row.get(2)?),
        until_ms: row.get(3)?,
        is_permanent: row.get(4)?,
        done: Position(row.get(5)?),
        status: match row.get::<_, i64>(6)? {
            0 => PurgeStatus::Active,
            1 => PurgeStatus::Complete,
            _ => PurgeStatus::Failed,
        },
    })
}

impl Reader<'_> {
    /// Returns a purge of history by its id.
    pub fn history_purge(&self, id: &str) -> Result<Option<HistoryPurge>> {
        self.one(&format!("SELECT {COLUMNS} FROM history_purges WHERE id = ?1"), [id], history_purge)
    }

    /// Returns at most `limit` purges that are in progress, of the rooms from `room` on.
    pub fn active_history_purges(&self, room: i64, limit: usize) -> Result<Vec<HistoryPurge>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM history_purges INDEXED BY history_purges_active WHERE status = 0 AND room >= ?1 \
             ORDER BY room LIMIT ?2"
        );
        self.all(&sql, (room, limit), history_purge)
    }

    /// Returns at most `limit` rows of a timeline in `(after, up_to]`, oldest first.
    pub fn history_rows(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<Vec<HistoryRow>> {
        self.all(
            "SELECT pos, event_id, time, state, redacted = 0 FROM timeline WHERE room = ?1 AND pos > ?2 AND pos <= ?3 \
             ORDER BY pos LIMIT ?4",
            (room, after.0, up_to.0, limit),
            |row| {
                Ok(HistoryRow {
                    position: Position(row.get(0)?),
                    event_id: row.get(1)?,
                    time: row.get(2)?,
                    is_state: row.get(3)?,
                    is_intact: row.get(4)?,
                })
            },
        )
    }

    /// Returns the files to which the event at a position refers, as `server/id`.
    pub fn media_used_at(&self, position: Position) -> Result<Vec<String>> {
        self.all("SELECT media FROM media_uses WHERE pos = ?1", [position.0], |row| row.get(0))
    }

    /// Returns the position and time of a message whose content can be restored.
    pub fn purged_message(&self, room: i64, event_id: &str) -> Result<Option<(Position, TimestampMs)>> {
        self.one(
            "SELECT t.pos, t.time FROM events e CROSS JOIN timeline t WHERE e.event_id = ?1 AND e.room = ?2 \
             AND t.room = e.room AND t.pos = e.pos AND t.redacted = ?3",
            (event_id, room, PURGED),
            |row| Ok((Position(row.get(0)?), row.get(1)?)),
        )
    }

    /// Returns the fact of a purged message, with the content of its latest copy.
    pub(super) fn with_restored_content(&self, fact: &EventFact, position: Position) -> Result<EventFact> {
        let copy = self.log_position(position)?.map(|copy| self.event_fact(copy)).transpose()?.flatten();
        Ok(match copy {
            Some((EventFact { pdu, kept_pdu, is_purged, .. }, _)) => {
                EventFact { pdu, kept_pdu, is_purged, ..fact.clone() }
            }
            None => fact.clone(),
        })
    }
}

pub(super) fn begin(
    write: &Write<'_>,
    nid: i64,
    id: &str,
    (up_to, until_ms): (Position, Option<TimestampMs>),
    is_permanent: bool,
) -> Result<()> {
    let until_ms = until_ms.map(|time| i64::try_from(time).unwrap_or(i64::MAX));
    let row = (id, nid, up_to.0, until_ms, is_permanent, Position::EARLIEST.0);
    write.run("INSERT OR IGNORE INTO history_purges VALUES (?1, ?2, ?3, ?4, ?5, ?6, 0, NULL)", row).map(drop)
}

/// Removes the contents of messages. The room may have become protected since the step was decided.
pub(super) fn step(
    write: &Write<'_>,
    id: &str,
    up_to: Position,
    positions: &[Position],
    is_last: bool,
) -> Result<()> {
    let reader = write.reader();
    let purge = reader.history_purge(id)?.filter(|purge| purge.status == PurgeStatus::Active);
    let Some(purge) = purge else { return Ok(()) };
    let Some(room) = reader.room_by_nid(purge.room)? else { return Ok(()) };
    if reader.is_history_protected(&room, write.time)? {
        return set_progress(write, &purge, purge.done, PurgeStatus::Failed);
    }
    for position in positions {
        let Some(event_id) = reader.event_id_at(*position)? else { continue };
        search::forget(write, *position)?;
        sticky_events::forget(write, room.nid, *position)?;
        super::self_destructs::forget(write, *position)?;
        media::remove_uses(write, *position)?;
        relations::forget(write, room.nid, &event_id, *position)?;
        mark(write, room.nid, &event_id, *position, if purge.is_permanent { WITHDRAWN } else { PURGED })?;
    }
    retention::remove_contents(write, room.nid, positions)?;
    retention::rewrite_events(write, positions, |_, fact| {
        fact.insert("is_purged".to_owned(), Value::Bool(true)).is_none()
    })?;
    if up_to > room.purged.unwrap_or(Position::EARLIEST) {
        write.run("UPDATE rooms SET purged = ?2 WHERE nid = ?1", (room.nid, up_to.0))?;
    }
    let status = if is_last { PurgeStatus::Complete } else { PurgeStatus::Active };
    set_progress(write, &purge, up_to, status)
}

/// Stores how far a purge has come. The end of a permanent one is news for devices that store messages.
fn set_progress(write: &Write<'_>, purge: &HistoryPurge, done: Position, status: PurgeStatus) -> Result<()> {
    let ended = (purge.is_permanent && status != PurgeStatus::Active).then_some(write.pos.0);
    if ended.is_some() {
        write
            .run("UPDATE rooms SET head = ?2 WHERE nid = ?1", (purge.room, Position::end_of(write.seq).0))?;
    }

    let sql = "UPDATE history_purges SET done = ?2, status = ?3, ended = ?4 WHERE id = ?1";
    write.run(sql, (&purge.id, done.0, status as i64, ended)).map(drop)
}

/// Gives a purged message its content back, at its old position.
pub(super) fn restore(write: &Write<'_>, nid: i64, fact: &EventFact) -> Result<()> {
    let head = Head::parse(fact).map_err(|why| StoreError::Record { seq: write.seq, why })?;
    let event_id = fact.event_id.as_str();
    let past = write.reader().purged_message(nid, event_id)?.map(|(position, _)| position);
    if let Some(past) = past {
        // A hold keeps the new copy from now on.
        retention::remove_originals(write, &[past])?;
        write.run("DELETE FROM kept_events WHERE room = ?1 AND pos = ?2", (nid, past.0))?;
        write.run("DELETE FROM former_media_uses WHERE pos = ?1", [past.0])?;
        write.run("DELETE FROM unlisted_events WHERE past = ?1", [past.0])?;
    }
    // In any case, retention finds the copy.
    let row = (nid, write.pos.0, past.map(|past| past.0));
    write.run("INSERT INTO unlisted_events VALUES (?1, ?2, 0, ?3)", row)?;
    let Some(past) = past else { return Ok(()) };
    mark(write, nid, event_id, past, 0)?;
    events::index_content(&Write { pos: past, ..*write }, nid, fact, &head).map(drop)
}
