//! The security log: sign-ins, new devices, failed attempts and exports, numbered in the order of the log. It is derived
//! from the facts that cause these things, so that none of them can happen without its entry.

use alphorn_model::{
    Fact, Record, TimestampMs,
    fact::{AccountFact, AdministrationFact, AuditAction, EvidenceFact, KeysFact, SignInFact},
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{self, from_json},
};
use serde_json::{Map, Value, json};

/// For how long an entry is kept: 400 days, so that a yearly audit finds the whole year.
pub(crate) const SECURITY_LOG_LIFETIME_MS: TimestampMs = 400 * 24 * 3_600_000;

/// Each new entry removes at most this many old ones.
const REMOVED_MAX: usize = 8;

/// An entry of the security log.
#[derive(Debug, Clone)]
pub(crate) struct SecurityEntry {
    /// The number, starting from 1 without gaps.
    pub(crate) entry: u64,
    /// The time.
    pub(crate) time: TimestampMs,
    /// The node that wrote the record.
    pub(crate) node: u32,
    /// `sign_in`, `new_device`, `failures`, `account_failures` or `export`.
    pub(crate) kind: String,
    /// The person whom it concerns, unless there is none or they were erased.
    pub(crate) user: Option<String>,
    /// What else is known. It depends on the kind.
    pub(crate) details: Map<String, Value>,
}

const ENTRIES: &str = "SELECT entry, time, node, kind, user, details FROM security_log";

fn entry(row: &sql::Row<'_>) -> sql::Result<SecurityEntry> {
    Ok(SecurityEntry {
        entry: row.get(0)?,
        time: row.get(1)?,
        node: row.get(2)?,
        kind: row.get(3)?,
        user: row.get(4)?,
        details: from_json(row, 5)?,
    })
}

/// Queries about the security log.
#[easy_ext::ext(SecurityLogQueries)]
pub(crate) impl Reader<'_> {
    /// Returns the number of the last entry of the security log, or 0.
    fn security_log_head(&self) -> Result<u64> {
        let sql = "SELECT entry FROM security_log ORDER BY entry DESC LIMIT 1";
        Ok(self.one(sql, [], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` entries of the security log after a number, oldest first.
    fn security_entries_after(&self, after: u64, limit: usize) -> Result<Vec<SecurityEntry>> {
        self.all(&format!("{ENTRIES} WHERE entry > ?1 ORDER BY entry LIMIT ?2"), (after, limit), entry)
    }

    /// Returns at most `limit` entries of the security log before a number, newest first, of all people or of one.
    fn security_entries_before(
        &self,
        user: Option<&str>,
        before: u64,
        limit: usize,
    ) -> Result<Vec<SecurityEntry>> {
        let rest = "entry < ?1 ORDER BY entry DESC LIMIT ?2";
        match user {
            Some(user) => {
                self.all(&format!("{ENTRIES} WHERE user = ?3 AND {rest}"), (before, limit, user), entry)
            }
            None => self.all(&format!("{ENTRIES} WHERE {rest}"), (before, limit), entry),
        }
    }
}

/// Appends the entries that follow from a fact of a record.
pub(super) fn add(write: &Write<'_>, record: &Record, fact: &Fact) -> Result<()> {
    // An import brings sessions that began elsewhere. Unlike a sign-in, it does not announce their devices.
    let is_import =
        || !record.facts.iter().any(|fact| matches!(fact, Fact::Keys(KeysFact::DeviceListChanged {})));
    match fact {
        Fact::Account(AccountFact::DeviceCreated { device, .. }) if !is_import() => {
            append(write, "new_device", Some(write.subject), &json!({ "device": device }))
        }
        Fact::Account(AccountFact::TokenIssued { device, replaces_refresh: None, .. }) if !is_import() => {
            let authentication = record.facts.iter().find_map(|fact| match fact {
                Fact::SignIn(SignInFact::SessionGranted { session, .. }) => Some(&session.authentication),
                _ => None,
            });
            let second_factor = authentication.is_some_and(|proof| proof.second_factor);
            let details = json!({ "device": device, "second_factor": second_factor });
            append(write, "sign_in", Some(write.subject), &details)
        }
        Fact::Evidence(EvidenceFact::SignInsFailed { since, failed, limited, networks, accounts }) => {
            let details =
                json!({ "failed": failed, "limited": limited, "networks": networks, "since_ms": since });
            append(write, "failures", None, &details)?;
            accounts.iter().try_for_each(|account| {
                let details = json!({ "failed": account.count, "since_ms": since });
                append(write, "account_failures", Some(&account.user), &details)
            })
        }
        Fact::Administration(AdministrationFact::Acted(action)) if action.refused.is_none() => {
            add_action(write, action)
        }
        _ => Ok(()),
    }
}

/// Notes in which area a person has acted, and appends an entry if the action is an export.
fn add_action(write: &Write<'_>, action: &AuditAction) -> Result<()> {
    let user = action.actor.user.as_ref().map(|user| user.as_str());
    if let Some(user) = user {
        write.run(
            "INSERT OR REPLACE INTO audit_areas VALUES (?1, ?2, ?3)",
            (user, action.area(), write.time),
        )?;
    }
    if !action.action.contains(".export") {
        return Ok(());
    }
    let details = json!({ "action": action.action, "audit_entry": write.reader().audit_head()?.0 });
    append(write, "export", user, &details)
}

fn append(write: &Write<'_>, kind: &str, user: Option<&str>, details: &Value) -> Result<()> {
    let number = write.reader().security_log_head()? + 1;
    write.run(
        "INSERT INTO security_log VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
        (number, write.time, write.node, kind, user, details.to_string()),
    )?;
    // The new entry always stays, so the numbers continue.
    write.run(
        "DELETE FROM security_log WHERE entry IN \
         (SELECT entry FROM (SELECT entry, time FROM security_log ORDER BY entry LIMIT ?2) WHERE time < ?1)",
        (write.time.saturating_sub(SECURITY_LOG_LIFETIME_MS), REMOVED_MAX),
    )?;
    Ok(())
}

/// Removes the person of the record from their entries. Numbers, times and kinds remain, so that there is no gap.
pub(super) fn erase(write: &Write<'_>) -> Result<()> {
    write
        .run("UPDATE security_log SET user = NULL, details = '{}' WHERE user = ?1", [write.subject])
        .map(drop)
}
