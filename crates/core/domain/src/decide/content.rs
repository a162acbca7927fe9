//! Checks the content of new events. Specification: Client-Server API, "Size limits", appendices, "Canonical JSON", and
//! the schemas of the event types.

use alphorn_model::ids::ID_BYTES_MAX;
use alphorn_model::{ErrorCode, OwnedEventId, RawJson, Refusal, RoomAliasId, UserId};
use ruma_common::{CanonicalJsonObject as Object, CanonicalJsonValue as Json};

use super::assemble::Draft;
use crate::RoomState;

/// Checks the event type and the state key.
pub(super) fn check_names(event_type: &str, state_key: Option<&str>) -> Result<(), Refusal> {
    if event_type.is_empty() {
        return Err(Refusal::invalid_param("the event type must not be empty"));
    }
    for (name, value) in [("type", event_type), ("state_key", state_key.unwrap_or_default())] {
        if value.len() > ID_BYTES_MAX {
            let message = format!("'{name}' must be at most {ID_BYTES_MAX} bytes");
            return Err(Refusal::new(ErrorCode::TooLarge, message));
        }
    }
    Ok(())
}

/// Parses the content as canonical JSON, without fractions and integers beyond 2^53 - 1. Room versions before 6 allow
/// such numbers in events of other servers, but this server never creates them.
pub(super) fn parse(content: &RawJson) -> Result<Object, Refusal> {
    serde_json::from_str(content.get())
        .map_err(|error| Refusal::bad_json(format!("the content must be a canonical JSON object: {error}")))
}

/// The type of a content field.
#[derive(Clone, Copy)]
enum FieldType {
    String,
    Integer,
    Object,
    Strings,
}

impl FieldType {
    fn matches(self, value: &Json) -> bool {
        match self {
            Self::String => value.is_string(),
            Self::Integer => value.is_integer(),
            Self::Object => value.is_object(),
            Self::Strings => value.as_array().is_some_and(|values| values.iter().all(Json::is_string)),
        }
    }

    const fn description(self) -> &'static str {
        match self {
            Self::String => "a string",
            Self::Integer => "an integer",
            Self::Object => "an object",
            Self::Strings => "an array of strings",
        }
    }
}

/// The typed fields of state events, and whether they are required. Wrong types would break clients. Specification:
/// Client-Server API, the schemas of the event types.
fn fields(event_type: &str) -> &'static [(&'static str, FieldType, bool)] {
    match event_type {
        "m.room.name" => &[("name", FieldType::String, false)],
        "m.room.topic" => &[("topic", FieldType::String, false)],
        "m.room.avatar" => &[("url", FieldType::String, false), ("info", FieldType::Object, false)],
        // Conditions of any other form than the specified one are permitted. Nobody meets them.
        "m.room.join_rules" => &[("join_rule", FieldType::String, true)],
        "m.room.history_visibility" => &[("history_visibility", FieldType::String, true)],
        "m.room.guest_access" => &[("guest_access", FieldType::String, true)],
        "m.room.encryption" => &[
            ("algorithm", FieldType::String, true),
            ("rotation_period_ms", FieldType::Integer, false),
            ("rotation_period_msgs", FieldType::Integer, false),
        ],
        "m.room.member" => &[
            ("membership", FieldType::String, true),
            ("displayname", FieldType::String, false),
            ("avatar_url", FieldType::String, false),
            ("reason", FieldType::String, false),
        ],
        "m.room.server_acl" => &[("allow", FieldType::Strings, false), ("deny", FieldType::Strings, false)],
        "m.room.pinned_events" => &[("pinned", FieldType::Strings, false)],
        "m.room.tombstone" => {
            &[("body", FieldType::String, false), ("replacement_room", FieldType::String, false)]
        }
        "m.space.child" => &[("via", FieldType::Strings, false), ("order", FieldType::String, false)],
        "m.space.parent" => &[("via", FieldType::Strings, false)],
        _ => &[],
    }
}

/// Checks the content of state events, because errors in it would harm the room. Content that fails is invalid for
/// every sender.
pub(super) fn check(event_type: &str, is_state: bool, content: &Object) -> Result<(), Refusal> {
    if !is_state {
        return Ok(());
    }
    for (name, field_type, required) in fields(event_type) {
        let is_valid = match content.get(*name) {
            None | Some(Json::Null) => !required,
            Some(value) => field_type.matches(value),
        };
        if !is_valid {
            return Err(Refusal::bad_json(format!("'{name}' must be {}", field_type.description())));
        }
    }
    match event_type {
        "m.room.power_levels" => check_power_levels(content),
        "m.room.canonical_alias" => check_canonical_alias(content),
        _ => Ok(()),
    }
}

/// Checks that no creator is given a power level in rooms whose creators have infinite power. Room version 12.
pub(super) fn check_creators(state: &RoomState, event_type: &str, content: &Object) -> Result<(), Refusal> {
    let Some(power) = state.power_levels().filter(|power| power.creators_are_privileged) else {
        return Ok(());
    };
    let Some(Json::Object(users)) = content.get("users").filter(|_| event_type == "m.room.power_levels")
    else {
        return Ok(());
    };
    match power.creators.iter().find(|creator| users.contains_key(creator.as_str())) {
        Some(creator) => {
            Err(Refusal::bad_json(format!("'{creator}' created the room and cannot have a power level")))
        }
        None => Ok(()),
    }
}

fn check_power_levels(content: &Object) -> Result<(), Refusal> {
    for key in ["users_default", "events_default", "state_default", "ban", "redact", "kick", "invite"] {
        if content.get(key).is_some_and(|level| !level.is_integer()) {
            return Err(Refusal::bad_json(format!("'{key}' must be an integer")));
        }
    }
    for key in ["users", "events", "notifications"] {
        let levels = match content.get(key) {
            None => continue,
            Some(Json::Object(levels)) => levels,
            Some(_) => return Err(Refusal::bad_json(format!("'{key}' must be an object"))),
        };
        if let Some((name, _)) = levels.iter().find(|(_, level)| !level.is_integer()) {
            return Err(Refusal::bad_json(format!("the level of '{name}' in '{key}' must be an integer")));
        }
        if key == "users"
            && let Some(user) = levels.keys().find(|user| UserId::parse(user.as_str()).is_err())
        {
            return Err(Refusal::bad_json(format!("'{user}' in 'users' is not a user id")));
        }
    }
    Ok(())
}

fn check_canonical_alias(content: &Object) -> Result<(), Refusal> {
    match content.get("alias") {
        None | Some(Json::Null) => {}
        Some(Json::String(alias)) if alias.is_empty() => {}
        Some(alias) => check_alias(alias)?,
    }
    match content.get("alt_aliases") {
        None => Ok(()),
        Some(Json::Array(aliases)) => aliases.iter().try_for_each(check_alias),
        Some(_) => Err(Refusal::invalid_param("'alt_aliases' must be an array of room aliases")),
    }
}

fn check_alias(alias: &Json) -> Result<(), Refusal> {
    let valid = alias.as_str().is_some_and(|alias| RoomAliasId::parse(alias).is_ok());
    if valid { Ok(()) } else { Err(Refusal::invalid_param(format!("{alias} is not a room alias"))) }
}

/// Returns the current state event if it has the same content and sender.
pub(super) fn find_identical_state(state: &RoomState, draft: &Draft) -> Option<OwnedEventId> {
    let current = state.state(&draft.type_text, draft.state_key.as_deref()?)?;
    if current.sender != draft.sender {
        return None;
    }
    let existing: Object = serde_json::from_str(current.content.get()).ok()?;
    (existing == draft.object).then(|| current.event_id.clone())
}
