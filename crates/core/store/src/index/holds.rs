//! Legal holds: which rooms they cover, and the events that they keep (`docs/decisions/0083`). An event under a hold
//! expires like any other, except that its record keeps the original in a field which only the export of a hold reads.

mod files;
#[cfg(test)]
mod tests;

use alphorn_model::{
    Position, RawJson, TimestampMs,
    compliance::Hold,
    fact::{EventFact, Placement},
};

pub use self::files::MediaRemoval;
use super::{Write, file_references, protection::extend_protection, timeline::Head};
use crate::sql::{from_json, to_json};
use crate::{Reader, Result};

/// Kept events that one fact examines after a release.
const EVENTS_PER_STEP_MAX: usize = 200;

/// Selects the holds `h` that cover the room and time of a kept event `k`.
const COVERING: &str = "SELECT 1 FROM held_rooms r JOIN holds h ON h.id = r.hold \
                        WHERE r.room = k.room AND k.latest >= h.from_ms AND k.earliest <= h.until_ms";

/// A legal hold.
#[derive(Debug, Clone)]
pub struct StoredHold {
    /// The id.
    pub id: String,
    /// The position of the fact that placed it.
    pub position: Position,
    /// What it keeps.
    pub hold: Hold,
    /// The records manager who placed it; `None` for the command line.
    pub placed_by: Option<String>,
    /// Since when it is in force.
    pub placed_at: TimestampMs,
    /// When it was released.
    pub released_at: Option<TimestampMs>,
    /// The number of rooms that it covers, or covered when it was released.
    pub rooms: u64,
}

/// An event as it was sent, whether or not members can still see it.
#[derive(Debug, Clone)]
pub struct OriginalEvent {
    /// The event id.
    pub event_id: String,
    /// The event in the federation format.
    pub pdu: RawJson,
    /// When it was sent.
    pub sent_at: TimestampMs,
    /// The earliest and the latest time at which it can have been sent.
    pub possible_times: (TimestampMs, TimestampMs),
    /// Whether it has expired, and only a hold keeps it.
    pub is_expired: bool,
    /// The files to which it refers, as `server/id`.
    pub files: Vec<String>,
}

const COLUMNS: &str = "id, pos, hold, placed_by, placed_at, released_at, rooms";

