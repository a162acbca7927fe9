//! The rooms that devices follow without joining them. Specification: MSC2753.

use alphorn_model::Position;

use super::Write;
use crate::{Reader, Result};

impl Reader<'_> {
    /// Returns the ids of the rooms into which a device peeks, and since when.
    pub fn peeks(&self, user: &str, device: &str) -> Result<Vec<(String, Position)>> {
        let sql = "SELECT room_id, pos FROM peeks WHERE user = ?1 AND device = ?2 ORDER BY room_id";
        self.all(sql, (user, device), |row| Ok((row.get(0)?, Position(row.get(1)?))))
    }
}

pub(super) fn set(write: &Write<'_>, device: &str, room: &str, peeking: bool) -> Result<()> {
    let user = write.subject;
    if peeking {
        write
            .run("INSERT OR REPLACE INTO peeks VALUES (?1, ?2, ?3, ?4)", (user, device, room, write.pos.0))?;
    } else {
        write.run(
            "DELETE FROM peeks WHERE user = ?1 AND device = ?2 AND room_id = ?3",
            (user, device, room),
        )?;
    }
    Ok(())
}
