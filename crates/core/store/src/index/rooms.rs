//! Rooms. This module applies all facts of rooms, and passes some of them on.

use alphorn_model::{Position, TimestampMs, fact::RoomFact};

use super::{
    EventSequence, Write, entered_rooms, events, history_purges, holes, retention, shutdowns, state,
};
use crate::{Reader, Result, StoreError, markers::Kind, query_cache::QueryKey};

/// A room's row.
#[derive(Debug, Clone)]
pub struct RoomRow {
    /// The numeric id of the room in other tables. It differs between nodes.
    pub nid: i64,
    /// The room id.
    pub room_id: String,
    /// The room version.
    pub version: String,
    /// The position of the latest fact.
    pub head: i64,
    /// The number of joined members.
    pub joined: u64,
    /// The number of invited users.
    pub invited: u64,
    /// Whether it is listed in the public directory.
    pub public: bool,
    /// The time of creation on this server.
    pub created_at: u64,
    /// Whether it is closed.
    pub closed: bool,
    /// The room's own setting for the lifetime of messages, in milliseconds.
    pub lifetime: Option<u64>,
    /// The position up to which expired contents were removed.
    pub expired: Position,
    /// Whether it is being purged, or was.
    pub purge: Purge,
    /// The time from which none of its events is sticky.
    pub sticky_until: u64,
    /// The id of its class.
    pub class: Option<String>,
    /// Until this time, its expired messages are only hidden, because its class has changed.
    pub destroy_from: u64,
    /// The position up to which an administrator has purged its history.
    pub purged: Option<Position>,
}

/// The state of purging a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purge {
    /// The room is not purged.
    None,
    /// In progress.
    UnderWay,
    /// Complete.
    Done,
}

/// Selects rooms.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RoomMark {
    /// Rooms in the public directory.
    Public,
    /// Closed rooms.
    Closed,
}

const COLUMNS: &str = "nid, room_id, version, head, joined, invited, public, created_at, closed, lifetime, expired, purge, \
                       sticky_until, class, destroy_from, purged";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<RoomRow> {
    Ok(RoomRow {
        nid: row.get(0)?,
        room_id: row.get(1)?,
        version: row.get(2)?,
        head: row.get(3)?,
        joined: row.get(4)?,
        invited: row.get(5)?,
        public: row.get(6)?,
        created_at: row.get(7)?,
        closed: row.get::<_, i64>(8)? > 0,
        lifetime: row.get(9)?,
        expired: Position(row.get(10)?),
        purge: match row.get(11)? {
            0 => Purge::None,
            1 => Purge::UnderWay,
            _ => Purge::Done,
        },
        sticky_until: row.get(12)?,
        class: row.get(13)?,
        destroy_from: row.get(14)?,
        purged: row.get::<_, Option<i64>>(15)?.map(Position),
    })
}

