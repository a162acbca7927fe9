//! Selects the events that authorise a new event, and checks the authorisation rules. Specification: Server-Server API,
//! "Auth events selection", "Authorization rules".

#[cfg(test)]
mod tests;

use std::sync::Arc;

use alphorn_model::{EventId, OwnedEventId, OwnedUserId, Refusal, UserId};
use ruma_events::{StateEventType, TimelineEventType as EventType};
use ruma_state_res::{
    auth_types_for_event, check_state_dependent_auth_rules, check_state_independent_auth_rules,
};

use super::assemble::Draft;
use super::{Decision, NewEvent, StepResult};
use crate::{Member, Pdu, RoomState};

/// Checks that the membership events that the rules need are loaded.
pub(super) fn require_members(state: &RoomState, event: &NewEvent, event_type: &EventType) -> StepResult<()> {
    if *event_type != EventType::RoomMember {
        return match state.member(&event.sender) {
            Member::Unknown => Err(Decision::Missing(vec![event.sender.clone()])),
            Member::Absent | Member::Present(_) => Ok(()),
        };
    }
    let types = auth_types(state, event, event_type)?;
    let users = types
        .iter()
        .filter(|(event_type, _)| *event_type == StateEventType::RoomMember)
        .filter_map(|(_, key)| UserId::parse(key).ok());
    require(state, users)
}

/// Checks that the membership events of these users are loaded.
pub(super) fn require(state: &RoomState, users: impl Iterator<Item = OwnedUserId>) -> StepResult<()> {
    let missing: Vec<_> = users.filter(|user| matches!(state.member(user), Member::Unknown)).collect();
    if missing.is_empty() { Ok(()) } else { Err(Decision::Missing(missing)) }
}

/// Returns the events of the current state that authorise the new event.
pub(super) fn select(
    state: &RoomState,
    event: &NewEvent,
    event_type: &EventType,
) -> Result<Vec<Arc<Pdu>>, Refusal> {
    match event_type {
        EventType::RoomCreate => Ok(Vec::new()),
        EventType::RoomMember => Ok(auth_types(state, event, event_type)?
            .iter()
            .filter_map(|(event_type, key)| find_state(state, event_type, key).cloned())
            .collect()),
        _ => {
            let create = (!state.rules().authorization.room_create_event_id_as_room_id)
                .then(|| state.state("m.room.create", ""))
                .flatten();
            let levels = state.state("m.room.power_levels", "");
            let sender = state.member(&event.sender).event();
            Ok([create, levels, sender].into_iter().flatten().cloned().collect())
        }
    }
}

fn auth_types(
    state: &RoomState,
    event: &NewEvent,
    event_type: &EventType,
) -> Result<Vec<(StateEventType, String)>, Refusal> {
    let rules = &state.rules().authorization;
    auth_types_for_event(event_type, &event.sender, event.state_key.as_deref(), &event.content, rules)
        .map_err(Refusal::bad_json)
}

/// Checks the authorisation rules.
pub(super) fn check(state: &RoomState, draft: &Draft) -> Result<(), Refusal> {
    if let Some(result) = check_simple_event(state, draft) {
        return result;
    }
    check_all_rules(state, draft).map_err(|message| Refusal::forbidden(to_message_for_sender(&message)))
}

/// A fast path for events to which no special rule applies, based on the parsed power levels. This is the case for most
/// events, and parsing all power levels of a large room for each of them would be slow. Returns `None` if the full
/// rules must be checked.
fn check_simple_event(state: &RoomState, draft: &Draft) -> Option<Result<(), Refusal>> {
    let special = matches!(
        draft.event_type,
        EventType::RoomCreate | EventType::RoomMember | EventType::RoomPowerLevels
    ) || matches!(draft.event_type, EventType::RoomThirdPartyInvite | EventType::RoomRedaction)
        || draft.type_text == "m.room.aliases";
    if special {
        return None;
    }
    let power = state.power_levels()?;
    let create = state.state("m.room.create", "")?;
    if !power.federate && create.sender.server_name() != draft.sender.server_name() {
        return None;
    }
    if state.member(&draft.sender).membership() != Some("join") {
        return Some(Err(not_joined(&draft.sender)));
    }
    let needed = power.required_level(&draft.type_text, draft.state_key.is_some());
    if !power.of_user(&draft.sender).reaches(needed) {
        return Some(Err(Refusal::forbidden(format!(
            "sending {} in this room requires power level {needed}",
            draft.type_text
        ))));
    }
    if draft.state_key.as_deref().is_some_and(|key| key.starts_with('@') && key != draft.sender.as_str()) {
        return Some(Err(Refusal::forbidden("the state key must not be the id of another user")));
    }
    Some(Ok(()))
}

/// Checks all authorisation rules.
pub(super) fn check_all_rules(state: &RoomState, draft: &Draft) -> Result<(), String> {
    let rules = &state.rules().authorization;
    let id = provisional_id(draft)?;
    let event = draft.to_pdu(id);
    let create = state.state("m.room.create", "");
    check_state_independent_auth_rules(rules, &event, |event_id| {
        draft.auth.iter().chain(create).find(|event| event.event_id == event_id)
    })?;
    check_state_dependent_auth_rules(rules, &event, |event_type, key| find_state(state, event_type, key))
}

/// In versions 1 and 2, the rules for redactions use the server name of the event id, which will be that of the sender.
pub(super) fn provisional_id(draft: &Draft) -> Result<OwnedEventId, String> {
    EventId::parse(format!("$draft:{}", draft.sender.server_name())).map_err(|error| error.to_string())
}

fn find_state<'a>(state: &'a RoomState, event_type: &StateEventType, key: &str) -> Option<&'a Arc<Pdu>> {
    match event_type {
        StateEventType::RoomMember => state.state("m.room.member", key),
        StateEventType::RoomPowerLevels => state.state("m.room.power_levels", key),
        StateEventType::RoomCreate => state.state("m.room.create", key),
        StateEventType::RoomJoinRules => state.state("m.room.join_rules", key),
        other => state.state(&other.to_string(), key),
    }
}

pub(super) fn not_joined(user: &UserId) -> Refusal {
    Refusal::forbidden(format!("user {user} is not joined to this room"))
}

/// Rewrites messages of the authorisation rules, which describe events, for the user who sent the request.
fn to_message_for_sender(message: &str) -> String {
    match message {
        "sender's membership is not `join`" => "you are not joined to this room".to_owned(),
        "cannot join a room that is not `public`" => "you are not invited to this room".to_owned(),
        other => match other.strip_prefix("sender does not") {
            Some(rest) => format!("you do not{rest}"),
            None => other.to_owned(),
        },
    }
}
