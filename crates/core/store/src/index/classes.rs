//! Classes of rooms, and how many messages their lifetimes have destroyed in a day.

use alphorn_model::{DAY_MS, Position, TimestampMs, compliance::Class};

use super::{Write, protection::extend_protection};
use crate::sql::{from_json, to_json};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// Most classes of a server.
pub const CLASSES_MAX: usize = 50;

/// A class.
#[derive(Debug, Clone)]
pub struct StoredClass {
    /// The id.
    pub id: String,
    /// The rules.
    pub class: Class,
    /// Until this time, expired messages of its rooms are only hidden.
    pub destroy_from: TimestampMs,
}

/// What the lifetimes of classes have destroyed recently.
#[derive(Debug, Clone, Copy, Default)]
pub struct Disposal {
    /// When the current count began.
    pub since: TimestampMs,
    /// The number of messages that were destroyed in the day after that.
    pub destroyed: u64,
    /// If the disposal waits for a records manager, the number of all messages before that day.
    pub stopped_of: Option<u64>,
    /// Until this time, nothing is counted, because a records manager has confirmed the disposal.
    pub confirmed_until: TimestampMs,
}

impl Disposal {
    /// Returns the number of messages that count towards the limit at a time.
    #[must_use]
    pub const fn destroyed_at(&self, now: TimestampMs) -> u64 {
        if now < self.since.saturating_add(DAY_MS) { self.destroyed } else { 0 }
    }
}

