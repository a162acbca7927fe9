//! The inboxes of sources, and the rules that people have taught them.

use alphorn_model::{
    Position, TimestampMs,
    source_inbox::{INBOX_MESSAGES_MAX, MessageVerdict, SourceMessage, SourceRule},
};
use alphorn_store::{Result, Write, sql::to_json};

/// A message in the inbox of a source.
#[derive(Debug, Clone)]
pub struct StoredSourceMessage {
    /// The position at which it was received.
    pub position: Position,
    /// When it was received.
    pub time: TimestampMs,
    /// What it says.
    pub message: SourceMessage,
    /// How it was treated.
    pub verdict: MessageVerdict,
}

/// A rule of a source.
#[derive(Debug, Clone)]
pub struct StoredSourceRule {
    /// The id.
    pub id: String,
    /// The rule.
    pub rule: SourceRule,
    /// The time from which its next message is expected: its last recorded one, or the change of its interval.
    pub expected_since: TimestampMs,
}

pub(crate) fn add_message(
    write: &Write<'_>,
    message: &SourceMessage,
    verdict: &MessageVerdict,
) -> Result<usize> {
    write.run(
        "INSERT OR REPLACE INTO source_messages VALUES (?1, ?2, ?3, ?4, ?5)",
        (write.subject, write.pos.0, write.time, to_json(verdict)?, to_json(message)?),
    )?;

    write.run(
        "DELETE FROM source_messages WHERE source = ?1 \
         AND pos <= (SELECT pos FROM source_messages WHERE source = ?1 ORDER BY pos DESC LIMIT 1 OFFSET ?2)",
        (write.subject, INBOX_MESSAGES_MAX),
    )
}

pub(crate) fn save_rule(write: &Write<'_>, id: &str, rule: &SourceRule) -> Result<usize> {
    write.run(
        "INSERT INTO source_rules VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT (source, id) DO UPDATE \
         SET expected_since = iif(expected_seconds IS ?3, expected_since, ?4), expected_seconds = ?3, rule = ?5",
        (write.subject, id, rule.expected_seconds, write.time, to_json(rule)?),
    )
}

pub(crate) fn delete_rule(write: &Write<'_>, id: &str) -> Result<usize> {
    write.run("DELETE FROM source_rules WHERE source = ?1 AND id = ?2", (write.subject, id))
}

pub(crate) fn note_routine(write: &Write<'_>, id: &str) -> Result<usize> {
    write.run("INSERT OR REPLACE INTO source_routines VALUES (?1, ?2)", (write.subject, write.pos.0))?;

    write.run(
        "UPDATE source_rules SET expected_since = ?3 WHERE source = ?1 AND id = ?2",
        (write.subject, id, write.time),
    )
}

pub(crate) fn delete_all(write: &Write<'_>) -> Result<()> {
    write.run("DELETE FROM source_messages WHERE source = ?1", [write.subject])?;
    write.run("DELETE FROM source_routines WHERE source = ?1", [write.subject])?;
    write.run("DELETE FROM source_rules WHERE source = ?1", [write.subject]).map(drop)
}
