//! The rules that the web client checks before it sends, and the checks that clients have reported.

use alphorn_model::content_checks::{ContentCheck, ContentRule};

use super::{Write, room_servers};
use crate::sql::to_json;
use crate::{Reader, Result};

/// What decides which content rules apply in a room.
#[derive(Debug, Clone)]
pub struct RoomAudience {
    /// The room id.
    pub room_id: String,
    /// The id of its class.
    pub class: Option<String>,
    /// Whether guests or people of other servers have joined or are invited.
    pub has_outsiders: bool,
}

impl Reader<'_> {
    /// Returns at most `limit` rooms that a user has joined. `server` is the name of this server.
    pub fn room_audiences(&self, user: &str, server: &str, limit: usize) -> Result<Vec<RoomAudience>> {
        self.all(
            "SELECT r.room_id, r.class, \
             EXISTS (SELECT 1 FROM room_servers s WHERE s.room = r.nid AND s.until = ?3 AND s.server <> ?2) \
             OR EXISTS (SELECT 1 FROM room_guests g CROSS JOIN accounts a \
             WHERE g.room = r.nid AND a.user = g.user AND a.guest = 1) \
             FROM members m INDEXED BY members_by_user CROSS JOIN rooms r \
             WHERE m.user = ?1 AND m.membership = 0 AND r.nid = m.room LIMIT ?4",
            (user, server, room_servers::OPEN, limit),
            |row| Ok(RoomAudience { room_id: row.get(0)?, class: row.get(1)?, has_outsiders: row.get(2)? }),
        )
    }
}

pub(super) fn save_rule(write: &Write<'_>, id: &str, rule: Option<&ContentRule>) -> Result<()> {
    match rule {
        Some(rule) => write.run("INSERT OR REPLACE INTO content_rules VALUES (?1, ?2)", (id, to_json(rule)?)),
        None => write.run("DELETE FROM content_rules WHERE id = ?1", [id]),
    }
    .map(drop)
}

/// The reason has a column of its own, so that an erasure can remove it.
pub(super) fn record(
    write: &Write<'_>,
    id: &str,
    rule_name: Option<&str>,
    check: &ContentCheck,
) -> Result<()> {
    let report = to_json(&ContentCheck { reason: String::new(), ..check.clone() })?;
    let row = (write.pos.0, write.subject, id, write.time, rule_name, report, &check.reason);
    write.run("INSERT OR REPLACE INTO content_checks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)", row).map(drop)
}

/// Notes a guest who enters (`step` is 1) or leaves (-1) a room, so that nobody has to examine all members to find one.
pub(super) fn track_guest(write: &Write<'_>, nid: i64, user: &str, step: i64) -> Result<()> {
    let sql = match step {
        1 => "INSERT OR IGNORE INTO room_guests SELECT ?1, user FROM accounts WHERE user = ?2 AND guest = 1",
        -1 => "DELETE FROM room_guests WHERE room = ?1 AND user = ?2",
        _ => return Ok(()),
    };
    write.run(sql, (nid, user)).map(drop)
}