fn stored_hold(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredHold> {
    Ok(StoredHold {
        id: row.get(0)?,
        position: Position(row.get(1)?),
        hold: from_json(row, 2)?,
        placed_by: row.get(3)?,
        placed_at: row.get(4)?,
        released_at: row.get(5)?,
        rooms: row.get(6)?,
    })
}

impl Reader<'_> {
    /// Returns a hold by its id.
    pub fn hold(&self, id: &str) -> Result<Option<StoredHold>> {
        self.one(&format!("SELECT {COLUMNS} FROM holds WHERE id = ?1"), [id], stored_hold)
    }

    /// Returns at most `limit` holds that are in force, or released ones, newest first.
    pub fn holds(&self, released: bool, limit: usize) -> Result<Vec<StoredHold>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM holds INDEXED BY holds_by_pos WHERE released = ?1 ORDER BY pos DESC LIMIT ?2"
        );
        self.all(&sql, (released, limit), stored_hold)
    }

    /// Returns true if a hold in force names a person.
    pub fn is_person_held(&self, user: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM held_people WHERE user = ?1 LIMIT 1", [user], |_| Ok(()))?.is_some())
    }

    /// Returns true if a hold in force covers a room, for any period.
    pub fn is_room_held(&self, nid: i64) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM held_rooms WHERE room = ?1 LIMIT 1", [nid], |_| Ok(()))?.is_some())
    }

    /// Returns the ids of the holds that cover what was sent to a room between two times.
    fn holds_of_room_at(
        &self,
        nid: i64,
        (earliest, latest): (TimestampMs, TimestampMs),
    ) -> Result<Vec<String>> {
        self.all(
            "SELECT h.id FROM held_rooms r JOIN holds h ON h.id = r.hold WHERE r.room = ?1 \
             AND ?3 >= h.from_ms AND ?2 <= h.until_ms",
            (nid, earliest, latest),
            |row| row.get(0),
        )
    }

    /// Returns the event at a position as it was sent. Only the export of a hold may pass it on.
    pub fn original_event(&self, position: Position) -> Result<Option<OriginalEvent>> {
        let Some((fact, time)) = self.event_fact(position)? else { return Ok(None) };
        let (sent_at, possible_times) = (sent_at(&fact, time), possible_times(&fact, time));
        let is_expired = fact.kept_pdu.is_some() || fact.is_purged;
        let pdu = fact.kept_pdu.unwrap_or(fact.pdu);
        let head = serde_json::from_str::<Head<'_>>(pdu.get()).ok();
        let files =
            head.map(|head| file_references::files(&head.kind, head.raw_content())).unwrap_or_default();
        let (event_id, files) = (fact.event_id.to_string(), files.into_iter().collect());
        Ok(Some(OriginalEvent { event_id, pdu, sent_at, possible_times, is_expired, files }))
    }

    /// Returns the numbers of expired events that only this hold keeps, and of their rooms. At most `limit` kept events
    /// are examined; the third value is false if there are more.
    pub fn events_kept_only_by(&self, hold: &str, limit: u64) -> Result<(u64, u64, bool)> {
        let sql = format!(
            "SELECT coalesce(sum(goes), 0), count(DISTINCT CASE WHEN goes THEN room END), count(*) < ?2 FROM \
             (SELECT k.room AS room, NOT EXISTS ({COVERING} AND h.id != ?1) AS goes \
              FROM held_rooms own INDEXED BY held_rooms_by_hold CROSS JOIN kept_events k ON k.room = own.room \
              WHERE own.hold = ?1 LIMIT ?2)"
        );
        let counts = self.one(&sql, (hold, limit), |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?;
        Ok(counts.unwrap_or((0, 0, true)))
    }

    /// Returns the ids of at most `limit` rooms whose kept events must be examined, because a hold was released.
    pub fn released_rooms(&self, limit: usize) -> Result<Vec<String>> {
        let sql = "SELECT r.room_id FROM released_rooms q CROSS JOIN rooms r ON r.nid = q.room ORDER BY q.room LIMIT ?1";
        self.all(sql, [limit], |row| row.get(0))
    }
}

const fn is_fetched_history(fact: &EventFact) -> bool {
    matches!(fact.placement, Placement::Backfilled | Placement::Missed)
}

/// Another server can state any time for its history. It is only certain that the event existed when it arrived.
const fn possible_times(fact: &EventFact, time: TimestampMs) -> (TimestampMs, TimestampMs) {
    (if is_fetched_history(fact) { 0 } else { time }, time)
}

/// Returns when an event was sent, as the timeline has it. `time` is that of its fact.
fn sent_at(fact: &EventFact, time: TimestampMs) -> TimestampMs {
    if !is_fetched_history(fact) {
        return time;
    }
    Head::parse(fact).ok().and_then(|head| head.origin_server_ts).unwrap_or(0).min(time)
}

pub(super) fn place(write: &Write<'_>, id: &str, hold: &Hold, by: Option<&str>) -> Result<()> {
    let bound = |time: TimestampMs| i64::try_from(time).unwrap_or(i64::MAX);
    let (from, until) = (hold.from_ms.map_or(0, bound), hold.until_ms.map_or(i64::MAX, bound));
    let mut rooms = 0;
    for user in &hold.people {
        write.run("INSERT OR IGNORE INTO held_people VALUES (?1, ?2)", (user, id))?;
        rooms += write.run(
            "INSERT OR IGNORE INTO held_rooms SELECT room, ?2 FROM members INDEXED BY members_by_user WHERE user = ?1",
            (user, id),
        )?;
    }
    for room in &hold.rooms {
        rooms += write.run(
            "INSERT OR IGNORE INTO held_rooms SELECT nid, ?2 FROM rooms WHERE room_id = ?1",
            (room, id),
        )?;
    }
    write.run(
        "INSERT OR REPLACE INTO holds VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, 0, NULL, ?8)",
        (id, write.pos.0, to_json(hold)?, from, until, by, write.time, rooms),
    )?;
    extend_protection(write)
}

