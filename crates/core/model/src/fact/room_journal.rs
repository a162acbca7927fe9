//! What the log knows of the journal of archived rooms. The entries themselves are in the journal's target.

use serde::{Deserialize, Serialize};

use crate::{Position, TimestampMs};

/// The name of the setting with the journal's plan.
pub const JOURNAL_SETTING: &str = "journal_plan";

/// A segment that the journal's target has.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JournalSegment {
    /// The number, from 1 without gaps.
    pub number: u64,
    /// The SHA-256 hash of its head, in hexadecimal.
    pub head: String,
    /// The class for which it was written.
    pub class: String,
    /// When it was written.
    pub written_at_ms: TimestampMs,
    /// It is kept at least until this time.
    pub keep_until_ms: TimestampMs,
    /// Its entries, by chain.
    pub parts: Vec<JournalPart>,
    /// The media ids of its files.
    pub files: Vec<String>,
}

/// The entries of one chain in a segment.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JournalPart {
    /// The room id, or the uploader of files.
    pub chain: String,
    /// The number of the first entry.
    pub first: u64,
    /// The number of the last entry.
    pub last: u64,
    /// The leaf hash of the last entry, in hexadecimal.
    pub last_hash: String,
    /// The time of the first entry.
    pub from_ms: TimestampMs,
    /// The time of the last entry.
    pub until_ms: TimestampMs,
    /// The position up to which the journal has the room now. It is 0 for files, and if a restore has lost all entries.
    pub confirmed: Position,
}
