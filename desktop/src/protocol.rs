//! What the server sends. `docs/openapi/alerts-api.openapi.json` describes it under the tag `desktop`. Older servers lack
//! the fields that have a default.

use serde::Deserialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    Information,
    Urgent,
    /// Also whatever a later server may add.
    #[serde(other)]
    Critical,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Alert {
    pub id: String,
    pub severity: Severity,
    pub drill: bool,
    pub title: String,
    pub text: String,
    pub answers: Vec<String>,
    pub sender: String,
    pub round: u32,
    pub withdrawn: bool,
    #[serde(default)]
    pub raised_at: Option<i64>,
    #[serde(default)]
    pub silent: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NoticeKind {
    Ended,
    Help,
    /// Also whatever a later server may add.
    #[serde(other)]
    Update,
}

/// News about an alert that no longer waits for an answer.
#[derive(Debug, Clone, Deserialize)]
pub struct Notice {
    pub key: String,
    pub kind: NoticeKind,
    pub title: String,
    pub text: String,
    pub at: i64,
    pub drill: bool,
    pub silent: bool,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Call {
    pub room_id: String,
    pub caller: String,
    pub started_at: u64,
}

#[derive(Debug, Clone, Deserialize)]
pub struct HelpProgress {
    pub recipients: u32,
    pub answer: String,
    pub accepted: u32,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Help {
    pub title: String,
    pub progress: Option<HelpProgress>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub struct State {
    pub name: String,
    pub alerts: Vec<Alert>,
    #[serde(default)]
    pub notices: Vec<Notice>,
    pub call: Option<Call>,
    pub help: Option<Help>,
    pub is_cut_off: bool,
    /// How far the server's clock is ahead of this computer's.
    #[serde(skip)]
    pub clock_offset_ms: i64,
}

#[derive(Debug, Deserialize)]
pub struct Sync {
    pub version: String,
    pub state: State,
    pub nodes: Vec<String>,
    #[serde(default)]
    pub now: Option<i64>,
}

/// Why a request has failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// The server does not know the link.
    Unpaired,
    /// Repeating it would not help.
    Refused(String),
    Unreachable(String),
}