/// Extends the holds of a person to a room in which the person has their first membership.
pub(super) fn add_member(write: &Write<'_>, nid: i64, user: &str) -> Result<()> {
    let sql = "SELECT hold FROM held_people WHERE user = ?1";
    for hold in write.reader().all(sql, [user], |row| row.get::<_, String>(0))? {
        if write.run("INSERT OR IGNORE INTO held_rooms VALUES (?1, ?2)", (nid, &hold))? > 0 {
            write.run("UPDATE holds SET rooms = rooms + 1 WHERE id = ?1", [&hold])?;
            extend_protection(write)?;
        }
    }
    Ok(())
}

/// Ends a hold, and queues its rooms that have kept events.
pub(super) fn release(write: &Write<'_>, id: &str) -> Result<()> {
    write.run(
        "INSERT OR REPLACE INTO released_rooms SELECT r.room, ?2 FROM held_rooms r INDEXED BY held_rooms_by_hold \
         WHERE r.hold = ?1 AND EXISTS (SELECT 1 FROM kept_events k WHERE k.room = r.room)",
        (id, Position::EARLIEST.0),
    )?;
    write.run("DELETE FROM held_rooms WHERE hold = ?1", [id])?;
    write.run("DELETE FROM held_people WHERE hold = ?1", [id])?;
    write.run("UPDATE holds SET released = 1, released_at = ?2 WHERE id = ?1", (id, write.time)).map(drop)
}

/// Lists an event whose content is being removed as kept, if a hold covers it. Returns true if one does.
pub(super) fn keep(write: &Write<'_>, reader: &Reader<'_>, nid: i64, position: Position) -> Result<bool> {
    let Some(event) = reader.original_event(position)? else { return Ok(false) };
    if reader.holds_of_room_at(nid, event.possible_times)?.is_empty() {
        return Ok(false);
    }
    let (earliest, latest) = event.possible_times;
    write.run(
        "INSERT OR IGNORE INTO kept_events VALUES (?1, ?2, ?3, ?4)",
        (nid, position.0, earliest, latest),
    )?;
    for file in event.files {
        write.run("INSERT OR IGNORE INTO former_media_uses VALUES (?1, ?2)", (position.0, file))?;
    }
    Ok(true)
}

/// Examines the next kept events of a queued room, and takes those off the list that no hold covers now.
pub(super) fn take_released_events(write: &Write<'_>, room: &str) -> Result<Vec<Position>> {
    let reader = write.reader();
    let Some(nid) = reader.room(room)?.map(|room| room.nid) else { return Ok(Vec::new()) };
    let sql = format!(
        "SELECT k.pos, EXISTS ({COVERING}) FROM kept_events k WHERE k.room = ?1 \
         AND k.pos > (SELECT pos FROM released_rooms WHERE room = ?1) ORDER BY k.pos LIMIT ?2"
    );
    let rows = reader
        .all(&sql, (nid, EVENTS_PER_STEP_MAX), |row| Ok((Position(row.get(0)?), row.get::<_, bool>(1)?)))?;
    match rows.last().filter(|_| rows.len() == EVENTS_PER_STEP_MAX) {
        Some((last, _)) => write.run("UPDATE released_rooms SET pos = ?2 WHERE room = ?1", (nid, last.0))?,
        None => write.run("DELETE FROM released_rooms WHERE room = ?1", [nid])?,
    };
    let released: Vec<Position> = rows.into_iter().filter(|(_, is_held)| !is_held).map(|row| row.0).collect();
    for position in &released {
        write.run("DELETE FROM kept_events WHERE room = ?1 AND pos = ?2", (nid, position.0))?;
        write.run("DELETE FROM former_media_uses WHERE pos = ?1", [position.0])?;
    }
    Ok(released)
}
