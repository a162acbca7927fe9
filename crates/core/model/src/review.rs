//! The review queue of supervised rooms (`docs/records/set-up-supervision.md`). These types are part of the log's format.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Position, RawJson};

/// What an archiver has said about its rules. The words stay on its machine.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewRules {
    /// The user ids and public keys of the people for whom it encrypts.
    pub reviewers: Vec<(String, String)>,
    /// The number of words and phrases that it looks for.
    pub words: u32,
    /// The number of messages in a million that it selects at random.
    pub sample_per_million: u32,
}

/// What reviewers need to read one message. It contains no text, so it is useless after the message has expired.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReviewExcerpt {
    /// The position of the event.
    pub position: Position,
    /// The room id.
    pub room: String,
    /// The key of the message and the reasons for its selection, encrypted for the reviewers.
    pub sealed: RawJson,
}

/// A message that waits for a reviewer.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReviewItem {
    /// The position of the event, which has an excerpt.
    pub position: Position,
    /// The user who sent it.
    pub sender: String,
    /// Whose budget it uses: the sender's, or that of the sender's server if this is another one.
    pub source: String,
    /// Whether the archiver could read it.
    pub is_readable: bool,
}

/// What a reviewer has decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReviewOutcome {
    /// Nothing more has to be done.
    Cleared,
    /// Somebody has to investigate.
    Escalated,
}
