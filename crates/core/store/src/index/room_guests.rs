//! The guests of each room.

use super::Write;
use crate::Result;

/// Notes a guest who enters (`step` is 1) or leaves (-1) a room, so that nobody has to examine all members to find one.
pub(super) fn track(write: &Write<'_>, nid: i64, user: &str, step: i64) -> Result<()> {
    let sql = match step {
        1 => "INSERT OR IGNORE INTO room_guests SELECT ?1, user FROM accounts WHERE user = ?2 AND guest = 1",
        -1 => "DELETE FROM room_guests WHERE room = ?1 AND user = ?2",
        _ => return Ok(()),
    };
    write.run(sql, (nid, user)).map(drop)
}
