//! What the server sends. `docs/alerts-api.openapi.json` describes it under the tag `desktop`.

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
    pub call: Option<Call>,
    pub help: Option<Help>,
    pub is_cut_off: bool,
}

#[derive(Debug, Deserialize)]
pub struct Sync {
    pub version: String,
    pub state: State,
    pub nodes: Vec<String>,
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
