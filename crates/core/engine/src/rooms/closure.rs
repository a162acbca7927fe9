//! Closing rooms, and what is still possible in a closed one.

use alphorn_domain::{Decision, MembershipChange, RoomState};
use alphorn_model::{
    Fact, Refusal,
    fact::{AuditAction, RoomFact},
};
use alphorn_store::{Purge, RoomRow};

use super::{RoomCommand, accept::accept};
use crate::audit::audit_fact;

/// Refuses what cannot be done in a closed room. Users can leave and be removed, and administrators can do everything.
pub(super) fn check_allowed(command: &RoomCommand) -> Result<(), Refusal> {
    let is_allowed = match command {
        RoomCommand::Membership(change) => matches!(
            change,
            MembershipChange::Leave { .. } | MembershipChange::Kick { .. } | MembershipChange::Ban { .. }
        ),
        RoomCommand::Event(_) | RoomCommand::Join { .. } | RoomCommand::Admit { .. } => false,
        RoomCommand::Redact { .. }
        | RoomCommand::Publish { .. }
        | RoomCommand::Close { .. }
        | RoomCommand::MakeAdmin { .. }
        | RoomCommand::Expire { .. }
        | RoomCommand::Purge { .. }
        | RoomCommand::EndPurge => true,
    };
    if is_allowed { Ok(()) } else { Err(crate::closed_room::refusal()) }
}

/// Closes a room, and removes it from the public directory.
pub(super) fn close(state: &RoomState, remove_members: bool, action: &AuditAction) -> Decision {
    if state.is_closed() && !remove_members {
        return accept(state, Vec::new());
    }
    let facts = vec![
        Fact::Room(RoomFact::ClosureChanged { closed: true, remove_members }),
        Fact::Room(RoomFact::DirectoryVisibility { public: false }),
        audit_fact(action.clone()),
    ];
    accept(state, facts)
}

/// Opens a closed room, unless it was purged.
pub(super) fn reopen(state: &RoomState, row: &RoomRow, action: &AuditAction) -> Decision {
    if row.purge != Purge::None {
        return Decision::Refuse(Refusal::forbidden("a purged room cannot be reopened"));
    }
    if !state.is_closed() {
        return accept(state, Vec::new());
    }
    let reopened = Fact::Room(RoomFact::ClosureChanged { closed: false, remove_members: false });
    accept(state, vec![reopened, audit_fact(action.clone())])
}
