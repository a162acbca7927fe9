//! The plan: where backups go, and who can open them. It is a setting in the log, so that all nodes have it, and only the
//! command line changes it. An administrator can start the first one in the browser.

use std::time::Duration;

use alphorn_engine::Engine;
use alphorn_model::{TimestampMs, secret};
use alphorn_object_storage::S3Access;
use alphorn_store::{Reader, StoreError};
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};

use crate::{
    error::{BackupError, Result},
    hash::Hex,
    history::PLAN_SETTING,
    keys::{KeyFile, NewKeys, public_key},
    target::Target,
    time::DAY_MS,
};

const PURPOSE: &str = "backup plan";

/// A new plan, or changes of the current one.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct PlanRequest {
    /// A folder, or the URL of a bucket.
    pub target: Option<String>,
    /// The access to a bucket.
    pub access: Option<S3Access>,
    /// New keys.
    pub keys: Option<NewKeys>,
    /// After this many days, nothing of a snapshot or segment remains.
    pub keep_days: Option<u16>,
    /// The days between two snapshots.
    pub snapshot_days: Option<u16>,
    /// The seconds between two segments.
    pub interval_seconds: Option<u16>,
    /// Whether to start a new chain, even if target and keys remain.
    #[serde(default)]
    pub new_chain: bool,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Plan {
    /// Another id starts another chain.
    pub(crate) id: String,
    /// When backups began. Changes of the plan do not excuse missing rehearsals.
    pub(crate) since_ms: TimestampMs,
    pub(crate) changed_at_ms: TimestampMs,
    pub(crate) target: String,
    pub(crate) object_lock: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) same_disk: bool,
    pub(crate) keep_days: u16,
    pub(crate) snapshot_days: u16,
    pub(crate) interval_seconds: u16,
    pub(crate) recipients: Vec<String>,
    /// The keys that sign results of rehearsals.
    pub(crate) reporters: Vec<Hex>,
    /// [`Secrets`], sealed with the server's signing key.
    sealed: String,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Secrets {
    signing_seed: Hex,
    pub(crate) access: Option<S3Access>,
}

impl Secrets {
    pub(crate) fn signing_key(&self) -> SigningKey {
        SigningKey::from_bytes(&self.signing_seed.0)
    }
}

impl Plan {
    pub(crate) fn read(reader: &Reader<'_>) -> std::result::Result<Option<Self>, StoreError> {
        let plan = reader.settings()?.remove(PLAN_SETTING).map(serde_json::from_value).transpose();
        plan.map_err(|_| StoreError::Inconsistent("the plan of backups is invalid".to_owned()))
    }

    pub(crate) fn secrets(&self, engine: &Engine) -> Result<Secrets> {
        let opened = engine.signer().secrets().open(PURPOSE, &self.sealed);
        let secrets = opened.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        secrets.ok_or_else(|| {
            BackupError::impossible("the server's signing key does not open the secrets of the plan")
        })
    }

    /// Describes the differences from an earlier plan, by the options of the command.
    pub(crate) fn changes_since(&self, before: &Self) -> Vec<String> {
        let values = |plan: &Self| {
            [
                ("--to", plan.target.clone()),
                ("--keep-days", plan.keep_days.to_string()),
                ("--snapshot-days", plan.snapshot_days.to_string()),
                ("--interval-seconds", plan.interval_seconds.to_string()),
            ]
        };
        let changed = values(before).into_iter().zip(values(self)).filter(|(old, new)| old != new);
        let mut changes: Vec<_> =
            changed.map(|((option, old), (_, new))| format!("{option}: {old} → {new}")).collect();

        if self.recipients != before.recipients {
            changes.push("--keys".to_owned());
        } else if self.id != before.id && self.target == before.target {
            changes.push("--new-chain".to_owned());
        }
        changes
    }

    pub(crate) fn interval(&self) -> Duration {
        Duration::from_secs(self.interval_seconds.into())
    }

    /// The longest time without a segment. An empty one shows that nothing is missing, and that the target works.
    pub(crate) fn idle_ms_max(&self) -> TimestampMs {
        u64::from(self.interval_seconds) * 12_000
    }

    /// Returns when a snapshot may be deleted. That is checked once a day.
    pub(crate) fn expiry_of(&self, snapshot_at_ms: TimestampMs) -> TimestampMs {
        snapshot_at_ms.saturating_add(u64::from(self.keep_days.saturating_sub(1)) * DAY_MS)
    }
}

impl PlanRequest {
    /// Returns the new plan, after its target was reserved.
    pub(crate) async fn prepare(self, engine: &Engine, current: Option<Plan>) -> Result<Plan> {
        let current = current.as_ref();
        let old_secrets = current.and_then(|plan| plan.secrets(engine).ok());
        let old_keys = current.zip(old_secrets.as_ref()).map(|(plan, secrets)| NewKeys {
            signing_seed: secrets.signing_seed,
            recipients: plan.recipients.clone(),
            reporters: plan.reporters.clone(),
        });
        let location = self.target.or_else(|| current.map(|plan| plan.target.clone()));
        let (Some(location), Some(keys)) = (location, self.keys.or(old_keys)) else {
            return Err(BackupError::impossible("the first plan needs --to and --keys"));
        };
        let keep_days = self.keep_days.or(current.map(|plan| plan.keep_days)).unwrap_or(35);
        let snapshot_days = self.snapshot_days.or(current.map(|plan| plan.snapshot_days)).unwrap_or(7);
        if keep_days < snapshot_days.saturating_add(2) {
            return Err(BackupError::impossible("--keep-days must exceed --snapshot-days by at least 2"));
        }
        let access = self.access.or_else(|| old_secrets?.access).filter(|_| Target::is_bucket(&location));
        let target = Target::new(&location, access.as_ref())?;
        target.claim(engine.server_name().as_str()).await?;
        let object_lock = target.offers_locks().await?;
        let secrets = serde_json::to_vec(&Secrets { signing_seed: keys.signing_seed, access })?;
        // Nothing new can be restored until a new chain has its snapshot, so the current one continues if it can.
        let continued = current.filter(|plan| {
            !self.new_chain
                && (&plan.target, &plan.recipients, plan.object_lock)
                    == (&location, &keys.recipients, object_lock)
        });
        Ok(Plan {
            id: continued.map_or_else(|| secret::alphanumeric(engine.entropy(), 12), |plan| plan.id.clone()),
            since_ms: current.map_or_else(|| engine.now_ms(), |plan| plan.since_ms),
            changed_at_ms: engine.now_ms(),
            target: location,
            object_lock,
            same_disk: false,
            keep_days,
            snapshot_days,
            interval_seconds: self
                .interval_seconds
                .or(current.map(|plan| plan.interval_seconds))
                .unwrap_or(5)
                .max(1),
            recipients: keys.recipients,
            reporters: keys.reporters,
            sealed: engine.signer().secrets().seal(PURPOSE, &secrets, engine.entropy()),
        })
    }
}

/// Checks that a restored server decrypts a secret that the live one has encrypted: the key that signs backups. This
/// needs the restored log, its tables and the restored signing key.
///
/// # Errors
/// If it does not.
pub async fn check_canary(engine: &Engine, key: &KeyFile) -> Result<()> {
    let plan = engine.read(|reader| Ok(Plan::read(reader)?)).await?;
    let plan = plan.ok_or_else(|| BackupError::Missing("the canary".to_owned()))?;
    if public_key(&plan.secrets(engine)?.signing_key()) != key.signer {
        return Err(BackupError::impossible("the canary of the restored server has another content"));
    }
    Ok(())
}
