//! Decisions about expired contents and purged rooms.

use alphorn_domain::{Decision, RoomState};
use alphorn_model::{
    Fact, Position,
    fact::{AuditAction, RoomFact},
};
use alphorn_store::{Purge, RoomRow};

use super::accept::accept;
use crate::audit::audit_fact;

/// Removes the contents of events up to and including a position, unless that was done before.
pub(super) fn expire(state: &RoomState, row: &RoomRow, up_to: Position, with_state: bool) -> Decision {
    let expired = Fact::Room(RoomFact::Expired { up_to, state: with_state });
    accept(state, (up_to > row.expired).then_some(expired).into_iter().collect())
}

/// Closes a room permanently, and marks everything in it for deletion.
pub(super) fn purge(state: &RoomState, row: &RoomRow, action: &AuditAction) -> Decision {
    if row.purge != Purge::None {
        return accept(state, Vec::new());
    }
    let facts = vec![
        Fact::Room(RoomFact::ClosureChanged { closed: true, remove_members: true }),
        Fact::Room(RoomFact::DirectoryVisibility { public: false }),
        Fact::Room(RoomFact::PurgeBegan {}),
        audit_fact(action.clone()),
    ];
    accept(state, facts)
}

/// Marks a purge as complete.
pub(super) fn end_purge(state: &RoomState, row: &RoomRow) -> Decision {
    let is_pending = row.purge == Purge::UnderWay;
    accept(state, is_pending.then_some(Fact::Room(RoomFact::PurgeEnded {})).into_iter().collect())
}
