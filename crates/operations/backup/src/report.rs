//! The result of a rehearsal. It reaches the server through the target, so the rehearsal machine needs no other
//! connection. It is signed but not encrypted, because the server may have no key to decrypt.

use alphorn_model::{Seq, TimestampMs};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The longest description of a problem, in characters.
const PROBLEM_CHARS_MAX: usize = 500;

/// The result of a rehearsal.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct Report {
    /// When it ended.
    pub finished_at_ms: TimestampMs,
    /// How long it took.
    pub duration_ms: u64,
    /// How long it took to restore the database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore_ms: Option<u64>,
    /// Why it failed; absent if it succeeded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The time that was restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_to_ms: Option<TimestampMs>,
    /// The chain of snapshots and segments that was restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chain: Option<String>,
    /// The last restored record.
    pub records: Seq,
    /// The digest of the restored log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// The last record of the backup, up to which all that follows the restored time was verified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_record: Option<Seq>,
    /// The digest of the log up to that record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_digest: Option<String>,
    /// The number of uploaded files that were restored and verified.
    pub files: u64,
}

impl Report {
    pub(crate) fn fail(&mut self, problem: &str) {
        self.problem = Some(problem.chars().take(PROBLEM_CHARS_MAX).collect());
    }
}
