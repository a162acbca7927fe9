//! Restores messages that a purge of history has removed (`docs/decisions/0092`).

use alphorn_domain::graph::VerifiedEvent;
use alphorn_model::{
    Fact, RawJson, Refusal,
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
