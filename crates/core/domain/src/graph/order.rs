//! The order in which a set of received events can be checked.

use std::{
    cmp::Reverse,
    collections::{BinaryHeap, HashMap, HashSet},
};

use alphorn_model::{EventId, OwnedEventId};

use super::VerifiedEvent;

/// Sorts events so that each follows its previous events and its auth events, and otherwise by depth and time. The depth
/// alone is not enough, because the sender chooses it. Duplicates, and events that depend on themselves, are removed.
#[must_use]
pub fn sort_topologically(mut events: Vec<VerifiedEvent>) -> Vec<VerifiedEvent> {
    let mut ids = HashSet::<OwnedEventId>::new();
    events.retain(|event| ids.insert(event.pdu.event_id.clone()));
    // In version 12 the creation event is not among the auth events.
    events.sort_by_key(|event| {
        (!event.pdu.is_state("m.room.create", ""), event.pdu.depth, event.pdu.origin_server_ts)
    });
    let mut successors: HashMap<&EventId, Vec<usize>> = HashMap::new();
    let mut waiting = Vec::new();
    for (index, event) in events.iter().enumerate() {
        let predecessors =
            event.pdu.prev_events.iter().chain(&event.pdu.auth_events).filter(|id| ids.contains(*id));
        waiting.push(predecessors.map(|id| successors.entry(id).or_default().push(index)).count());
    }
    let is_ready = |(index, count): (usize, &usize)| (*count == 0).then_some(Reverse(index));
    let mut ready: BinaryHeap<_> = waiting.iter().enumerate().filter_map(is_ready).collect();
    let mut sorted = Vec::new();
    while let Some(event) = ready.pop().and_then(|Reverse(index)| events.get(index)) {
        sorted.push(event.clone());
        for successor in successors.remove(&*event.pdu.event_id).unwrap_or_default() {
            if let Some(count) = waiting.get_mut(successor) {
                *count -= 1;
                ready.extend(is_ready((successor, count)));
            }
        }
    }
    sorted
}
