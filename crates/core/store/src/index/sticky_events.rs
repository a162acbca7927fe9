//! Which events are sticky, and until when. Specification: MSC4354.

use alphorn_model::{Position, TimestampMs, fact::EventFact, sticky};

use super::{Write, timeline::Head};
use crate::{Reader, Result};

/// Most expired rows that are deleted when one is added.
const DELETED_MAX: usize = 64;

/// An event that is sticky.
#[derive(Debug, Clone, Copy)]
pub struct StickyRow {
    /// The position.
    pub position: Position,
    /// The size with which it counts towards limits.
    pub size_bytes: usize,
}

/// The total of a user's events that are sticky.
#[derive(Debug, Clone, Copy, Default)]
pub struct StickyUsage {
    /// Their size.
    pub size_bytes: usize,
    /// When the first of them expires.
    pub next_expiry: Option<TimestampMs>,
}

impl Reader<'_> {
    /// Returns at most `limit` events of a room after a position that are sticky at `now`, oldest first.
    pub fn sticky_events(
        &self,
        room: i64,
        after: Position,
        now: TimestampMs,
        limit: usize,
    ) -> Result<Vec<StickyRow>> {
        self.all(
            "SELECT pos, bytes FROM sticky_events WHERE room = ?1 AND pos > ?2 AND +expires_at > ?3 \
             ORDER BY pos LIMIT ?4",
            (room, after.0, now, limit),
            |row| Ok(StickyRow { position: Position(row.get(0)?), size_bytes: row.get(1)? }),
        )
    }

    /// Returns for how many milliseconds an event remains sticky; `None` if it is not sticky at `now`.
    pub fn sticky_ttl_ms(&self, room: i64, position: Position, now: TimestampMs) -> Result<Option<u64>> {
        let sql =
            "SELECT expires_at - ?3 FROM sticky_events WHERE room = ?1 AND pos = ?2 AND expires_at > ?3";
        self.one(sql, (room, position.0, now), |row| row.get(0))
    }

    /// Returns the total of a user's events that are sticky at `now`, in one room or in all.
    pub fn sticky_usage(&self, sender: &str, room: Option<i64>, now: TimestampMs) -> Result<StickyUsage> {
        let usage = self.one(
            "SELECT coalesce(sum(bytes), 0), min(expires_at) FROM sticky_events INDEXED BY sticky_events_by_sender \
             WHERE sender = ?1 AND expires_at > ?3 AND room = coalesce(?2, room)",
            (sender, room, now),
            |row| Ok(StickyUsage { size_bytes: row.get(0)?, next_expiry: row.get(1)? }),
        )?;
        Ok(usage.unwrap_or_default())
    }
}

/// Adds an event of a timeline if it is sticky.
pub(super) fn apply(write: &Write<'_>, nid: i64, fact: &EventFact, head: &Head<'_>) -> Result<()> {
    let Some(field) = &head.sticky else { return Ok(()) };
    // A timestamp in the future must not prolong the duration.
    let start = head.origin_server_ts.unwrap_or(0).min(write.time);
    let expires_at = start.saturating_add(field.duration_ms.min(sticky::DURATION_MS_MAX));
    if expires_at <= write.time {
        return Ok(());
    }
    write.run(
        "DELETE FROM sticky_events WHERE (room, pos) IN (SELECT room, pos FROM sticky_events \
         INDEXED BY sticky_events_by_expiry WHERE expires_at <= ?1 ORDER BY expires_at, pos LIMIT ?2)",
        (write.time, DELETED_MAX),
    )?;
    write.run(
        "INSERT INTO sticky_events VALUES (?1, ?2, ?3, ?4, ?5)",
        (nid, write.pos.0, &*head.sender, expires_at, sticky::charged_bytes(fact.pdu.get())),
    )?;
    write.run("UPDATE rooms SET sticky_until = max(sticky_until, ?2) WHERE nid = ?1", (nid, expires_at))?;
    Ok(())
}

/// Removes an event whose content was redacted or has expired.
pub(super) fn forget(write: &Write<'_>, nid: i64, pos: Position) -> Result<()> {
    write.run("DELETE FROM sticky_events WHERE room = ?1 AND pos = ?2", (nid, pos.0))?;
    Ok(())
}
