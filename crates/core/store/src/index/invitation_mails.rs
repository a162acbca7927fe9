//! Invitations that are sent by e-mail.

use alphorn_model::{Position, TimestampMs, fact::MailFact};

use super::Write;
use crate::{Reader, Result};

/// A requested invitation that was not sent yet.
#[derive(Debug, Clone)]
pub struct InvitationMail {
    /// The invited user.
    pub user: String,
    /// The position of the request.
    pub position: Position,
    /// How long the invitation is valid.
    pub lifetime_ms: TimestampMs,
    /// The language of the e-mail.
    pub language: String,
    /// The response of the mail server, if it refused the e-mail permanently.
    pub failure: Option<String>,
}

const COLUMNS: &str = "user, pos, lifetime, language, failure";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<InvitationMail> {
    Ok(InvitationMail {
        user: row.get(0)?,
        position: Position(row.get(1)?),
        lifetime_ms: row.get(2)?,
        language: row.get(3)?,
        failure: row.get(4)?,
    })
}

impl Reader<'_> {
    /// Returns the invitation of a user that was not sent yet.
    pub fn invitation_mail(&self, user: &str) -> Result<Option<InvitationMail>> {
        self.one(&format!("SELECT {COLUMNS} FROM invitation_mails WHERE user = ?1"), [user], row)
    }

    /// Returns at most `limit` invitations after a position that wait to be sent, oldest first.
    pub fn invitation_mails_waiting(&self, after: Position, limit: usize) -> Result<Vec<InvitationMail>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM invitation_mails INDEXED BY invitation_mails_waiting \
             WHERE failure IS NULL AND pos > ?1 ORDER BY pos LIMIT ?2"
        );
        self.all(&sql, (after.0, limit), row)
    }

    /// Returns how many invitations wait to be sent, counted up to `limit`.
    pub fn invitation_mails_waiting_count(&self, limit: usize) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM invitation_mails INDEXED BY invitation_mails_waiting \
                   WHERE failure IS NULL LIMIT ?1)";
        Ok(self.one(sql, [limit], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` invitations that the mail server refused, newest first.
    pub fn invitation_mails_failed(&self, limit: usize) -> Result<Vec<InvitationMail>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM invitation_mails INDEXED BY invitation_mails_failed \
             WHERE failure IS NOT NULL ORDER BY pos DESC LIMIT ?1"
        );
        self.all(&sql, [limit], row)
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &MailFact) -> Result<()> {
    match fact {
        MailFact::InvitationRequested { lifetime_ms, language } => write.run(
            "INSERT OR REPLACE INTO invitation_mails VALUES (?1, ?2, ?3, ?4, NULL)",
            (write.subject, write.pos.0, lifetime_ms, language),
        )?,
        MailFact::InvitationDone { up_to } => write
            .run("DELETE FROM invitation_mails WHERE user = ?1 AND pos <= ?2", (write.subject, up_to.0))?,
        MailFact::InvitationFailed { up_to, reason } => write.run(
            "UPDATE invitation_mails SET failure = ?3 WHERE user = ?1 AND pos <= ?2",
            (write.subject, up_to.0, reason),
        )?,
    };
    Ok(())
}
