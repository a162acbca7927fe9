//! How far the backup has come. This is a cursor, and not in the log, because it changes with each segment. An older
//! state is harmless: it only repeats work.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{Position, Seq, TimestampMs};
use alphorn_worker::Cursors;
use serde::{Deserialize, Serialize};

use crate::{
    error::{BackupError, Result},
    hash::Hex,
    names::SnapshotName,
    plan::Plan,
};

const KEY: &str = "backup-state";

/// A record, and the digest of the log up to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    pub(crate) seq: Seq,
    pub(crate) digest: Hex,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub(crate) since_ms: TimestampMs,
    pub(crate) error: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct State {
    /// Another plan or epoch starts another chain.
    pub(crate) plan: String,
    pub(crate) epoch: u32,
    pub(crate) chain: String,
    pub(crate) started_at_ms: TimestampMs,
    /// The end of the last segment; `None` until the first snapshot is copied.
    pub(crate) log: Option<Checkpoint>,
    pub(crate) segment_at_ms: Option<TimestampMs>,
    /// The name of the last segment.
    pub(crate) last_segment: Option<String>,
    /// The erasures that were requested or completed up to this position are stored.
    pub(crate) erasures: Position,
    /// The hash of the identity files that the segments have.
    pub(crate) identity: Hex,
    /// The ends of the latest complete snapshots.
    pub(crate) snapshots: Vec<Checkpoint>,
    pub(crate) snapshot_at_ms: Option<TimestampMs>,
    /// The number of its parts.
    pub(crate) snapshot_parts: u64,
    /// The time of the latest snapshot, even if it is not complete yet.
    pub(crate) copied_at_ms: Option<TimestampMs>,
    /// The oldest snapshot that the current keys open.
    pub(crate) earliest_at_ms: Option<TimestampMs>,
    /// The files of all records from the first snapshot up to this one are stored.
    pub(crate) files: Seq,
    /// The last media id that was examined, while all files are compared with the target.
    pub(crate) sweep: Option<String>,
    /// Whether that was completed at least once.
    pub(crate) has_all_files: bool,
    /// Some keys and sizes of files that the database refers to, but the media storage lacks.
    pub(crate) lost_files: BTreeSet<(String, u64)>,
    pub(crate) pruned_at_ms: TimestampMs,
    pub(crate) snapshots_pruned_at_ms: TimestampMs,
    pub(crate) probed_at_ms: TimestampMs,
    pub(crate) lock_verified: Option<bool>,
    /// By task.
    pub(crate) failures: BTreeMap<String, Failure>,
}

impl State {
    /// Returns the saved state if it belongs to this plan and epoch.
    pub(crate) async fn load(cursors: &dyn Cursors, plan: &Plan, epoch: u32) -> Result<Option<Self>> {
        Ok(Self::load_any(cursors).await?.filter(|state| state.plan == plan.id && state.epoch == epoch))
    }

    pub(crate) async fn load_any(cursors: &dyn Cursors) -> Result<Option<Self>> {
        let saved = cursors.load(KEY).await.map_err(BackupError::impossible)?;
        Ok(saved.and_then(|(json, _)| serde_json::from_str(&json).ok()))
    }

    /// The latest complete snapshot.
    pub(crate) fn snapshot(&self) -> Option<SnapshotName> {
        let (at_ms, end) = self.snapshot_at_ms.zip(self.snapshots.first())?;
        Some(SnapshotName { at_ms, chain: self.chain.clone(), records: end.seq })
    }

    /// Only the holder of the lease saves, and all that a state says is true. So it replaces any revision.
    pub(crate) async fn save(&self, cursors: &dyn Cursors) -> Result<()> {
        let revision =
            cursors.load(KEY).await.map_err(BackupError::impossible)?.map_or(0, |(_, revision)| revision);
        let json = serde_json::to_string(self)?;
        cursors.save(KEY, json, revision).await.map(drop).map_err(BackupError::impossible)
    }
}
