//! Applies an event to the tables that its placement concerns.

use alphorn_model::{
    Position,
    fact::{EventFact, Placement},
};

use super::{
    EventSequence, Write, graph, media, members, redactions, relations, retention, search, state,
    state_lines, sticky_events,
    timeline::{self, Head},
    transactions,
};
use crate::{Result, StoreError};

/// Types of events that move a room up in room lists.
const BUMP_EVENT_TYPES: [&str; 9] = [
    "m.room.create",
    "m.room.message",
    "m.room.encrypted",
    "m.sticker",
    "m.call.invite",
    "m.poll.start",
    "org.matrix.msc3381.poll.start",
    "m.beacon_info",
    "org.matrix.msc3672.beacon_info",
];

/// Applies an event. Returns true if it moves the room up in room lists.
pub(super) fn apply(
    write: &Write<'_>,
    nid: i64,
    fact: &EventFact,
    sequence: &mut EventSequence,
) -> Result<bool> {
    let head = Head::parse(fact).map_err(|why| StoreError::Record { seq: write.seq, why })?;
    sequence.is_local &= head.state_key.is_none() && fact.resolved.is_empty();
    let Some(position) = graph::insert(write, nid, fact, &head)? else {
        return connect(write, nid, fact, &head, sequence).map(|()| false);
    };
    if let Some(transaction) = &fact.transaction {
        transactions::store(write, nid, transaction, head.redacted_event().as_deref().unwrap_or(&head.kind))?;
        sequence.delete_old_transactions(write)?;
    }
    state_lines::apply(write, fact, position)?;
    let bumps = match fact.placement {
        Placement::Timeline | Placement::Early => append(write, nid, fact, &head, sequence)?,
        Placement::Backfilled | Placement::Missed => {
            let time = head.origin_server_ts.unwrap_or(0).min(write.time);
            insert_history(&Write { pos: position, time, ..*write }, nid, fact, &head)?;
            false
        }
        Placement::Unverified => return set_state(write, nid, fact, &head).map(|()| false),
        Placement::Outlier | Placement::SoftFailed => false,
        Placement::Rejected | Placement::Held | Placement::Connected => return Ok(false),
    };
    if fact.graph.is_some() {
        redactions::apply_pending(write, nid, fact.event_id.as_str(), position, &head)?;
    }
    Ok(bumps)
}

/// Gives an early message its state. It stays in the timeline whatever its verdict is, because clients have it.
fn connect(
    write: &Write<'_>,
    nid: i64,
    fact: &EventFact,
    head: &Head<'_>,
    sequence: &mut EventSequence,
) -> Result<()> {
    if fact.graph.as_ref().is_none_or(|graph| graph.before.is_none()) {
        return Ok(());
    }
    let Some(position) = graph::release_early(write, nid, fact.event_id.as_str())? else { return Ok(()) };
    state_lines::apply(write, fact, position)?;
    if fact.placement == Placement::Connected {
        sequence.move_extremities(write, nid, fact, head)?;
        state::resolve(write, nid, &fact.resolved)?;
    }
    Ok(())
}

/// Appends an event to the timeline, as forward extremity unless it is early.
fn append(
    write: &Write<'_>,
    nid: i64,
    fact: &EventFact,
    head: &Head<'_>,
    sequence: &mut EventSequence,
) -> Result<bool> {
    if fact.placement != Placement::Early {
        sequence.move_extremities(write, nid, fact, head)?;
    }
    timeline::append(write, nid, fact, head)?;
    sticky_events::apply(write, nid, fact, head)?;
    redactions::apply(write, nid, fact, head)?;
    if head.state_key.is_some() {
        set_state(write, nid, fact, head)?;
    } else {
        sequence.add_message(write, nid)?;
        super::self_destructs::apply(write, fact)?;
        crate::table_set::each(|set| set.note_activity(write, nid, &head.sender, None))?;
    }
    state::resolve(write, nid, &fact.resolved)?;
    Ok(index_content(write, nid, fact, head)? && BUMP_EVENT_TYPES.contains(&&*head.kind))
}

/// Inserts an event into the timeline that is older than the current state.
fn insert_history(write: &Write<'_>, nid: i64, fact: &EventFact, head: &Head<'_>) -> Result<()> {
    timeline::append(write, nid, fact, head)?;
    redactions::apply(write, nid, fact, head)?;
    match &head.state_key {
        Some(key) if write.pos < Position::START => {
            state::add_history(write, nid, &head.kind, key, Some(write.pos))?;
        }
        Some(_) => {}
        None => retention::message_added(write, nid)?,
    }
    index_content(write, nid, fact, head).map(drop)
}

/// Makes a state event the current one, unless state resolution selected another.
fn set_state(write: &Write<'_>, nid: i64, fact: &EventFact, head: &Head<'_>) -> Result<()> {
    let Some(key) = head.state_key.as_deref() else { return Ok(()) };
    if fact.resolved.iter().any(|(kind, other, _)| *kind == head.kind && other == key) {
        return Ok(());
    }
    state::set(write, nid, &head.kind, key, Some(write.pos))?;
    if head.kind == "m.room.member" {
        return members::apply(write, nid, key, head);
    }
    state::refresh(write, nid, &head.kind, key)
}

/// Indexes the relation, words and files of an event. Returns false if it edits a deleted message.
pub(super) fn index_content(write: &Write<'_>, nid: i64, fact: &EventFact, head: &Head<'_>) -> Result<bool> {
    if relations::apply(write, nid, fact.event_id.as_str(), head)? {
        return Ok(false);
    }
    search::apply(write, nid, head)?;
    media::add_uses(write, head)?;
    Ok(true)
}
