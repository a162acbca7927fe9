//! The codes with which newcomers enter on the day of an outage (`docs/decisions/0170-one-text-message-lets-a-newcomer-in.md`).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// How far a code has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum EntryState {
    /// A text message is to be sent, or is being sent.
    Due,
    /// A gateway has accepted the text message.
    Sent,
    /// The gateways have refused it.
    Refused,
    /// A duty officer has shown it as a QR code.
    Shown,
    /// The person has entered with it.
    Used,
}

/// The latest code of a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryCode {
    /// When the opening to which it belongs began.
    pub opened_at: TimestampMs,
    /// How far it has come.
    pub state: EntryState,
    /// The SHA-256 hash of the code; `None` if no code works.
    pub hash: Option<String>,
    /// When it stops working.
    pub expires_at: TimestampMs,
    /// How many wrong names were entered with the person's codes.
    pub wrong_names: u8,
    /// How often in a row no gateway has taken the text message.
    pub failures: u8,
    /// How many text messages the person has asked for, because a link had expired.
    pub renewals: u8,
}
