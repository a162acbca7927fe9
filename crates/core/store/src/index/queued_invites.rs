//! Invites by address that wait for the server of their inviter.

use super::Write;
use crate::{Reader, Result};

/// An invite by address that waits.
#[derive(Debug, Clone)]
pub struct QueuedInvite {
    /// The invited user.
    pub user: String,
    /// A hash that identifies it.
    pub id: String,
    /// The room id.
    pub room_id: String,
    /// What the identity server has signed, sealed.
    pub claim: String,
}

impl Reader<'_> {
    /// Returns at most `limit` invites that wait.
    pub fn queued_invites(&self, limit: usize) -> Result<Vec<QueuedInvite>> {
        let sql = "SELECT user, id, room_id, claim FROM queued_invites ORDER BY user, id LIMIT ?1";
        self.all(sql, [limit], |row| {
            Ok(QueuedInvite { user: row.get(0)?, id: row.get(1)?, room_id: row.get(2)?, claim: row.get(3)? })
        })
    }
}

pub(super) fn add(write: &Write<'_>, id: &str, room: &str, claim: &str) -> Result<()> {
    let sql = "INSERT OR REPLACE INTO queued_invites VALUES (?1, ?2, ?3, ?4)";
    write.run(sql, (write.subject, id, room, claim)).map(drop)
}

pub(super) fn remove(write: &Write<'_>, id: &str) -> Result<()> {
    write.run("DELETE FROM queued_invites WHERE user = ?1 AND id = ?2", (write.subject, id)).map(drop)
}
