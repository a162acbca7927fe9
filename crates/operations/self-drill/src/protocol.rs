//! What a judge and the server say to each other. The two can belong to different releases, so fields are only added.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The path of all endpoints.
pub(crate) const BASE: &str = "/_alphorn/v1/drills";

/// A request of a judge.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct JudgeRequest {
    /// Absent until its writes are acknowledged.
    pub(crate) report: Option<Report>,
}

/// What a judge has measured so far.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Report {
    /// The id of the drill.
    pub(crate) drill: u64,
    /// The room in which it writes. A judge that was restarted has another one, and has missed a part of the drill.
    pub(crate) room: String,
    /// The longest time without an acknowledged write.
    pub(crate) pause_ms: u64,
    /// Present when it has finished.
    pub(crate) totals: Option<Totals>,
}

/// What a judge has found when it read its messages again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Totals {
    /// The number of acknowledged messages.
    pub(crate) acknowledged: u64,
    /// How many of them are missing.
    pub(crate) lost: u64,
}

/// What a judge has to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Task {
    /// No drill needs this judge.
    Rest,
    /// Write, and report.
    Write,
    /// Read the messages again, and report the totals.
    Finish,
}

/// The response to a judge.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Assignment {
    /// The id of the current drill.
    pub(crate) drill: Option<u64>,
    /// What the judge has to do for it.
    pub(crate) task: Task,
    /// Whether the fault will hit the node that responds.
    pub(crate) is_target: bool,
}
