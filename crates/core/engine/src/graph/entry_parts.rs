//! Splits the changes that a join makes to a large state into several records, so that other writes pass between them
//! (`docs/decisions/0103`). The entries that let anybody see the room are left for the record of the join.

use alphorn_domain::server_access::{RESIDENCY, SERVER_ACL};
use alphorn_model::{
    EventId, ServerName,
    fact::{RoomFact, StateChange},
    feature_level,
};
use alphorn_store::{Membership, Reader, StagedChange, server_of};

use crate::{ReadError, server_access::state_content};

/// The number of rows that a part writes doubles between these limits, because a commit costs more as the indexes grow.
const PART_ROWS_MIN: usize = 2_000;
const PART_ROWS_MAX: usize = 20_000;

/// Most entries that one record removes.
const REMOVALS_MAX: usize = 500;

const VISIBILITY: &str = "m.room.history_visibility";

/// Returns the facts that precede a join whose state is staged, each for a record of its own. A small join needs none.
pub(super) fn plan(
    reader: &Reader<'_>,
    room: i64,
    join: &EventId,
    own: &ServerName,
) -> Result<Vec<RoomFact>, ReadError> {
    if reader.feature_level()? < feature_level::SECOND {
        return Ok(Vec::new());
    }
    let (mut events, mut removals) = (Vec::new(), Vec::<StateChange>::new());
    for change in reader.staged_changes(room, join.as_str())? {
        if reveals_room(reader, &change, own)? {
            continue;
        }
        match change.event {
            Some(event) => events.push((rank(&change), event, change.rows())),
            None => removals.push((change.kind, change.key, None)),
        }
    }
    if events.iter().map(|(_, _, rows)| *rows).sum::<usize>() <= PART_ROWS_MIN
        && removals.len() <= REMOVALS_MAX
    {
        return Ok(Vec::new());
    }
    let mut facts = Vec::new();
    // Everybody could watch the state of a room change that was world-readable when this server left it.
    if state_content(reader, room, VISIBILITY)?["history_visibility"] == "world_readable" {
        facts.push(RoomFact::StateResolved { changes: vec![(VISIBILITY.to_owned(), String::new(), None)] });
    }
    events.sort_by_key(|(rank, ..)| *rank);
    let (mut events, mut rows_max) = (events.into_iter().peekable(), PART_ROWS_MIN);
    while events.peek().is_some() {
        let (mut part, mut part_rows) = (Vec::new(), 0_usize);
        while let Some((_, event, rows)) = events.next_if(|_| part_rows < rows_max) {
            part.push(event);
            part_rows += rows;
        }
        facts.push(RoomFact::StagedStateApplied { join: join.to_owned(), events: part });
        rows_max = (rows_max * 2).min(PART_ROWS_MAX);
    }
    facts
        .extend(removals.chunks(REMOVALS_MAX).map(|part| RoomFact::StateResolved { changes: part.to_vec() }));
    Ok(facts)
}

/// Returns true if a change can show the room to a local user, or make this server a member.
fn reveals_room(reader: &Reader<'_>, change: &StagedChange, own: &ServerName) -> Result<bool, ReadError> {
    Ok(match change.kind.as_str() {
        "m.room.create" | "m.room.join_rules" | VISIBILITY => change.key.is_empty(),
        "m.room.member" if server_of(&change.key) == own.as_str() => {
            change.membership == Some(Membership::Join) || reader.account(&change.key)?.is_some()
        }
        _ => false,
    })
}

/// Rules that exclude servers come before the members of these. Joins come before leaves, because a room that seems to have
/// no members could not be joined again after a crash.
fn rank(change: &StagedChange) -> u8 {
    match change.kind.as_str() {
        RESIDENCY | SERVER_ACL => 0,
        "m.room.member" if change.membership == Some(Membership::Join) => 1,
        _ => 2,
    }
}
