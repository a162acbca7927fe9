//! The emergency journal: records about alerts that a node has accepted while the log did not, and the facts with which they
//! are appended to the log afterwards.

use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// When and where a record was written to the emergency journal, and what its facts were decided against.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EntryHeader {
    /// The id of the record. The log may have accepted it without confirming that.
    pub id: String,
    /// The node that wrote it.
    pub node: u32,
    /// When it was written, by the clock of that node.
    pub time: TimestampMs,
    /// The id of the alert; `None` for the progress of alerts.
    pub alert: Option<String>,
    /// How many steps that alert had taken. A step that both sides of a partition take counts once.
    pub steps_taken: usize,
}

/// A fact in a record that transfers entries of the emergency journal to the log.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JournalFact {
    /// The following facts, up to the next one of this kind, are those of one entry.
    EntryBegan(EntryHeader),
    /// Further entries did not fit into this record. They may show that messages were sent already.
    Truncated {
        /// The alerts that those entries concern.
        alerts: Vec<String>,
    },
}
