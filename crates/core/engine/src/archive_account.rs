//! Protects the accounts of the sealed archive and the supervisor from everybody but the archiver
//! (`docs/records/how-the-archive-works.md`).

use alphorn_model::{Fact, Refusal, fact::KeysFact};
use alphorn_store::Reader;

use crate::ReadError;

/// Refuses to act as the archive's account, or as the supervisor.
pub(crate) fn check_is_not_archive(reader: &Reader<'_>, user: &str) -> Result<(), ReadError> {
    if reader.archive_user()?.as_deref() == Some(user) || reader.supervisor_user()?.as_deref() == Some(user) {
        return Err(Refusal::forbidden("nobody can use or change the account of the archive").into());
    }
    Ok(())
}

/// Refuses every change of these accounts, except those of the archive itself and claims of their one-time keys.
pub(crate) fn check_account_facts(reader: &Reader<'_>, user: &str, facts: &[Fact]) -> Result<(), ReadError> {
    let is_claim = |fact: &Fact| {
        matches!(fact, Fact::Keys(KeysFact::OneTimeKeyClaimed { .. } | KeysFact::FallbackKeyUsed { .. }))
    };
    if facts.iter().all(is_claim) || facts.iter().any(|fact| matches!(fact, Fact::Archive(_))) {
        return Ok(());
    }
    check_is_not_archive(reader, user)
}
