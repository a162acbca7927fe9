//! Deciding one command: the domain decides, and this module provides what it needs from the store.

use alphorn_domain::{
    Decision, Member, MembershipChange, NewEvent, Redaction, RoomState, decide::needs_authorising_user,
    decide_event, decide_membership, decide_redaction,
};
use alphorn_model::{Fact, OwnedEventId, OwnedUserId, RawJson, Refusal, UserId, fact::RoomFact};
use alphorn_store::{Membership, Reader};

use super::{
    RoomCommand,
    accept::accept,
    admission, archive,
    canonical_alias::{self, CANONICAL_ALIAS},
    classes, closure, expiry, invite_permission,
    join_rules::prepare_join,
    loaded_room::{LoadedRoom, parse_event, parse_event_id},
    promotion,
    relations::{self, PendingRelations},
};
use crate::{Engine, ReadError, audit::audit_fact};

/// Members that are examined to find one who can authorise a restricted join.
const AUTHORISING_USERS_MAX: usize = 50;

/// Rounds in which a decision can ask for further memberships. It needs few.
pub(super) const MEMBERSHIP_ROUNDS_MAX: usize = 16;

/// Decides one command. Returns the facts, and the event for the response.
pub(super) fn decide(
    engine: &Engine,
    reader: &Reader<'_>,
    room: &mut LoadedRoom,
    command: &RoomCommand,
    pending_relations: &PendingRelations,
) -> Result<(Vec<Fact>, OwnedEventId), ReadError> {
    if let Some((transaction, sent)) = command.transaction()
        && let Some(event) = reader.transaction(transaction, room.nid, sent)?
    {
        return Ok((Vec::new(), parse_event_id(&event)?));
    }
    if room.state.is_closed() {
        closure::check_allowed(command)?;
    }
    super::remote::check_residency(engine, &room.state, command)?;
    match command {
        RoomCommand::Join { .. } => load_authorising_user(engine, reader, room)?,
        RoomCommand::Membership(MembershipChange::Invite { target, .. }) => {
            invite_permission::check(reader, target)?;
        }
        _ => {}
    }
    for _ in 0..MEMBERSHIP_ROUNDS_MAX {
        match decide_with_members(engine, reader, room, command)? {
            Decision::Accept(facts, event_id) => {
                // This comes after the rules of the room, so that strangers do not learn its class.
                classes::check(reader, engine.server_name(), room.nid, command)?;
                archive::check(reader, room, command)?;
                if let RoomCommand::Event(event) = command {
                    check_references(reader, room, event, pending_relations)?;
                }
                return Ok((facts, event_id));
            }
            Decision::Existing(event) => return Ok((Vec::new(), event)),
            Decision::Refuse(refusal) => return Err(refusal.into()),
            Decision::Missing(users) => load_members(reader, room, users)?,
        }
    }
    tracing::error!(
        room = %room.state.room_id(),
        "command still lacks membership events after {MEMBERSHIP_ROUNDS_MAX} rounds"
    );
    Err(Refusal::internal().into())
}

/// Loads the membership events that a decision asked for.
pub(super) fn load_members(
    reader: &Reader<'_>,
    room: &mut LoadedRoom,
    users: Vec<OwnedUserId>,
) -> Result<(), ReadError> {
    for user in users {
        let event = reader.state_event(room.nid, "m.room.member", user.as_str())?;
        let member = event.map(|event| parse_event(&event, room.state.room_id())).transpose()?;
        room.state.provide_member(&user, member);
    }
    Ok(())
}

/// Checks what the content of a permitted event refers to: other events, or aliases.
fn check_references(
    reader: &Reader<'_>,
    room: &LoadedRoom,
    event: &NewEvent,
    pending_relations: &PendingRelations,
) -> Result<(), ReadError> {
    if event.event_type == CANONICAL_ALIAS && event.state_key.as_deref() == Some("") {
        canonical_alias::check(reader, &room.state, event)?;
    }
    relations::check(reader, room.nid, event, pending_relations)
}

/// Loads the membership of a local user who can authorise a restricted join.
pub(super) fn load_authorising_user(
    engine: &Engine,
    reader: &Reader<'_>,
    room: &mut LoadedRoom,
) -> Result<(), ReadError> {
    let server = engine.server_name();
    if !needs_authorising_user(&room.state, server) {
        return Ok(());
    }
    for member in reader.members_with_membership(room.nid, Membership::Join, AUTHORISING_USERS_MAX)? {
        let user = UserId::parse(&member.user).ok();
        if let Some(user) = user.filter(|user| user.server_name() == server.as_str()) {
            if let Some(event) = reader.event_at(member.position)? {
                let event = parse_event(&event, room.state.room_id())?;
                room.state.provide_member(&user, Some(event));
            }
            return Ok(());
        }
    }
    Ok(())
}

