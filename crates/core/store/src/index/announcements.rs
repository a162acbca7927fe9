//! The erased events of which devices have not learnt yet. A row waits from the erasure of an event until the redaction that
//! announces it (`docs/decisions/0175`).

use alphorn_model::Position;

use crate::{Reader, Result, Write, index::timeline::REDACTED};

/// People learn that somebody has left before they learn of the erasure.
const HAS_LEFT: &str = "NOT EXISTS (SELECT 1 FROM follow_ups f WHERE f.user = u.user)";

impl Reader<'_> {
    /// Returns the first room after `nid` with erasures to announce, as its numeric id and its room id.
    pub fn next_unannounced_room(&self, nid: i64) -> Result<Option<(i64, String)>> {
        let sql = "SELECT nid, room_id FROM rooms \
                   WHERE nid = (SELECT min(room) FROM unannounced_erasures WHERE room > ?1)";
        self.one(sql, [nid], |row| row.try_into())
    }

    /// Returns at most `limit` erased events of a room that can be announced, as the erased person and the event id. The
    /// oldest come first, so a message precedes its edits.
    pub fn unannounced_erasures(&self, room: i64, limit: usize) -> Result<Vec<(String, String)>> {
        let sql = format!(
            "SELECT u.user, t.event_id FROM unannounced_erasures u CROSS JOIN timeline t \
             WHERE u.room = ?1 AND t.room = u.room AND t.pos = u.pos AND {HAS_LEFT} ORDER BY u.pos, u.user LIMIT ?2"
        );
        self.all(&sql, (room, limit), |row| row.try_into())
    }
}

/// Adds an event that was erased for the subject, if devices can have it.
pub(crate) fn add(write: &Write<'_>, event_id: &str) -> Result<()> {
    write.run(
        "INSERT OR IGNORE INTO unannounced_erasures SELECT t.room, t.pos, ?2 \
         FROM events e CROSS JOIN timeline t CROSS JOIN rooms r WHERE e.event_id = ?1 \
         AND t.room = e.room AND t.pos = e.pos AND t.redacted = ?3 AND r.nid = e.room AND r.purge = 0",
        (event_id, write.subject, REDACTED),
    )?;
    Ok(())
}

/// Applies the redaction that announces an erased event. From then on, it is the redaction of that event.
pub(crate) fn apply(write: &Write<'_>, nid: i64, user: &str, target: &str) -> Result<()> {
    write.run(
        "DELETE FROM unannounced_erasures WHERE room = ?1 AND user = ?2 \
         AND pos = (SELECT pos FROM events WHERE event_id = ?3)",
        (nid, user, target),
    )?;
    write.run("UPDATE redactions SET pos = ?2 WHERE target = ?1", (target, write.pos.0))?;
    Ok(())
}

/// Removes an event that has expired. Devices remove it by themselves.
pub(crate) fn forget(write: &Write<'_>, nid: i64, position: Position) -> Result<()> {
    write.run("DELETE FROM unannounced_erasures WHERE room = ?1 AND pos = ?2", (nid, position.0)).map(drop)
}
