//! The plan: where the journal goes. It is a setting in the log, so that all nodes have it, and only the command line
//! changes it.

use std::time::Duration;

use alphorn_archive_tables::prelude::*;
use alphorn_engine::Engine;
use alphorn_model::{TimestampMs, fact::JOURNAL_SETTING};
use alphorn_object_storage::{S3Access, Target};
use alphorn_store::{AuditEntry, AuditFilter, Reader, StoreError};
use serde::{Deserialize, Serialize};

use crate::error::{JournalError, Result};

/// Actions of the audit log.
pub(crate) const PLAN: &str = "journal.plan";
pub(crate) const PROBE: &str = "journal.probe";
const RESTORE: &str = "backup.restore";

const PURPOSE: &str = "journal plan";

/// A new plan, or changes of the current one.
#[derive(Clone, Serialize, Deserialize)]
pub struct PlanRequest {
    /// A folder, or the URL of a bucket.
    pub target: Option<String>,
    /// The access to a bucket.
    pub access: Option<S3Access>,
    /// The seconds between two rounds.
    pub interval_seconds: Option<u16>,
    /// The URL of a timestamp authority, or an empty text for none.
    pub timestamps: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Plan {
    pub(crate) changed_at_ms: TimestampMs,
    pub(crate) target: String,
    pub(crate) object_lock: bool,
    pub(crate) interval_seconds: u16,
    /// The origin of the timestamp authority. Its whole URL can contain a key.
    pub(crate) authority: Option<String>,
    /// [`Secrets`], sealed with the server's signing key.
    sealed: String,
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Secrets {
    pub(crate) access: Option<S3Access>,
    pub(crate) timestamps: Option<String>,
}

impl Plan {
    pub(crate) fn read(reader: &Reader<'_>) -> std::result::Result<Option<Self>, StoreError> {
        if !reader.has_room_journal()? {
            return Ok(None);
        }
        let plan = reader.settings()?.remove(JOURNAL_SETTING).map(serde_json::from_value).transpose();
        plan.map_err(|_| StoreError::Inconsistent("the plan of the journal is invalid".to_owned()))
    }

    pub(crate) fn secrets(&self, engine: &Engine) -> Result<Secrets> {
        let opened = engine.signer().secrets().open(PURPOSE, &self.sealed);
        opened.and_then(|bytes| serde_json::from_slice(&bytes).ok()).ok_or_else(|| {
            JournalError::impossible("the server's signing key does not open the secrets of the plan")
        })
    }

    pub(crate) fn interval(&self) -> Duration {
        Duration::from_secs(self.interval_seconds.into())
    }
}

impl PlanRequest {
    /// Returns the new plan. Its target has not been asked for Object Lock yet.
    pub(crate) fn merge(self, engine: &Engine, current: Option<&Plan>) -> Result<Plan> {
        let old = current.map(|plan| plan.secrets(engine)).transpose()?.unwrap_or_default();
        let target = self.target.or_else(|| current.map(|plan| plan.target.clone()));
        let target = target.ok_or_else(|| JournalError::impossible("the first plan needs --to"))?;
        let timestamps = self.timestamps.or(old.timestamps).filter(|url| !url.is_empty());
        let authority = timestamps.as_deref().and_then(alphorn_egress::origin);
        if authority.is_some() != timestamps.is_some() {
            return Err(JournalError::impossible("expected the URL of a timestamp authority"));
        }
        let access = self.access.or(old.access).filter(|_| Target::is_bucket(&target));
        let secrets = serde_json::to_vec(&Secrets { access, timestamps })?;
        let interval_seconds = self.interval_seconds.or(current.map(|plan| plan.interval_seconds));
        Ok(Plan {
            changed_at_ms: engine.now_ms(),
            target,
            object_lock: false,
            interval_seconds: interval_seconds.unwrap_or(600).max(1),
            authority,
            sealed: engine.signer().secrets().seal(PURPOSE, &secrets, engine.entropy()),
        })
    }
}

/// Returns the latest entry of the audit log with an action, if it is later than the current plan.
pub(crate) fn since_plan(
    reader: &Reader<'_>,
    action: &str,
) -> std::result::Result<Option<AuditEntry>, StoreError> {
    let latest = |action: &str| {
        let filter = AuditFilter { action: Some(action.to_owned()), ..AuditFilter::default() };
        reader.audit_before(&filter, None, 1, 1).map(|(mut found, _)| found.pop())
    };
    let plan = latest(PLAN)?.map(|found| found.entry);
    Ok(latest(action)?.filter(|found| Some(found.entry) > plan))
}

/// Returns true if a restore has brought the plan back, and no operator has confirmed it since. A copy that somebody only
/// tries out must neither write to the real journal nor dispose of its segments.
pub(crate) fn is_paused(reader: &Reader<'_>) -> std::result::Result<bool, StoreError> {
    Ok(since_plan(reader, RESTORE)?.is_some())
}
