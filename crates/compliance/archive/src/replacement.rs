//! Takes over a new key of the archive. Only an archiver can bring it, and enough officers of the old key must have signed
//! it. So neither an administrator nor somebody with stolen shares can change the key of the server alone.

use alphorn_archive_keys::{Manifest, ShareEntry};
use alphorn_archive_tables::ARCHIVE_BACKUP_VERSION;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    fact::{Actor, AdministrationFact, ArchiveFact, AuditAction, KeysFact},
};
use alphorn_store::Reader;
use serde_json::json;

use crate::{conflict, raw_json, require_archive, texts::Texts};

/// Installs the manifest of an archiver, if it replaces the installed one.
pub(crate) async fn take_over(
    engine: &Engine,
    user: &str,
    device: &str,
    new: Manifest,
) -> Result<(), Refusal> {
    let device = device.to_owned();
    let decision = engine
        .decide(Aggregate::User(user.to_owned()), move |reader| Ok((facts(reader, &device, &new)?, ())));
    Box::pin(decision).await
}

fn names<'a>(entries: impl IntoIterator<Item = &'a ShareEntry>) -> String {
    entries.into_iter().map(|entry| entry.officer.as_str()).collect::<Vec<_>>().join(", ")
}

fn facts(reader: &Reader<'_>, device: &str, new: &Manifest) -> Result<Vec<Fact>, ReadError> {
    let (setup, installed) = require_archive(reader)?;
    if !new.has_replaced(&installed.fingerprint()) {
        return Ok(Vec::new());
    }
    let signers = installed.check_successor(new).map_err(|error| conflict(error.to_string()))?;
    let action = AuditAction::new(Actor::server(), "archive.replace_key")
        .on_target(&setup.user_id)
        .with("fingerprint", new.fingerprint())
        .with("previous_fingerprint", installed.fingerprint())
        .with("signed_by", names(signers))
        .with("officers", names(&new.shares))
        .with("officers_needed", new.threshold)
        .with("archiver", device);
    Ok(vec![
        Fact::Keys(KeysFact::BackupUpdated {
            version: ARCHIVE_BACKUP_VERSION,
            auth_data: raw_json(&json!({ "public_key": new.public_key }))?,
        }),
        Fact::Archive(ArchiveFact::KeyReplaced {
            manifest: raw_json(new)?,
            notice: Texts::of(setup.language).joined.replace("{officers}", &new.threshold.to_string()),
        }),
        Fact::Administration(AdministrationFact::Acted(action)),
    ])
}

/// Refuses an archiver that seals with another key than the installed one. Its messages wait until it has the right one.
pub(crate) fn check_fingerprint(reader: &Reader<'_>, fingerprint: &str) -> Result<(), ReadError> {
    let (_, installed) = require_archive(reader)?;
    let expected = installed.fingerprint();
    if fingerprint == expected {
        return Ok(());
    }
    let problem = if installed.has_replaced(fingerprint) {
        "the key of this archiver was replaced"
    } else {
        "this archiver has another key than the server"
    };
    Err(conflict(format!("{problem}: ask the officers for the archive.json with the fingerprint {expected}"))
        .into())
}
