//! Warnings in the Common Alerting Protocol (CAP). These types are part of the log's format and of the alerts API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// The sender of an alert for a warning is this, followed by the id of the CAP source.
pub const CAP_PREFIX: &str = "source:cap:";

/// How serious an authority considers a warning.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CapSeverity {
    /// Not stated.
    Unknown,
    /// Little or no threat.
    Minor,
    /// A possible threat.
    Moderate,
    /// A significant threat.
    Severe,
    /// An extraordinary threat.
    Extreme,
}

/// An authority whose warnings are received.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CapSource {
    /// The name that recipients see.
    pub name: String,
    /// The id of the alert template that decides audience, answers, steps and language.
    pub template: String,
    /// The URL of an Atom or RSS feed, or of a CAP file.
    pub feed_url: Option<String>,
    /// The time between two requests for the feed.
    pub poll_seconds: u32,
    /// If not empty, only warnings with one of these geocodes, or parts of an area's description, count.
    #[serde(default)]
    pub areas: Vec<String>,
    /// Warnings of this severity or a higher one do not wait for an officer.
    pub automatic_from: Option<CapSeverity>,
}

/// What became of a CAP message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum WarningState {
    /// An officer has to decide.
    Waiting,
    /// It is sent as an alert.
    Released,
    /// An officer decided against an alert.
    Dismissed,
    /// A later message has replaced it.
    Replaced,
    /// The authority has cancelled it.
    Cancelled,
    /// It cancels other messages.
    Cancellation,
    /// It is no longer valid.
    Expired,
    /// It is for another area, or is not a warning.
    Ignored,
}

/// A CAP message that was received.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Warning {
    /// A hash of source, sender, identifier and time.
    pub id: String,
    /// The id of the CAP source.
    pub source: String,
    /// The sender, according to the message.
    pub sender: String,
    /// The identifier that the sender chose.
    pub identifier: String,
    /// When it was sent, in milliseconds since the Unix epoch.
    pub sent_at: TimestampMs,
    /// When it expires.
    pub expires_at: TimestampMs,
    /// Whether its status is `Exercise` or `Test`.
    pub drill: bool,
    /// How serious it is.
    pub severity: CapSeverity,
    /// The headline.
    pub title: String,
    /// Instruction and description.
    pub text: String,
    /// The description of its areas.
    pub area: String,
    /// What became of it.
    pub state: WarningState,
    /// The id that its alert has once it is released.
    pub alert: String,
    /// The ids of the alerts that it replaces or cancels.
    pub earlier_alerts: Vec<String>,
}
