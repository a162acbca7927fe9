//! Messages that ask to be removed at a certain time. Specification: MSC2228.

use alphorn_model::{Position, TimestampMs, fact::EventFact};
use serde::Deserialize;

use super::Write;
use crate::{Reader, Result};

/// For how long after its time a message that could not be removed is tried again.
const RETRY_MS: TimestampMs = 30 * 24 * 60 * 60 * 1_000;

/// Most outdated rows that are deleted when one is added.
const DELETED_MAX: usize = 64;

/// The largest integer of canonical JSON.
const DUE_MAX: TimestampMs = (1 << 53) - 1;

impl Reader<'_> {
    /// Returns at most `limit` messages whose time has come, in the order of time and position after `after`.
    pub fn self_destructs_due(
        &self,
        now: TimestampMs,
        after: (TimestampMs, Position),
        limit: usize,
    ) -> Result<Vec<(TimestampMs, Position)>> {
        self.all(
            "SELECT due, pos FROM self_destructs INDEXED BY self_destructs_by_time \
             WHERE (due, pos) > (?2, ?3) AND due <= ?1 ORDER BY due, pos LIMIT ?4",
            (now, after.0, after.1.0, limit),
            |row| Ok((row.get(0)?, Position(row.get(1)?))),
        )
    }
}

/// Adds a message if it names a time.
pub(super) fn apply(write: &Write<'_>, fact: &EventFact) -> Result<()> {
    #[derive(Deserialize)]
    struct Event {
        content: Content,
    }
    #[derive(Deserialize)]
    struct Content {
        #[serde(rename = "org.matrix.self_destruct_after")]
        due: TimestampMs,
    }
    let json = fact.pdu.get();
    if !json.contains("org.matrix.self_destruct_after") {
        return Ok(());
    }
    let Ok(event) = serde_json::from_str::<Event>(json) else { return Ok(()) };
    write.run(
        "DELETE FROM self_destructs WHERE pos IN (SELECT pos FROM self_destructs INDEXED BY self_destructs_by_time \
         WHERE due < ?1 ORDER BY due, pos LIMIT ?2)",
        (write.time.saturating_sub(RETRY_MS), DELETED_MAX),
    )?;
    let due = event.content.due.max(write.time).min(DUE_MAX);
    write.run("INSERT OR REPLACE INTO self_destructs VALUES (?1, ?2)", (write.pos.0, due)).map(drop)
}

/// Removes a message whose content was redacted or has expired.
pub(super) fn forget(write: &Write<'_>, position: Position) -> Result<()> {
    write.run("DELETE FROM self_destructs WHERE pos = ?1", [position.0]).map(drop)
}
