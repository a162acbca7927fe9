//! Invitations to accounts: the invited person sets the password with a code, once.

use super::Write;
use crate::{Reader, Result};

/// An open invitation.
#[derive(Debug, Clone)]
pub struct Invitation {
    /// The invited user.
    pub user: String,
    /// The SHA-256 hash of the code.
    pub code_hash: String,
    /// When it expires, in milliseconds since the Unix epoch.
    pub expires_at: u64,
    /// Whether accepting it signs out all existing devices.
    pub log_out: bool,
}

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Invitation> {
    Ok(Invitation {
        user: row.get(0)?,
        code_hash: row.get(1)?,
        expires_at: row.get(2)?,
        log_out: row.get(3)?,
    })
}

impl Reader<'_> {
    /// Returns the open invitation of an account.
    pub fn invitation(&self, user: &str) -> Result<Option<Invitation>> {
        self.one("SELECT user, code_hash, expires_at, log_out FROM invitations WHERE user = ?1", [user], row)
    }

    /// Returns an open invitation by the hash of its code.
    pub fn invitation_by_code(&self, code_hash: &str) -> Result<Option<Invitation>> {
        self.one(
            "SELECT user, code_hash, expires_at, log_out FROM invitations WHERE code_hash = ?1",
            [code_hash],
            row,
        )
    }
}

pub(super) fn set(write: &Write<'_>, code_hash: &str, expires_at: u64, log_out: bool) -> Result<()> {
    write.run(
        "INSERT OR REPLACE INTO invitations VALUES (?1, ?2, ?3, ?4)",
        (write.subject, code_hash, expires_at, log_out),
    )?;
    Ok(())
}

pub(super) fn end(write: &Write<'_>) -> Result<()> {
    write.run("DELETE FROM invitations WHERE user = ?1", [write.subject])?;
    Ok(())
}
