//! The queries that only this package needs. The store defines the tables, and derives them from the log.

use alphorn_store::{Reader, Result};

/// An invite by address that waits.
#[derive(Debug, Clone)]
pub(crate) struct QueuedInvite {
    /// The invited user.
    pub(crate) user: String,
    /// A hash that identifies it.
    pub(crate) id: String,
    /// The room id.
    pub(crate) room_id: String,
    /// What the identity server has signed, sealed.
    pub(crate) claim: String,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the first user after `after` who was deactivated and still has bindings.
    fn next_user_with_orphaned_bindings(&self, after: &str) -> Result<Option<String>> {
        let sql = "SELECT user FROM bindings INDEXED BY orphaned_bindings WHERE orphaned AND user > ?1 \
             ORDER BY user LIMIT 1";
        self.one(sql, [after], |row| row.get(0))
    }

    /// Returns at most `limit` invites that wait.
    fn queued_invites(&self, limit: usize) -> Result<Vec<QueuedInvite>> {
        let sql = "SELECT user, id, room_id, claim FROM queued_invites ORDER BY user, id LIMIT ?1";
        self.all(sql, [limit], |row| {
            Ok(QueuedInvite { user: row.get(0)?, id: row.get(1)?, room_id: row.get(2)?, claim: row.get(3)? })
        })
    }
}