fn decide_with_members(
    engine: &Engine,
    reader: &Reader<'_>,
    room: &LoadedRoom,
    command: &RoomCommand,
) -> Result<Decision, ReadError> {
    let (state, context) = (&room.state, engine.context());
    let row = || -> Result<_, ReadError> {
        Ok(reader.room_by_nid(room.nid)?.ok_or_else(|| Refusal::not_found("unknown room"))?)
    };
    Ok(match command {
        RoomCommand::Event(event) => {
            decide_event(state, archive::adjust(reader, room.nid, event.clone())?, &context)
        }
        RoomCommand::Join { user, details } => {
            decide_membership(state, prepare_join(reader, state, user, details)?, &context)
        }
        RoomCommand::Admit { user, details } => {
            match admission::invite(reader, room.nid, state, user, details)? {
                Ok(invite) => decide_membership(state, invite, &context),
                Err(decision) => decision,
            }
        }
        RoomCommand::Membership(change) => decide_membership(state, change.clone(), &context),
        RoomCommand::Redact { sender, target, reason, further, transaction } => {
            let Some(target) = reader.redactable_event(target.as_str())? else {
                // Other servers may have the event.
                if reader.room_servers(room.nid)?.len() < 2 || reader.is_event_checked(target.as_str())? {
                    return Err(Refusal::not_found("event not found").into());
                }
                let mut content = further.clone();
                content.extend(reason.clone().map(|reason| ("reason".to_owned(), reason.into())));
                let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
                let event = NewEvent::new(sender.clone(), "m.room.redaction", None, content);
                let event =
                    NewEvent { redacts: Some(target.clone()), transaction: transaction.clone(), ..event };
                return Ok(decide_event(state, event, &context));
            };
            if target.room != room.nid {
                return Err(Refusal::invalid_param("the event is in another room").into());
            }
            let target = parse_event(&target, state.room_id())?;
            let redaction = Redaction {
                sender: sender.clone(),
                target: &target,
                reason: reason.clone(),
                extra: further.clone(),
                transaction: transaction.clone(),
                timestamp_ms: None,
            };
            decide_redaction(state, redaction, &context)
        }
        RoomCommand::Publish { by, public } => publish(state, by.as_ref(), *public),
        RoomCommand::Close { closed: true, remove_members, action } => {
            closure::close(state, *remove_members, action)
        }
        RoomCommand::Close { closed: false, action, .. } => closure::reopen(state, &row()?, action),
        RoomCommand::MakeAdmin { user, action } => match promotion::power_levels_event(state, user) {
            Err(decision) => decision,
            Ok(event) => match decide_event(state, event, &context) {
                Decision::Accept(mut facts, event) => {
                    facts.push(audit_fact(action.clone()));
                    Decision::Accept(facts, event)
                }
                other => other,
            },
        },
        RoomCommand::Expire { up_to, with_state } => expiry::expire(state, &row()?, *up_to, *with_state),
        RoomCommand::Purge { action } => expiry::purge(state, &row()?, action),
        RoomCommand::EndPurge => expiry::end_purge(state, &row()?),
    })
}

/// Lists the room in the public directory, or removes it. The specification leaves the permission to the server: it is
/// that for `m.room.canonical_alias`.
fn publish(state: &RoomState, by: Option<&OwnedUserId>, public: bool) -> Decision {
    if let Some(user) = by {
        match state.member(user) {
            Member::Unknown => return Decision::Missing(vec![user.clone()]),
            member if member.membership() != Some("join") => {
                return Decision::Refuse(Refusal::forbidden("you are not in this room"));
            }
            _ => {}
        }
        let is_permitted = state.power_levels().is_some_and(|power| {
            power.of_user(user).reaches(power.required_level("m.room.canonical_alias", true))
        });
        if !is_permitted {
            let message = "your power level does not allow changing the directory";
            return Decision::Refuse(Refusal::forbidden(message));
        }
    }
    accept(state, vec![Fact::Room(RoomFact::DirectoryVisibility { public })])
}
