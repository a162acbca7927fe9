//! Deleted key backups, and resets that were begun and not completed.
//!
//! An app resets an identity in three steps: it deletes the key backup, empties the default key of secret storage, and uploads new keys.
//! Only the last step needs a confirmation. So a deleted backup is only set aside, and the first two steps can be undone.
//! See `docs/decisions/0142-other-apps-lose-no-keys.md`.

use alphorn_model::{
    Aggregate, Fact, RawJson, Refusal, TimestampMs,
    fact::{AccountFact, KeysFact},
    feature_level::FIFTH,
};
use alphorn_store::{BackupAside, Reader};
use serde_json::{Value, json};

use crate::{Engine, ReadError, token_hash};

/// How long the keys of a deleted backup stay.
const KEPT_MS: TimestampMs = 90 * 86_400_000;

/// An app creates one backup when it finds none. Many more are no leftover of a reset.
const NEWER_BACKUPS_MAX: usize = 20;

const DEFAULT_KEY: &str = "m.secret_storage.default_key";

/// Returns a user's global account data of one type, or null.
///
/// # Errors
/// If the store fails.
pub fn account_data(reader: &Reader<'_>, user: &str, kind: &str) -> Result<Value, ReadError> {
    let content = reader.account_datum(user, "", kind)?;
    Ok(content.and_then(|content| serde_json::from_str(content.get()).ok()).unwrap_or_default())
}

/// Returns the id of the default key of secret storage.
pub(crate) fn default_key(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    Ok(account_data(reader, user, DEFAULT_KEY)?["key"]
        .as_str()
        .filter(|id| !id.is_empty())
        .map(str::to_owned))
}

/// Returns the id of the key for which an app will ask, once an unfinished reset is undone.
///
/// # Errors
/// If the store fails.
pub fn expected_storage_key(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    Ok(unfinished_reset(reader, user)?.map(|backup| backup.storage_key).or(default_key(reader, user)?))
}

fn identity(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    let key = reader.cross_signing_key(user, "master")?;
    let key = key.and_then(|key| serde_json::from_str::<Value>(key.get()).ok());
    Ok(key.map(|key| token_hash(&key["keys"].to_string())))
}

/// Returns the fact with which a client deletes a backup. Without an identity, there is no reset that could have caused that.
///
/// # Errors
/// If the store fails.
pub fn deletion(reader: &Reader<'_>, user: &str, version: u64) -> Result<Fact, ReadError> {
    Ok(Fact::Keys(match identity(reader, user)? {
        Some(identity) if reader.feature_level()? >= FIFTH => {
            KeysFact::BackupSetAside { version, identity, storage_key: default_key(reader, user)? }
        }
        _ => KeysFact::BackupDeleted { version },
    }))
}

/// Returns the backup that a reset has deleted, if the identity is still the same and nothing has replaced secret storage.
fn unfinished_reset(reader: &Reader<'_>, user: &str) -> Result<Option<BackupAside>, ReadError> {
    let Some(backup) = reader.last_backup_aside(user)? else { return Ok(None) };

    // Somebody who turns key storage off on purpose also empties the description of the key.
    let description = account_data(reader, user, &format!("m.secret_storage.key.{}", backup.storage_key))?;
    let is_unfinished = description["algorithm"].is_string()
        && default_key(reader, user)?.is_none()
        && identity(reader, user)?.as_ref() == Some(&backup.identity);
    Ok(is_unfinished.then_some(backup))
}

/// Returns the facts that undo an unfinished reset, if there is one.
pub(crate) fn undo_facts(reader: &Reader<'_>, user: &str) -> Result<Vec<Fact>, ReadError> {
    let Some(backup) = unfinished_reset(reader, user)? else { return Ok(Vec::new()) };

    let mut facts = Vec::new();
    for version in reader.backups_after(user, backup.version, NEWER_BACKUPS_MAX)? {
        facts.push(deletion(reader, user, version)?);
    }

    let content =
        RawJson::of(&json!({ "key": backup.storage_key })).map_err(|error| Refusal::caused_by(&error))?;
    facts.push(Fact::Keys(KeysFact::BackupReinstated { version: backup.version }));
    facts.push(Fact::Account(AccountFact::AccountDataSet {
        room: None,
        kind: DEFAULT_KEY.to_owned(),
        content,
    }));
    Ok(facts)
}

impl Engine {
    /// Brings back the key backup and the secret storage that an unfinished reset has removed.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn undo_unfinished_reset(&self, user: String) -> Result<(), Refusal> {
        self.decide(Aggregate::User(user.clone()), move |reader| Ok((undo_facts(reader, &user)?, ()))).await
    }

    /// Deletes the keys of one backup whose time is over. Returns true if there may be more.
    pub(crate) async fn expire_key_backup(&self, now: TimestampMs) -> Result<bool, Refusal> {
        let oldest = self.read(move |reader| Ok(reader.backup_aside_before(now.saturating_sub(KEPT_MS))?));
        let Some((user, version)) = oldest.await? else { return Ok(false) };

        let deleted = self.decide(Aggregate::User(user.clone()), move |reader| {
            let fact = Fact::Keys(KeysFact::BackupDeleted { version });
            Ok((Vec::from_iter(reader.is_backup_aside(&user, version)?.then_some(fact)), true))
        });
        deleted.await
    }
}
