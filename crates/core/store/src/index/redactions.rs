//! Redactions: the contents of redacted events are removed from the derived tables. Specification: room version 3,
//! "Handling redactions".

use alphorn_model::{Position, fact::EventFact};

use super::{
    Write, announcements, media, relations, retention,
    room_servers::server_of,
    search, sticky_events,
    timeline::{Head, REDACTED, WITHHELD, mark},
};
use crate::Result;

/// Applies an event of a timeline if it is a redaction.
pub(super) fn apply(write: &Write<'_>, nid: i64, fact: &EventFact, head: &Head<'_>) -> Result<()> {
    let Some(target) = head.redacted_event() else { return Ok(()) };
    if fact.announces_erasure() {
        return announcements::apply(write, nid, &head.sender, &target);
    }

    let found = write.reader().one(
        "SELECT pos FROM events WHERE event_id = ?1 AND room = ?2 AND placement IN (0, 1, 3)",
        (&target, nid),
        |row| row.get(0).map(Position),
    )?;
    let Some(graph) = &fact.graph else {
        // This server has checked the sender. A moderator can redact an event that is still on its way here.
        return match found {
            Some(position) => redact(write, nid, &target, position),
            None => defer(write, nid, &target, fact, None),
        };
    };
    // The authorisation rules allow every redaction. It takes effect only if its sender may redact the target.
    let (event_id, server) = (fact.event_id.as_str(), (!graph.can_redact).then(|| server_of(&head.sender)));
    let is_valid = !head.has_two_targets();
    match found {
        _ if is_valid && target == event_id => return Ok(()),
        Some(position) if is_valid && may_redact(write, &target, server)? => {
            return redact(write, nid, &target, position);
        }
        None if is_valid => defer(write, nid, &target, fact, server)?,
        _ => {}
    }
    mark(write, nid, event_id, write.pos, WITHHELD)
}

fn defer(
    write: &Write<'_>,
    nid: i64,
    target: &str,
    redaction: &EventFact,
    server: Option<&str>,
) -> Result<()> {
    let row = (nid, target, write.pos.0, redaction.event_id.as_str(), server);
    write.run("INSERT INTO pending_redactions VALUES (?1, ?2, ?3, ?4, ?5)", row).map(drop)
}

/// Applies the redactions that arrived before the event at `position`.
pub(super) fn apply_pending(
    write: &Write<'_>,
    nid: i64,
    event_id: &str,
    position: Position,
    head: &Head<'_>,
) -> Result<()> {
    let pending = write.reader().all(
        "DELETE FROM pending_redactions WHERE room = ?1 AND target = ?2 RETURNING pos, event_id, server",
        (nid, event_id),
        |row| Ok((Position(row.get(0)?), row.get::<_, String>(1)?, row.get::<_, Option<String>>(2)?)),
    )?;
    let valid = pending.into_iter().filter(|(.., server)| is_redactable(head, server.as_deref())).min();
    let Some((pos, redaction, _)) = valid else { return Ok(()) };
    let redacted = i64::from(write.reader().redaction_of(&redaction)?.is_some());
    write.run("UPDATE events SET redacted = ?2 WHERE event_id = ?1", (&redaction, redacted))?;
    write.run("UPDATE timeline SET redacted = ?3 WHERE room = ?1 AND pos = ?2", (nid, pos.0, redacted))?;
    redact(&Write { pos, ..*write }, nid, event_id, position)
}

/// Returns true if a redaction that is limited to the events of `server`, or not at all, applies to an event.
fn is_redactable(target: &Head<'_>, server: Option<&str>) -> bool {
    target.kind != "m.room.create" && server.is_none_or(|server| server == server_of(&target.sender))
}

fn may_redact(write: &Write<'_>, target: &str, server: Option<&str>) -> Result<bool> {
    let Some(event) = write.reader().event_of_graph(target)? else { return Ok(false) };
    Ok(serde_json::from_str(event.pdu.get()).is_ok_and(|head| is_redactable(&head, server)))
}

/// Redacts the event at `position`, unless it is redacted already.
fn redact(write: &Write<'_>, nid: i64, target: &str, position: Position) -> Result<()> {
    let sql = "INSERT INTO redactions VALUES (?1, ?2, ?3) ON CONFLICT DO NOTHING";
    if write.run(sql, (target, write.pos.0, nid))? == 0 {
        return Ok(());
    }
    mark(write, nid, target, position, REDACTED)?;
    media::delete_uses(write, target, position)?;
    search::forget(write, position)?;
    sticky_events::forget(write, nid, position)?;
    super::self_destructs::forget(write, position)?;
    retention::refresh(write, nid)?;
    relations::forget(write, nid, target, position)?;
    relations::remove_edits(write, nid, target)
}
