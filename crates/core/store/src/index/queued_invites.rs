//! Invites by address that wait for the server of their inviter.

use super::Write;
use crate::Result;

pub(super) fn add(write: &Write<'_>, id: &str, room: &str, claim: &str) -> Result<()> {
    let sql = "INSERT OR REPLACE INTO queued_invites VALUES (?1, ?2, ?3, ?4)";
    write.run(sql, (write.subject, id, room, claim)).map(drop)
}

pub(super) fn remove(write: &Write<'_>, id: &str) -> Result<()> {
    write.run("DELETE FROM queued_invites WHERE user = ?1 AND id = ?2", (write.subject, id)).map(drop)
}
