//! Reads the content of a room's current state.

use alphorn_domain::{Pdu, PowerLevels, RoomState};
use alphorn_engine::ReadError;
use alphorn_model::{RawJson, Refusal, RoomId, RoomVersionId};
use alphorn_store::{Reader, RoomRow, StoreError, StoredEvent};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::sync::Arc;

#[derive(Deserialize)]
struct Event<'a> {
    #[serde(borrow)]
    content: &'a RawValue,
}

/// Returns the content of a current state event, or `None` if there is none.
pub(crate) fn content(
    reader: &Reader<'_>,
    room: &RoomRow,
    event_type: &str,
    key: &str,
) -> Result<Option<Map<String, Value>>, ReadError> {
    let Some(event) = reader.state_event(room.nid, event_type, key)? else { return Ok(None) };
    of_event(room, event_type, &event).map(Some)
}

/// Returns the content of an event. Redacted fields are removed.
pub(crate) fn of_event(
    room: &RoomRow,
    event_type: &str,
    event: &StoredEvent,
) -> Result<Map<String, Value>, ReadError> {
    let inconsistent =
        |error: serde_json::Error| StoreError::Inconsistent(format!("event {}: {error}", event.event_id));
    let parsed: Event<'_> = serde_json::from_str(event.pdu.get()).map_err(inconsistent)?;
    let rules = RoomVersionId::try_from(room.version.as_str()).ok().and_then(|version| version.rules());
    let redacted_content = match (event.redacted_by, &rules) {
        (Some(_), Some(rules)) => Some(
            alphorn_domain::read::prune_content(event_type, parsed.content, rules).map_err(inconsistent)?,
        ),
        _ => None,
    };
    let content = redacted_content.as_deref().unwrap_or(parsed.content);
    Ok(serde_json::from_str(content.get()).map_err(inconsistent)?)
}

/// Returns a non-empty string from the content of a current state event.
pub(crate) fn text(
    reader: &Reader<'_>,
    room: &RoomRow,
    event_type: &str,
    field: &str,
) -> Result<Option<String>, ReadError> {
    let content = content(reader, room, event_type, "")?;
    Ok(content
        .and_then(|content| content.get(field)?.as_str().map(str::to_owned))
        .filter(|text| !text.is_empty()))
}

/// Returns the current power levels of a room.
pub(crate) fn power(reader: &Reader<'_>, room: &RoomRow) -> Result<Option<PowerLevels>, ReadError> {
    let id = RoomId::parse(&room.room_id).map_err(|error| StoreError::Inconsistent(error.to_string()))?;
    let mut state = Vec::new();
    for event_type in ["m.room.create", "m.room.power_levels"] {
        if let Some(event) = reader.state_event(room.nid, event_type, "")? {
            let parsed = Pdu::parse(event.event_id.clone(), id.clone(), &event.pdu, false)
                .map_err(|error| StoreError::Inconsistent(error.to_string()))?;
            state.push(Arc::new(parsed));
        }
    }
    // Only the power levels of this state are used, so its extremities do not matter.
    let tip = state.first().map(|create| vec![(create.event_id.clone(), 1)]).unwrap_or_default();
    let loaded = RoomState::load(id, &room.version, state, tip)
        .map_err(|error| StoreError::Inconsistent(error.to_string()))?;
    Ok(loaded.power_levels().cloned())
}

/// Returns true if anybody can read the room.
pub(crate) fn world_readable(reader: &Reader<'_>, room: &RoomRow) -> Result<bool, ReadError> {
    let setting = text(reader, room, "m.room.history_visibility", "history_visibility")?;
    Ok(setting.as_deref() == Some("world_readable"))
}

/// Returns true if a user has joined the room.
pub(crate) fn is_joined(reader: &Reader<'_>, room: &RoomRow, user: &str) -> Result<bool, ReadError> {
    let member = reader.member(room.nid, user)?;
    Ok(member.is_some_and(|member| member.membership == alphorn_store::Membership::Join))
}

/// Serializes the content of an event.
pub(crate) fn raw(value: &impl serde::Serialize) -> Result<RawJson, Refusal> {
    RawJson::of(value).map_err(|error| Refusal::caused_by(&error))
}
