//! Accepting facts that have no event of their own.

use alphorn_domain::{Decision, RoomState};
use alphorn_model::{Fact, Refusal};

/// Accepts the facts. The response contains the room's creation event.
pub(super) fn accept(state: &RoomState, facts: Vec<Fact>) -> Decision {
    match state.state("m.room.create", "") {
        None => Decision::Refuse(Refusal::not_found("unknown room")),
        Some(create) if facts.is_empty() => Decision::Existing(create.event_id.clone()),
        Some(create) => Decision::Accept(facts, create.event_id.clone()),
    }
}
