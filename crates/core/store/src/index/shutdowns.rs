//! Shutdowns of rooms: the local members leave, and move to a new room if there is one (`docs/decisions/0093`).

use alphorn_model::{Position, RoomId};

use super::Write;
use crate::{Reader, Result};

/// The latest shutdown of a room.
#[derive(Debug, Clone)]
pub struct Shutdown {
    /// The numeric id of the room.
    pub room: i64,
    /// The position of the fact that began it.
    pub position: Position,
    /// The id of the room to which members and aliases move.
    pub new_room: Option<String>,
    /// Whether the room stays closed afterwards.
    pub block: bool,
    /// Whether the room is purged afterwards.
    pub purge: bool,
    /// Whether members may still have to leave.
    pub is_active: bool,
}

const COLUMNS: &str = "room, pos, new_room, block, purge, active";

fn shutdown(row: &rusqlite::Row<'_>) -> rusqlite::Result<Shutdown> {
    Ok(Shutdown {
        room: row.get(0)?,
        position: Position(row.get(1)?),
        new_room: row.get(2)?,
        block: row.get(3)?,
        purge: row.get(4)?,
        is_active: row.get(5)?,
    })
}

impl Reader<'_> {
    /// Returns the latest shutdown of a room.
    pub fn shutdown(&self, room: i64) -> Result<Option<Shutdown>> {
        self.one(&format!("SELECT {COLUMNS} FROM shutdowns WHERE room = ?1"), [room], shutdown)
    }

    /// Returns at most `limit` shutdowns that have not ended.
    pub fn active_shutdowns(&self, limit: usize) -> Result<Vec<Shutdown>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM shutdowns INDEXED BY shutdowns_active WHERE active = 1 ORDER BY room LIMIT ?1"
        );
        self.all(&sql, [limit], shutdown)
    }
}

pub(super) fn begin(
    write: &Write<'_>,
    nid: i64,
    new_room: Option<&RoomId>,
    block: bool,
    purge: bool,
) -> Result<()> {
    let row = (nid, write.pos.0, new_room.map(RoomId::as_str), block, purge);
    write.run("INSERT OR REPLACE INTO shutdowns VALUES (?1, ?2, ?3, ?4, ?5, 1)", row).map(drop)
}

pub(super) fn end(write: &Write<'_>, nid: i64) -> Result<()> {
    write.run("UPDATE shutdowns SET active = 0 WHERE room = ?1", [nid]).map(drop)
}
