//! Determines to which thread an event belongs. Specification: Client-Server API, "Threaded read receipts".

use alphorn_engine::ReadError;
use alphorn_engine::view::EventHead;
use alphorn_model::Relation;
use alphorn_store::{Reader, StoredEvent};

/// The maximum number of relations to follow: a reaction to an edit of a reply in a thread belongs to that thread.
const DEPTH_MAX: usize = 3;

/// Returns true if a receipt for the event is valid in a thread (`main`, or the event id of the root). A root belongs
/// to its own thread and to the main timeline. The same applies to its reactions and edits, and to reactions to these:
/// according to the specification they belong to the main timeline, but clients display them in the thread, and Synapse
/// accepts receipts for both.
pub(super) fn contains(reader: &Reader<'_>, event: &StoredEvent, thread: &str) -> Result<bool, ReadError> {
    let mut current = event.clone();
    for _ in 0..DEPTH_MAX {
        if current.event_id == thread {
            return Ok(true);
        }
        let head = EventHead::parse(&current)?;
        let Some(Relation { rel_type, parent, .. }) = Relation::parse(head.content.get()) else { break };
        if rel_type == "m.thread" {
            return Ok(parent == thread);
        }
        let Some(parent) = reader.event(&parent)?.filter(|parent| parent.room == event.room) else { break };
        current = parent;
    }
    Ok(thread == "main" || current.event_id == thread)
}
