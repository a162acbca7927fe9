//! What people did in their alert rooms, until the alert service has processed it.

use alphorn_model::Position;
use alphorn_store::{Result, Write};

use crate::prelude::*;

/// Notes an event or receipt, if the room is the user's alert room.
pub(crate) fn note_reply(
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
