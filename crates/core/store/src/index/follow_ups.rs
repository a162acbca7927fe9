//! Account changes that are not propagated to rooms yet.

use alphorn_model::{Position, fact::FollowUp};

use super::Write;
use crate::{Reader, Result};

const ALL: [FollowUp; 2] = [FollowUp::ShowProfile, FollowUp::LeaveRooms];

const fn name(what: FollowUp) -> &'static str {
    match what {
        FollowUp::ShowProfile => "show_profile",
        FollowUp::LeaveRooms => "leave_rooms",
    }
}

impl Reader<'_> {
    /// Returns at most `limit` pending follow-ups, oldest first, as `(user, follow-up, position of the last change)`.
    pub fn follow_ups(&self, limit: usize) -> Result<Vec<(String, FollowUp, Position)>> {
        let rows =
            self.all("SELECT user, what, pos FROM follow_ups ORDER BY pos LIMIT ?1", [limit], |row| {
                Ok((row.get::<_, String>(0)?, row.get::<_, String>(1)?, Position(row.get(2)?)))
            })?;
        Ok(rows
            .into_iter()
            .filter_map(|(user, what, pos)| {
                ALL.into_iter().find(|known| name(*known) == what).map(|what| (user, what, pos))
            })
            .collect())
    }
}

/// Adds a follow-up that the current fact requires.
pub(super) fn add(write: &Write<'_>, what: FollowUp) -> Result<()> {
    write.run(
        "INSERT OR REPLACE INTO follow_ups VALUES (?1, ?2, ?3)",
        (write.subject, name(what), write.pos.0),
    )?;
    Ok(())
}

/// Removes a completed follow-up, unless a change after `up_to` requires it again.
pub(super) fn complete(write: &Write<'_>, what: FollowUp, up_to: Position) -> Result<()> {
    write.run(
        "DELETE FROM follow_ups WHERE user = ?1 AND what = ?2 AND pos <= ?3",
        (write.subject, name(what), up_to.0),
    )?;
    Ok(())
}
