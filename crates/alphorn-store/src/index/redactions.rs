//! Redactions: the contents of redacted events are removed from the derived tables.

use super::{
    Write, media, relations, retention, search, sticky_events,
    timeline::{Head, REDACTED, mark},
};
use crate::Result;

/// Applies an event if it is the first redaction of another one in the same room.
pub(super) fn apply(write: &Write<'_>, nid: i64, head: &Head<'_>) -> Result<()> {
    let Some(target) = head.redacted_event() else { return Ok(()) };
    let target_position = write.reader().event_position(&target)?;
    let Some((_, pos)) = target_position.filter(|(room, _)| *room == nid) else { return Ok(()) };
    let is_first = write
        .run("INSERT INTO redactions VALUES (?1, ?2) ON CONFLICT DO NOTHING", (&target, write.pos.0))?
        > 0;
    if !is_first {
        return Ok(());
    }
    mark(write, nid, &target, pos, REDACTED)?;
    media::delete_uses(write, &target, pos)?;
    search::forget(write, pos)?;
    sticky_events::forget(write, nid, pos)?;
    retention::refresh(write, nid)?;
    relations::forget(write, nid, &target, pos)?;
    relations::remove_edits(write, nid, &target)
}
