//! What the audit log says about backups. Rehearsals, restores and changes of the plan are entries of it, so all nodes
//! know them.

use alphorn_model::{
    TimestampMs,
    fact::{Actor, AuditAction},
};
use alphorn_store::{AuditEntry, AuditFilter, Reader, StoreError};

use crate::report::Report;

/// The most changes of the plan that are examined.
const PLANS_MAX: usize = 100;

/// The name of the plan among the server's settings.
pub(crate) const PLAN_SETTING: &str = "backup_plan";

pub(crate) const PLAN: &str = "backup.plan";
pub(crate) const REHEARSAL_PASSED: &str = "backup.rehearsal";
pub(crate) const REHEARSAL_FAILED: &str = "backup.rehearsal_failed";
pub(crate) const OBJECTS_MISSING: &str = "backup.objects_missing";
pub(crate) const ERASURE_SKIPPED: &str = "backup.erasure_skipped";
pub(crate) const RESTORE: &str = "backup.restore";
pub(crate) const UNMUTE: &str = "backup.unmute";

/// After this time without a successful rehearsal, the backup counts as untested.
pub(crate) const REHEARSAL_AGE_MS_MAX: TimestampMs = 48 * 3_600_000;

/// Returns the latest entries with this action, newest first.
pub(crate) fn latest(reader: &Reader<'_>, action: &str, limit: usize) -> Result<Vec<AuditEntry>, StoreError> {
    let filter = AuditFilter { action: Some(action.to_owned()), ..AuditFilter::default() };
    Ok(reader.audit_before(&filter, None, limit, limit)?.0)
}

fn detail(entry: &AuditEntry, name: &str) -> Option<TimestampMs> {
    entry.action.details.get(name)?.as_u64()
}

/// Returns when the last rehearsal with this result ended.
pub(crate) fn last_rehearsal_at(
    reader: &Reader<'_>,
    action: &str,
) -> Result<Option<TimestampMs>, StoreError> {
    Ok(latest(reader, action, 1)?.first().and_then(|entry| detail(entry, "finished_at_ms")))
}

/// Returns true if the server makes continuous backups, and no rehearsal of the present backup has succeeded within 48 hours.
///
/// # Errors
/// If the store fails.
pub fn lacks_recent_rehearsal(reader: &Reader<'_>, now: TimestampMs) -> Result<bool, StoreError> {
    let passed_at = last_rehearsal_at(reader, REHEARSAL_PASSED)?;
    let is_recent = passed_at.is_some_and(|at| now.saturating_sub(at) <= REHEARSAL_AGE_MS_MAX);
    Ok((!is_recent || is_proof_outdated(reader)?) && has_plan(reader)?)
}

/// Returns the result of the last successful rehearsal.
pub(crate) fn last_proof(reader: &Reader<'_>) -> Result<Option<Report>, StoreError> {
    let entry = latest(reader, REHEARSAL_PASSED, 1)?.pop();
    Ok(entry.and_then(|entry| serde_json::from_value(entry.action.details.into()).ok()))
}

/// Returns true if the last successful rehearsal says nothing about the present backup, because that has begun again since.
pub(crate) fn is_proof_outdated(reader: &Reader<'_>) -> Result<bool, StoreError> {
    let Some(proof) = latest(reader, REHEARSAL_PASSED, 1)?.pop() else { return Ok(false) };
    let begins_again = |plan: &AuditEntry| {
        plan.entry > proof.entry && plan.action.details.get("new_chain").is_some_and(|is| is == true)
    };

    Ok(latest(reader, PLAN, PLANS_MAX)?.iter().any(begins_again) || are_objects_missing(reader)?)
}

/// Returns true if the target has lost something since the last successful rehearsal.
pub(crate) fn are_objects_missing(reader: &Reader<'_>) -> Result<bool, StoreError> {
    is_later(reader, OBJECTS_MISSING, REHEARSAL_PASSED)
}

/// A chain of which the target has lost a part.
#[derive(PartialEq, Eq)]
pub(crate) struct BrokenChain {
    pub(crate) chain: String,
    pub(crate) noticed_at_ms: TimestampMs,
}

/// Returns the last chain that was found broken.
pub(crate) fn broken_chain(reader: &Reader<'_>) -> Result<Option<BrokenChain>, StoreError> {
    Ok(latest(reader, OBJECTS_MISSING, 1)?.pop().and_then(|entry| {
        Some(BrokenChain {
            chain: entry.action.details.get("chain")?.as_str()?.to_owned(),
            noticed_at_ms: entry.time,
        })
    }))
}

/// Returns true if the server makes continuous backups, and their last rehearsal has succeeded, within 48 hours.
///
/// # Errors
/// If the store fails.
pub fn has_proven_restore(reader: &Reader<'_>, now: TimestampMs) -> Result<bool, StoreError> {
    Ok(has_plan(reader)?
        && !is_paused(reader)?
        && !lacks_recent_rehearsal(reader, now)?
        && !has_last_rehearsal_failed(reader)?)
}

pub(crate) fn has_last_rehearsal_failed(reader: &Reader<'_>) -> Result<bool, StoreError> {
    is_later(reader, REHEARSAL_FAILED, REHEARSAL_PASSED)
}

/// Returns true if an action has happened, and the other one has not happened since.
fn is_later(reader: &Reader<'_>, action: &str, other: &str) -> Result<bool, StoreError> {
    let last = |action| Ok::<_, StoreError>(latest(reader, action, 1)?.pop().map(|found| found.entry));
    Ok(last(action)? > last(other)?)
}

/// Returns true if the server has a plan of continuous backups.
///
/// # Errors
/// If the store fails.
pub fn has_plan(reader: &Reader<'_>) -> Result<bool, StoreError> {
    Ok(reader.settings()?.contains_key(PLAN_SETTING))
}

/// Returns true if a restore has brought the plan back, and no operator has confirmed it since. Its keys may have been
/// replaced later, and the real server may still write to its target.
pub(crate) fn is_paused(reader: &Reader<'_>) -> Result<bool, StoreError> {
    is_later(reader, RESTORE, PLAN)
}

/// Returns the entry of the audit log that makes a restored server mute.
#[must_use]
pub fn restore_action(restored_to_ms: TimestampMs) -> AuditAction {
    AuditAction::new(Actor::command_line(), RESTORE).with("restored_to_ms", restored_to_ms)
}

/// Returns the time to which the server was restored, if it is still mute.
pub(crate) fn muted_restore(reader: &Reader<'_>) -> Result<Option<TimestampMs>, StoreError> {
    let Some(restore) = latest(reader, RESTORE, 1)?.pop() else { return Ok(None) };
    let is_unmuted = latest(reader, UNMUTE, 1)?.first().is_some_and(|unmute| unmute.entry > restore.entry);
    Ok((!is_unmuted).then(|| detail(&restore, "restored_to_ms").unwrap_or(restore.time)))
}