fn stored_class(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredClass> {
    Ok(StoredClass { id: row.get(0)?, class: from_json(row, 1)?, destroy_from: row.get(2)? })
}

impl Reader<'_> {
    /// Returns all classes.
    pub fn classes(&self) -> Result<Vec<StoredClass>> {
        self.all(
            "SELECT id, class, destroy_from FROM classes ORDER BY id LIMIT ?1",
            [CLASSES_MAX],
            stored_class,
        )
    }

    /// Returns a class by its id.
    pub fn class(&self, id: &str) -> Result<Option<StoredClass>> {
        self.cached_one(QueryKey::new("class", 0, id, ""), Kind::Settings.of_server(), || {
            self.one("SELECT id, class, destroy_from FROM classes WHERE id = ?1", [id], stored_class)
        })
    }

    /// Returns the class of a room.
    pub fn room_class(&self, nid: i64) -> Result<Option<StoredClass>> {
        self.room_by_nid(nid)?.and_then(|room| room.class).map_or(Ok(None), |id| self.class(&id))
    }

    /// Returns the time of the latest messages of a room that classes allow to be destroyed at `now`: 0 in the days after
    /// a change, and `None` if classes set no limit.
    pub fn destroyable_until(&self, nid: i64, now: TimestampMs) -> Result<Option<TimestampMs>> {
        let Some(room) = self.room_by_nid(nid)? else { return Ok(None) };
        let class = self.room_class(nid)?;
        if now < room.destroy_from.max(class.as_ref().map_or(0, |stored| stored.destroy_from)) {
            return Ok(Some(0));
        }
        Ok(class.and_then(|stored| stored.class.lifetime_ms).map(|lifetime| now.saturating_sub(lifetime)))
    }

    /// Returns the number of visible messages of a room from `time` or earlier. Each event that is examined is taken from
    /// `budget`, and the count ends when that is 0.
    pub fn count_messages_until(&self, nid: i64, time: TimestampMs, budget: &mut u64) -> Result<u64> {
        let cutoff = self.cutoff(nid)?;
        let mut statement = self.statement(
            "SELECT time, state = 0 AND redacted = 0 AND time > ?2 FROM timeline WHERE room = ?1 \
             AND pos > (SELECT expired FROM rooms WHERE nid = ?1) ORDER BY pos",
        )?;
        let (mut rows, mut count) = (statement.query((nid, cutoff))?, 0);
        while *budget > 0
            && let Some(row) = rows.next()?
            && row.get::<_, TimestampMs>(0)? <= time
        {
            *budget -= 1;
            count += row.get::<_, u64>(1)?;
        }
        Ok(count)
    }

    /// Returns the number of messages in all rooms, counted up to `limit`.
    pub fn count_all_messages(&self, limit: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM timeline WHERE state = 0 LIMIT ?1)";
        Ok(self.one(sql, [limit], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns what the lifetimes of classes have destroyed recently.
    pub fn disposal(&self) -> Result<Disposal> {
        let found =
            self.one("SELECT since, destroyed, stopped_of, confirmed_until FROM disposal", [], |row| {
                Ok(Disposal {
                    since: row.get(0)?,
                    destroyed: row.get(1)?,
                    stopped_of: row.get(2)?,
                    confirmed_until: row.get(3)?,
                })
            })?;
        Ok(found.unwrap_or_default())
    }
}

pub(super) fn save(write: &Write<'_>, id: &str, class: &Class, destroy_from: TimestampMs) -> Result<()> {
    write.run("INSERT OR REPLACE INTO classes VALUES (?1, ?2, ?3)", (id, to_json(class)?, destroy_from))?;
    extend_protection(write)
}

/// Changes the class of a room, unless the room was purged in the meantime.
pub(super) fn classify(
    write: &Write<'_>,
    room: &str,
    class: Option<&str>,
    destroy_from: TimestampMs,
) -> Result<()> {
    let sql = "UPDATE rooms SET class = ?2, destroy_from = ?3 WHERE room_id = ?1 AND purge = 0";
    write.run(sql, (room, class, destroy_from))?;
    // A room that is being created has no files yet.
    if write.subject == room { Ok(()) } else { extend_protection(write) }
}

/// Limits an expiry to what the class of the room allows now. It may have been decided before the class applied.
pub(super) fn limit_expiry(write: &Write<'_>, nid: i64, up_to: Position) -> Result<Position> {
    let reader = write.reader();
    let Some(time) = reader.destroyable_until(nid, write.time)? else { return Ok(up_to) };
    let first_to_keep = reader.one(
        "SELECT pos FROM timeline WHERE room = ?1 AND pos > (SELECT expired FROM rooms WHERE nid = ?1) \
         AND pos <= ?2 AND time > ?3 ORDER BY pos LIMIT 1",
        (nid, up_to.0, time),
        |row| row.get::<_, i64>(0),
    )?;
    Ok(first_to_keep.map_or(up_to, |pos| Position(pos - 1)))
}

/// Counts expired messages of a room, if its class gives them their lifetime.
pub(super) fn count_disposal(write: &Write<'_>, nid: i64, messages: u64) -> Result<()> {
    let reader = write.reader();
    if reader.room_class(nid)?.is_none_or(|stored| stored.class.lifetime_ms.is_none()) {
        return Ok(());
    }
    let disposal = reader.disposal()?;
    if write.time < disposal.confirmed_until {
        return Ok(());
    }
    let before = disposal.destroyed_at(write.time);
    let since = if before == 0 { write.time } else { disposal.since };
    store_disposal(write, Disposal { since, destroyed: before + messages, ..disposal })
}

pub(super) fn stop_disposal(write: &Write<'_>, messages: u64) -> Result<()> {
    store_disposal(write, Disposal { stopped_of: Some(messages), ..write.reader().disposal()? })
}

pub(super) fn resume_disposal(write: &Write<'_>) -> Result<()> {
    store_disposal(
        write,
        Disposal { confirmed_until: write.time.saturating_add(DAY_MS), ..Disposal::default() },
    )
}

fn store_disposal(write: &Write<'_>, disposal: Disposal) -> Result<()> {
    let row = (disposal.since, disposal.destroyed, disposal.stopped_of, disposal.confirmed_until);
    write.run("INSERT OR REPLACE INTO disposal VALUES (0, ?1, ?2, ?3, ?4)", row).map(drop)
}