impl Reader<'_> {
    /// Returns a room by its id.
    pub fn room(&self, room_id: &str) -> Result<Option<RoomRow>> {
        self.one(&format!("SELECT {COLUMNS} FROM rooms WHERE room_id = ?1"), [room_id], row)
    }

    /// Returns a room by its numeric id.
    pub fn room_by_nid(&self, nid: i64) -> Result<Option<RoomRow>> {
        self.cached_one(QueryKey::new("room", nid, "", ""), Kind::Room.of_room(nid), || {
            self.one(&format!("SELECT {COLUMNS} FROM rooms WHERE nid = ?1"), [nid], row)
        })
    }

    /// Returns the lifetime that the class of a room gives its messages.
    pub fn class_lifetime(&self, room: &RoomRow) -> Result<Option<TimestampMs>> {
        let Some(id) = &room.class else { return Ok(None) };
        Ok(self.class(id)?.and_then(|stored| stored.class.lifetime_ms))
    }

    /// Returns the lifetime of messages in a room: that of its class, or else that of its own and the server's settings.
    pub fn message_lifetime(&self, room: &RoomRow) -> Result<Option<TimestampMs>> {
        Ok(self.class_lifetime(room)?.or(self.lifetimes()?.effective(room.lifetime)))
    }

    /// Returns at most `limit` rooms of the public directory after `(joined, nid)`, largest first.
    pub fn public_rooms(&self, after: Option<(u64, i64)>, limit: usize) -> Result<Vec<RoomRow>> {
        let (joined, nid) = after.unwrap_or((i64::MAX as u64, -1));
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM rooms WHERE public = 1 AND (joined < ?1 OR (joined = ?1 AND nid > ?2)) \
                 ORDER BY joined DESC, nid LIMIT ?3"
            ),
            (joined, nid, limit),
            row,
        )
    }

    /// Returns at most `limit` rooms of the public directory before `(joined, nid)`, in reverse order.
    pub fn public_rooms_before(&self, before: Option<(u64, i64)>, limit: usize) -> Result<Vec<RoomRow>> {
        let (joined, nid) = before.unwrap_or((0, i64::MAX));
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM rooms WHERE public = 1 AND (joined > ?1 OR (joined = ?1 AND nid < ?2)) \
                 ORDER BY joined, nid DESC LIMIT ?3"
            ),
            (joined, nid, limit),
            row,
        )
    }

    /// Returns the number of rooms in the public directory.
    pub fn public_rooms_count(&self) -> Result<u64> {
        Ok(self.one("SELECT count(*) FROM rooms WHERE public = 1", [], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` rooms after `nid`, in the order of their creation.
    pub fn rooms_after(&self, nid: i64, limit: usize) -> Result<Vec<RoomRow>> {
        self.all(
            &format!("SELECT {COLUMNS} FROM rooms WHERE nid > ?1 ORDER BY nid LIMIT ?2"),
            (nid, limit),
            row,
        )
    }

    /// Returns at most `limit` selected rooms after `nid`, in the order of their creation.
    pub fn rooms_marked(&self, mark: RoomMark, nid: i64, limit: usize) -> Result<Vec<RoomRow>> {
        let source = match mark {
            RoomMark::Public => "INDEXED BY rooms_public_by_nid WHERE public = 1",
            RoomMark::Closed => "INDEXED BY rooms_shut WHERE closed > 0",
        };
        self.all(
            &format!("SELECT {COLUMNS} FROM rooms {source} AND nid > ?1 ORDER BY nid LIMIT ?2"),
            (nid, limit),
            row,
        )
    }

    /// Returns at most `limit` closed rooms whose members must still be removed.
    pub fn rooms_to_empty(&self, limit: usize) -> Result<Vec<RoomRow>> {
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM rooms INDEXED BY rooms_to_empty WHERE closed = 2 \
                 AND (joined > 0 OR invited > 0) ORDER BY nid LIMIT ?1"
            ),
            [limit],
            row,
        )
    }

    /// Returns the number of events in a room, counted up to `limit`.
    pub fn events_count(&self, nid: i64, limit: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM timeline WHERE room = ?1 LIMIT ?2)";
        Ok(self.one(sql, (nid, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` rooms after `(word, room)` that have a word with `prefix` (lower case) in their name or
    /// main alias. Each room is returned once, with its first matching word.
    pub fn rooms_by_word(
        &self,
        prefix: &str,
        (word, room): (&str, i64),
        limit: usize,
    ) -> Result<Vec<(String, i64)>> {
        self.all(
            "SELECT w.word, w.room FROM room_words w WHERE w.word >= ?1 AND w.word < ?2 \
             AND (w.word, w.room) > (?3, ?4) AND NOT EXISTS (SELECT 1 FROM room_words o \
             INDEXED BY room_words_by_room WHERE o.room = w.room AND o.word >= ?1 AND o.word < w.word) \
             ORDER BY w.word, w.room LIMIT ?5",
            (prefix, format!("{prefix}\u{10FFFF}"), word, room, limit),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// Returns the words by which a room can be found.
    pub fn words_of_room(&self, nid: i64) -> Result<Vec<String>> {
        self.all("SELECT word FROM room_words WHERE room = ?1", [nid], |row| row.get(0))
    }

    /// Returns the forward extremities of a room as event ids with their depths.
    pub fn extremities(&self, nid: i64) -> Result<Vec<(String, u64)>> {
        self.all("SELECT event_id, depth FROM extremities WHERE room = ?1", [nid], |row| {
            Ok((row.get(0)?, row.get(1)?))
        })
    }
}

/// Returns the numeric id of the room. A new room gets the next one.
pub(super) fn nid_for_write(write: &Write<'_>, fact: &RoomFact) -> Result<i64> {
    if let RoomFact::Opened { version } = fact {
        write.run(
            "INSERT INTO rooms (room_id, version, head, created_at) VALUES (?1, ?2, ?3, ?4) \
             ON CONFLICT DO UPDATE SET version = excluded.version",
            (write.subject, version, write.pos.0, write.time),
        )?;
    }
    let nid =
        write.reader().one("SELECT nid FROM rooms WHERE room_id = ?1", [write.subject], |row| row.get(0))?;
    nid.ok_or_else(|| StoreError::Inconsistent(format!("fact of unknown room {}", write.subject)))
}

/// Applies a fact of a room. Returns true if it moves the room up in room lists.
pub(super) fn apply(
    write: &Write<'_>,
    nid: i64,
    fact: &RoomFact,
    sequence: &mut EventSequence,
) -> Result<bool> {
    match fact {
        RoomFact::Opened { .. } => Ok(false),
        RoomFact::DirectoryVisibility { public } => {
            write.run("UPDATE rooms SET public = ?2 WHERE nid = ?1", (nid, public))?;
            Ok(false)
        }
        RoomFact::ClosureChanged { closed, remove_members } => {
            let number = i64::from(*closed) + i64::from(*closed && *remove_members);
            write.run("UPDATE rooms SET closed = ?2 WHERE nid = ?1", (nid, number))?;
            Ok(false)
        }
        RoomFact::Expired { up_to, state } => {
            retention::expire(write, nid, *up_to, *state)?;
            Ok(false)
        }
        RoomFact::PurgeBegan {} => {
            retention::begin_purge(write, nid)?;
            Ok(false)
        }
        RoomFact::PurgeEnded {} => {
            retention::end_purge(write, nid)?;
            Ok(false)
        }
        RoomFact::HistoryPurgeBegan { id, up_to, until_ms, is_permanent } => {
            history_purges::begin(write, nid, id, (*up_to, *until_ms), *is_permanent).map(|()| false)
        }
        RoomFact::HistoryPurged { id, up_to, positions, is_last } => {
            history_purges::step(write, id, *up_to, positions, *is_last).map(|()| false)
        }
        RoomFact::ShutdownBegan { new_room, block, purge } => {
            shutdowns::begin(write, nid, new_room.as_deref(), *block, *purge).map(|()| false)
        }
        RoomFact::ShutdownEnded {} => shutdowns::end(write, nid).map(|()| false),
        RoomFact::Event(event) if event.graph.as_ref().is_some_and(|graph| graph.is_restored) => {
            history_purges::restore(write, nid, event).map(|()| false)
        }
        RoomFact::Event(event) => {
            let write = Write { time: event.original_time.unwrap_or(write.time), ..*write };
            events::apply(&write, nid, event, sequence)
        }
        RoomFact::StateResolved { changes } => state::resolve(write, nid, changes).map(|()| false),
        RoomFact::StateStaged { join, events } => {
            entered_rooms::stage(write, nid, join, events).map(|()| false)
        }
        RoomFact::StagedStateApplied { join, events } => {
            entered_rooms::apply_staged(write, nid, join, events).map(|()| false)
        }
        RoomFact::Entered { join, depth, missing } => {
            entered_rooms::enter(write, nid, join, *depth, missing).map(|()| true)
        }
        RoomFact::HoleOpened { missing, continues } => {
            holes::open(write, nid, missing, *continues).map(|()| false)
        }
        RoomFact::HoleNarrowed { hole, missing } => holes::narrow(write, nid, *hole, missing).map(|()| false),
        RoomFact::HistoryExtended { missing, visibility } => {
            entered_rooms::extend_history(write, nid, missing, visibility.as_deref()).map(|()| false)
        }
    }
}
