//! Restores messages that a purge of history has removed, and refuses those that it has deleted (`docs/decisions/0092`).

use alphorn_domain::graph::VerifiedEvent;
use alphorn_model::{
    Fact, OwnedEventId, Position, RawJson, Refusal,
    fact::{EventFact, GraphDetails, Placement, RoomFact},
};
use serde_json::Value;

use super::{
    arrival::{new_event, received},
    handle::GraphHandle,
    room_graph::RoomGraph,
};
use crate::ReadError;

impl GraphHandle<'_> {
    /// Gives purged messages their content back. Other events, and copies that are not the original, are ignored.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn restore_purged(self, copies: Vec<VerifiedEvent>) -> Result<(), Refusal> {
        let decide = |graph: &RoomGraph<'_>, copies: &[VerifiedEvent]| {
            let facts = copies.iter().filter_map(|copy| restoring_fact(graph, copy).transpose());
            Ok((facts.collect::<Result<Vec<_>, _>>()?, Vec::<()>::new()))
        };
        self.in_records(copies, |copy| copy, decide).await.map(drop)
    }
}

/// Takes history that was fetched for a place of the timeline, and the events that precede it. Leaves out the messages that a
/// permanent purge would have deleted if they had been there. If it covers all events, the history ends with them.
pub(super) fn without_deleted(
    graph: &RoomGraph<'_>,
    place: Position,
    events: &[VerifiedEvent],
    missing: &[OwnedEventId],
) -> Result<(Vec<VerifiedEvent>, Vec<OwnedEventId>), ReadError> {
    let (reader, room) = (graph.reader, graph.row.nid);
    let here = reader.history_deleted_until(room, place)?;
    let before_timeline = reader.history_deleted_until(room, Position::EARLIEST)?;
    // Events from before the first join also arrive as branches and in holes.
    let first_depth = if before_timeline.is_some() { first_depth(graph)? } else { 0 };
    let is_covered = |event: &VerifiedEvent| {
        let until = here.max(before_timeline.filter(|_| event.pdu.depth < first_depth));
        until.is_some_and(|until| event.pdu.origin_server_ts <= until)
    };
    // State stays in a purge, and says who may see the other events.
    let kept = events.iter().filter(|event| event.pdu.state_key.is_some() || !is_covered(event));
    let ends = !events.is_empty() && events.iter().all(is_covered);
    Ok((kept.cloned().collect(), if ends { Vec::new() } else { missing.to_vec() }))
}

/// Returns the depth of the event with which this server created the room, or joined it for the first time.
fn first_depth(graph: &RoomGraph<'_>) -> Result<u64, ReadError> {
    let first = graph.reader.timeline_forwards(graph.row.nid, Position::START, Position::END, 1)?.next();
    let Some(first) = first.transpose()? else { return Ok(0) };
    Ok(graph.node(&first.event_id)?.map_or(0, |node| node.pdu.depth))
}

fn restoring_fact(graph: &RoomGraph<'_>, copy: &VerifiedEvent) -> Result<Option<Fact>, ReadError> {
    let id = copy.pdu.event_id.as_str();
    let Some((_, time)) = graph.reader.purged_message(graph.row.nid, id)? else { return Ok(None) };
    let Some(stored) = graph.reader.event_of_graph(id)? else { return Ok(None) };
    // In the first room versions, the id does not depend on the content.
    if copy.is_pruned || content_hash(&copy.json) != content_hash(&stored.pdu) {
        return Ok(None);
    }
    let fact = new_event(copy, Placement::Backfilled, GraphDetails { is_restored: true, ..received() });
    // The message keeps its age.
    Ok(Some(Fact::Room(RoomFact::Event(EventFact { original_time: Some(time), ..fact }))))
}

fn content_hash(event: &RawJson) -> Option<Value> {
    serde_json::from_str::<Value>(event.get()).ok()?.pointer("/hashes/sha256").cloned()
}
