//! The authorisation rules, applied to a received event. Specification: Server-Server API, "Checks performed on receipt
//! of a PDU", steps 4 to 6.

use std::sync::Arc;

use alphorn_model::{EventId, OwnedEventId, RoomId};
use ruma_common::room_version_rules::RoomVersionRules;
use ruma_state_res::{
    auth_types_for_event, check_state_dependent_auth_rules, check_state_independent_auth_rules,
};

use super::StateKey;
use crate::{Pdu, PowerLevels};

/// Returns the id of the creation event of a room of version 12 or later.
pub(super) fn creation_event_id(room: &RoomId) -> Option<OwnedEventId> {
    EventId::parse(format!("${}", room.strip_sigil())).ok()
}

/// Returns the auth events of an event. This includes the creation event, which version 12 names by the room id.
#[must_use]
pub fn auth_event_ids(rules: &RoomVersionRules, event: &Pdu) -> Vec<OwnedEventId> {
    let is_implied =
        rules.authorization.room_create_event_id_as_room_id && event.type_str() != "m.room.create";
    let create = is_implied.then(|| creation_event_id(&event.room_id)).flatten();
    event.auth_events.iter().cloned().chain(create).collect()
}

/// Returns the state entries that the rules read for an event.
#[must_use]
pub fn auth_keys(rules: &RoomVersionRules, event: &Pdu) -> Vec<StateKey> {
    let (key, rules) = (event.state_key.as_deref(), &rules.authorization);
    let types = auth_types_for_event(&event.event_type, &event.sender, key, &event.content, rules);
    let mut keys: Vec<_> =
        types.unwrap_or_default().into_iter().map(|(kind, key)| (kind.to_string(), key)).collect();
    if rules.room_create_event_id_as_room_id {
        keys.push(("m.room.create".to_owned(), String::new()));
    }
    keys
}

/// Checks an event against the events of [`auth_event_ids`].
///
/// # Errors
/// The rule that rejects the event.
pub fn check_by_auth_events(rules: &RoomVersionRules, event: &Pdu, auth: &[Arc<Pdu>]) -> Result<(), String> {
    if event.type_str() == "m.room.create" && event.state_key.as_deref() != Some("") {
        return Err("a creation event must have an empty state key".to_owned());
    }
    if event.type_str() != "m.room.create" && event.prev_events.is_empty() {
        return Err("only the creation event has no previous events".to_owned());
    }
    check_state_independent_auth_rules(&rules.authorization, event, |id| {
        auth.iter().find(|event| event.event_id == id)
    })?;
    check_by_state(rules, event, auth)
}

/// Checks an event against a state, of which `state` contains the entries of [`auth_keys`].
///
/// # Errors
/// The rule that rejects the event.
pub fn check_by_state(rules: &RoomVersionRules, event: &Pdu, state: &[Arc<Pdu>]) -> Result<(), String> {
    check_state_dependent_auth_rules(&rules.authorization, event, |kind, key| {
        let kind = kind.to_string();
        state.iter().find(|event| event.is_state(&kind, key))
    })
}

/// Returns true if an event is a redaction whose sender may redact the events of others, by the events of
/// [`auth_keys`] in some state.
#[must_use]
pub fn can_redact(rules: &RoomVersionRules, event: &Pdu, auth: &[Arc<Pdu>]) -> bool {
    let find = |kind| auth.iter().find(|event| event.is_state(kind, ""));
    let Some(create) = find("m.room.create").filter(|_| event.type_str() == "m.room.redaction") else {
        return false;
    };
    PowerLevels::parse(create, find("m.room.power_levels"), &rules.authorization)
        .is_ok_and(|power| power.of_user(&event.sender).reaches(power.redact))
}
