//! Counts how long this node has run a new version together with all others, without a crash. It counts running time
//! and not dates, so neither a wrong clock nor a server that is switched off finalises an upgrade.

use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_admin::UpgradeStatus;
use alphorn_engine::Faults;
use alphorn_host::data_dir::write_file;
use alphorn_model::release;
use alphorn_worker::clock::Instant;
use serde::{Deserialize, Serialize};

/// The file with the count. It exists only while the server is stopped, so a crash starts the count again.
const FILE: &str = "quiet-time.json";
/// A longer step means that the process was frozen.
const STEP_MAX: Duration = Duration::from_secs(30);

#[derive(Default, Serialize, Deserialize)]
struct SavedCount {
    version: String,
    quiet_ms: u64,
}

/// The count of this node. It is saved when it is dropped.
pub(super) struct QuietTime {
    file: PathBuf,
    quiet: Duration,
    counted_at: Instant,
    panics: u64,
}

impl QuietTime {
    /// Continues the count of the same version, if the upgrade is not finalised yet.
    pub(super) fn open(data_dir: &Path, is_reversible: bool) -> Self {
        let file = data_dir.join(FILE);
        let saved: SavedCount =
            serde_json::from_slice(&std::fs::read(&file).unwrap_or_default()).unwrap_or_default();
        let continues =
            std::fs::remove_file(&file).is_ok() && is_reversible && saved.version == release::version();
        let quiet = Duration::from_millis(if continues { saved.quiet_ms } else { 0 });
        Self { file, quiet, counted_at: Instant::now(), panics: Faults::now().panics }
    }

    pub(super) fn ms(&self) -> u64 {
        u64::try_from(self.quiet.as_millis()).unwrap_or(u64::MAX)
    }

    /// Counts the time since the last call. A node that is down pauses the count, and another version restarts it.
    pub(super) fn advance(&mut self, status: &UpgradeStatus) {
        let step = std::mem::replace(&mut self.counted_at, Instant::now()).elapsed().min(STEP_MAX);
        let panics = Faults::now().panics;
        let has_panicked = std::mem::replace(&mut self.panics, panics) < panics;
        let is_mixed = status
            .nodes
            .iter()
            .any(|node| node.version != status.version || node.highest_level != status.highest_level);
        if has_panicked || is_mixed || status.feature_level >= status.highest_level {
            self.quiet = Duration::ZERO;
        } else if status.nodes.iter().all(|node| node.is_current) {
            self.quiet += step;
        }
    }
}

impl Drop for QuietTime {
    fn drop(&mut self) {
        let saved = SavedCount { version: release::version().to_owned(), quiet_ms: self.ms() };
        if saved.quiet_ms > 0
            && let Err(error) = write_file(&self.file, &serde_json::to_vec(&saved).unwrap_or_default(), 0o600)
        {
            tracing::warn!(%error, "could not save the quiet time of the upgrade");
        }
    }
}
