//! Second factors, codes that were used, decisions about requests of devices, and sessions that were granted for codes.

use alphorn_model::{
    TimestampMs,
    fact::{Factor, GrantedSession, SignInFact},
};

use super::Write;
use crate::sql::{from_json, to_json};
use crate::{Reader, Result};

/// A session that was granted for a code.
#[derive(Debug, Clone)]
pub struct StoredGrant {
    /// How it came about.
    pub session: GrantedSession,
    /// How many refresh tokens it had before the newest one.
    pub generation: u64,
    /// When its newest tokens were issued.
    pub refreshed_at: TimestampMs,
    /// Whether they were requested more than once.
    pub is_repeated: bool,
    /// How many of the directly preceding refreshes were requested more than once.
    pub earlier_repeats: u32,
}

impl Reader<'_> {
    /// Returns the factors of a user.
    pub fn factors(&self, user: &str) -> Result<Vec<Factor>> {
        self.all("SELECT factor FROM factors WHERE user = ?1 ORDER BY id", [user], |row| from_json(row, 0))
    }

    /// Returns the owner of a factor whose id is unique on the server.
    pub fn factor_owner(&self, id: &str) -> Result<Option<String>> {
        self.one("SELECT user FROM factors INDEXED BY factors_by_id WHERE id = ?1 LIMIT 1", [id], |row| {
            row.get(0)
        })
    }

    /// Returns true if a user has used a code, by the hash of its id.
    pub fn code_used(&self, user: &str, hash: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM used_codes WHERE user = ?1 AND hash = ?2";
        Ok(self.one(sql, (user, hash), |_| Ok(()))?.is_some())
    }

    /// Returns the sealed decision about a request, unless it has expired.
    pub fn request_decision(&self, key: &str, now: TimestampMs) -> Result<Option<String>> {
        let sql = "SELECT decision FROM request_decisions WHERE key = ?1 AND expires_at > ?2";
        self.one(sql, (key, now), |row| row.get(0))
    }

    /// Returns the session of a device, if it was granted for a code.
    pub fn granted_session(&self, user: &str, device: &str) -> Result<Option<StoredGrant>> {
        let sql = "SELECT session, generation, refreshed_at, is_repeated, earlier_repeats FROM granted_sessions \
             WHERE user = ?1 AND device = ?2";
        self.one(sql, (user, device), |row| {
            Ok(StoredGrant {
                session: from_json(row, 0)?,
                generation: row.get(1)?,
                refreshed_at: row.get(2)?,
                is_repeated: row.get(3)?,
                earlier_repeats: row.get(4)?,
            })
        })
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &SignInFact) -> Result<()> {
    let user = write.subject;
    match fact {
        SignInFact::FactorSet(factor) => write.run(
            "INSERT OR REPLACE INTO factors VALUES (?1, ?2, ?3)",
            (user, &factor.id, to_json(factor)?),
        )?,
        SignInFact::FactorRemoved { id } => {
            write.run("DELETE FROM factors WHERE user = ?1 AND id = ?2", (user, id))?
        }
        SignInFact::CodeUsed { hash, forget_at } => {
            write.run("DELETE FROM used_codes WHERE user = ?1 AND forget_at < ?2", (user, write.time))?;
            write.run("INSERT OR REPLACE INTO used_codes VALUES (?1, ?2, ?3)", (user, hash, forget_at))?
        }
        SignInFact::RequestDecided { key, decision, expires_at } => {
            write.run("DELETE FROM request_decisions WHERE expires_at <= ?1", [write.time])?;
            write.run(
                "INSERT OR IGNORE INTO request_decisions VALUES (?1, ?2, ?3)",
                (key, decision, expires_at),
            )?
        }
        SignInFact::ConfirmationUsed { key } => write.run("DELETE FROM request_decisions WHERE key = ?1", [key])?,
        SignInFact::SessionGranted { device, session } => write.run(
            "INSERT OR REPLACE INTO granted_sessions VALUES (?1, ?2, ?3, 0, ?4, 0, 0)",
            (user, device, to_json(session)?, write.time),
        )?,
        SignInFact::SessionRefreshed { device, generation } => write.run(
            "UPDATE granted_sessions SET generation = ?3, refreshed_at = ?4, is_repeated = is_repeated AND generation = ?3, \
             earlier_repeats = iif(generation = ?3, earlier_repeats, is_repeated * (earlier_repeats + 1)) \
             WHERE user = ?1 AND device = ?2",
            (user, device, generation, write.time),
        )?,
        SignInFact::RefreshRepeated { device } => write.run(
            "UPDATE granted_sessions SET is_repeated = 1 WHERE user = ?1 AND device = ?2",
            (user, device),
        )?,
    };
    Ok(())
}
