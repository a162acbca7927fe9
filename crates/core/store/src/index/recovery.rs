//! History recovery: sealed keys that recovery officers can return to a user, and requests for them. Clients encrypt
//! everything that is stored here.

use alphorn_model::{
    TimestampMs,
    fact::{CONSENTS_NEEDED, REQUEST_LIFETIME_MS, RecoveryFact, RecoveryRequest, SealedKeys},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::Write;
use crate::{Reader, Result, StoreError};

/// Sealed keys with the time at which they were stored.
#[derive(Debug, Clone)]
pub struct StoredSealedKeys {
    /// The keys, as the user's client sealed them.
    pub sealed: SealedKeys,
    /// The time, in milliseconds since the Unix epoch.
    pub created_at: TimestampMs,
}

/// The consent of a recovery officer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    /// The officer.
    pub officer: String,
    /// The time, in milliseconds since the Unix epoch.
    pub at: TimestampMs,
    /// The officer's share, encrypted for the request. Empty when it is no longer needed.
    pub share: String,
}

/// Why a request ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndReason {
    /// The user withdrew it.
    Withdrawn,
    /// This officer refused it.
    Refused(String),
    /// The keys were replaced or removed before enough officers had consented.
    Outdated,
}

/// A user's latest request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredRequest {
    /// The user whose history is recovered.
    pub user: String,
    /// The request.
    pub request: RecoveryRequest,
    /// The time of creation, in milliseconds since the Unix epoch.
    pub created_at: TimestampMs,
    /// The consents, in order.
    pub consents: Vec<Consent>,
    /// When enough officers had consented.
    pub opened_at: Option<TimestampMs>,
    /// Why and when it ended.
    pub ended: Option<(EndReason, TimestampMs)>,
}

impl StoredRequest {
    /// Returns true if officers can consent to it now.
    #[must_use]
    pub fn is_open(&self, now: TimestampMs) -> bool {
        self.ended.is_none()
            && self.opened_at.is_none()
            && now < self.created_at.saturating_add(REQUEST_LIFETIME_MS)
    }

    /// Returns true if the requesting device can fetch the shares now.
    #[must_use]
    pub fn is_usable(&self, now: TimestampMs) -> bool {
        self.ended.is_none()
            && self.opened_at.is_some_and(|opened| now < opened.saturating_add(REQUEST_LIFETIME_MS))
    }

    /// Returns the request after another fact. Facts that come too late change nothing.
    fn after(mut self, fact: &RecoveryFact, now: TimestampMs) -> Self {
        let undecided = self.ended.is_none() && self.opened_at.is_none();
        match fact {
            RecoveryFact::RequestConsented { officer, share } if undecided => {
                let consent = Consent { officer: officer.clone(), at: now, share: share.clone() };
                self.consents.push(consent);
                self.opened_at = (self.consents.len() >= CONSENTS_NEEDED).then_some(now);
            }
            RecoveryFact::RequestRefused { officer } if undecided => {
                self.end(EndReason::Refused(officer.clone()), now);
            }
            RecoveryFact::RequestWithdrawn {} if self.ended.is_none() => self.end(EndReason::Withdrawn, now),
            RecoveryFact::KeysSealed(_) | RecoveryFact::SealedKeysRemoved {} if undecided => {
                self.end(EndReason::Outdated, now);
            }
            // The user has the keys again, so the shares are no longer needed.
            RecoveryFact::KeysSealed(_) | RecoveryFact::SealedKeysRemoved {} => self.delete_shares(),
            _ => {}
        }
        self
    }

    fn end(&mut self, ending: EndReason, now: TimestampMs) {
        self.ended = Some((ending, now));
        self.delete_shares();
    }

    fn delete_shares(&mut self) {
        for consent in &mut self.consents {
            consent.share.clear();
        }
    }
}

impl Reader<'_> {
    /// Returns the public key of a recovery officer.
    pub fn officer_key(&self, user: &str) -> Result<Option<String>> {
        self.one("SELECT key FROM officer_keys WHERE user = ?1", [user], |row| row.get(0))
    }

    /// Returns the sealed keys of a user.
    pub fn sealed_keys(&self, user: &str) -> Result<Option<StoredSealedKeys>> {
        let found =
            self.one("SELECT sealed, created_at FROM sealed_keys WHERE user = ?1", [user], |row| {
                Ok((row.get::<_, String>(0)?, row.get(1)?))
            })?;
        found.map(|(text, created_at)| Ok(StoredSealedKeys { sealed: parse(&text)?, created_at })).transpose()
    }

    /// Returns the latest request of a user.
    pub fn recovery_request(&self, user: &str) -> Result<Option<StoredRequest>> {
        let sql = "SELECT request FROM recovery_requests WHERE user = ?1";
        self.one(sql, [user], |row| row.get::<_, String>(0))?.as_deref().map(parse).transpose()
    }

    /// Returns at most `limit` requests to which officers can consent now, oldest first.
    pub fn open_recovery_requests(&self, now: TimestampMs, limit: usize) -> Result<Vec<StoredRequest>> {
        let rows = self.all(
            "SELECT request FROM recovery_requests INDEXED BY recovery_requests_open \
             WHERE open = 1 AND created_at > ?1 ORDER BY created_at LIMIT ?2",
            (now.saturating_sub(REQUEST_LIFETIME_MS), limit),
            |row| row.get::<_, String>(0),
        )?;
        rows.iter().map(|text| parse(text)).collect()
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &RecoveryFact) -> Result<()> {
    match fact {
        RecoveryFact::OfficerKeyPublished { key } => {
            write.run("INSERT OR REPLACE INTO officer_keys VALUES (?1, ?2)", (write.subject, key))?;
            return Ok(());
        }
        RecoveryFact::RequestMade(request) => {
            return store(
                write,
                &StoredRequest {
                    user: write.subject.to_owned(),
                    request: request.clone(),
                    created_at: write.time,
                    consents: Vec::new(),
                    opened_at: None,
                    ended: None,
                },
            );
        }
        RecoveryFact::KeysSealed(sealed) => {
            write.run(
                "INSERT OR REPLACE INTO sealed_keys VALUES (?1, ?2, ?3)",
                (write.subject, text(sealed)?, write.time),
            )?;
        }
        RecoveryFact::SealedKeysRemoved {} => {
            write.run("DELETE FROM sealed_keys WHERE user = ?1", [write.subject])?;
        }
        _ => {}
    }
    match write.reader().recovery_request(write.subject)? {
        Some(request) => store(write, &request.after(fact, write.time)),
        None => Ok(()),
    }
}

fn store(write: &Write<'_>, request: &StoredRequest) -> Result<()> {
    let open = request.ended.is_none() && request.opened_at.is_none();
    write.run(
        "INSERT OR REPLACE INTO recovery_requests VALUES (?1, ?2, ?3, ?4)",
        (&request.user, text(request)?, request.created_at, open),
    )?;
    Ok(())
}

/// Deletes everything about a deactivated account.
pub(super) fn delete_user(write: &Write<'_>) -> Result<()> {
    for table in ["officer_keys", "sealed_keys", "recovery_requests"] {
        write.run(&format!("DELETE FROM {table} WHERE user = ?1"), [write.subject])?;
    }
    Ok(())
}

fn text(value: &impl Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(inconsistent)
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T> {
    serde_json::from_str(text).map_err(inconsistent)
}

fn inconsistent(error: serde_json::Error) -> StoreError {
    StoreError::Inconsistent(format!("history recovery: {error}"))
}

#[cfg(test)]
mod tests;
