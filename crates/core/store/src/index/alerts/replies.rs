//! What people did in their alert rooms, until the alert service has processed it.

use alphorn_model::{Position, TimestampMs};

use crate::{Reader, Result, index::Write};

/// An event or a read receipt of a person in their alert room.
#[derive(Debug, Clone)]
pub struct Reply {
    /// The position of the event or receipt.
    pub position: Position,
    /// The person.
    pub user: String,
    /// The numeric id of the room.
    pub room: i64,
    /// When it was sent.
    pub time: TimestampMs,
    /// For a receipt, the position of the event that was read.
    pub read_up_to: Option<Position>,
}

impl Reader<'_> {
    /// Returns at most `limit` unprocessed replies, oldest first.
    pub fn alert_replies(&self, limit: usize) -> Result<Vec<Reply>> {
        let sql = "SELECT pos, user, room, time, read_up_to FROM alert_replies ORDER BY pos LIMIT ?1";
        self.all(sql, [limit], |row| {
            let (position, read_up_to) = (Position(row.get(0)?), row.get::<_, Option<i64>>(4)?.map(Position));
            Ok(Reply { position, user: row.get(1)?, room: row.get(2)?, time: row.get(3)?, read_up_to })
        })
    }
}

/// Notes an event or receipt, if the room is the user's alert room.
pub(in crate::index) fn note_reply(
    write: &Write<'_>,
    room: i64,
    user: &str,
    read_up_to: Option<Position>,
) -> Result<()> {
    // This runs for every message, and the query is much faster than an insertion that selects nothing.
    if write.reader().alert_room(user)? == Some(room) {
        write.run(
            "INSERT OR IGNORE INTO alert_replies VALUES (?1, ?2, ?3, ?4, ?5)",
            (write.pos.0, user, room, write.time, read_up_to.map(|position| position.0)),
        )?;
    }
    Ok(())
}

pub(super) fn remove(write: &Write<'_>, up_to: Position) -> Result<()> {
    write.run("DELETE FROM alert_replies WHERE pos <= ?1", [up_to.0])?;
    Ok(())
}
