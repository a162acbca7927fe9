//! Converts events to the client format. Every sync does this, so the result is assembled from pieces of the stored
//! text, without parsing values. Specification: Client-Server API, "Room event format", "Stripped state";
//! `m.room.redaction`.

use alphorn_model::{EventId, RawJson, RoomId, UserId, sticky};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{Pdu, RoomState};

/// The state events that users receive who are not yet in the room.
const STRIPPED_TYPES: [&str; 8] = [
    "m.room.create",
    "m.room.name",
    "m.room.avatar",
    "m.room.topic",
    "m.room.join_rules",
    "m.room.canonical_alias",
    "m.room.encryption",
    "m.room.guest_access",
];

/// The fields of the federation format that clients receive.
#[derive(Deserialize)]
struct ClientEventFields<'a> {
    #[serde(borrow)]
    content: &'a RawValue,
    #[serde(borrow)]
    sender: &'a RawValue,
    #[serde(rename = "type", borrow)]
    event_type: &'a RawValue,
    #[serde(borrow, default)]
    state_key: Option<&'a RawValue>,
    #[serde(borrow)]
    origin_server_ts: &'a RawValue,
    #[serde(borrow, default)]
    redacts: Option<&'a RawValue>,
    #[serde(rename = "msc4354_sticky", borrow, default)]
    sticky: Option<&'a RawValue>,
}

/// Converts a stored event to the client format. `room_id` is `None` if the response already contains it (sync).
/// `unsigned` is a JSON object.
///
/// # Errors
/// When the stored text is not a valid event.
pub fn client_event(
    pdu: &RawValue,
    event_id: &EventId,
    room_id: Option<&RoomId>,
    unsigned: Option<&RawValue>,
) -> Result<RawJson, serde_json::Error> {
    let mut text = String::new();
    write_client_event(&mut text, pdu, event_id, room_id, unsigned.map(RawValue::get))?;
    RawJson::from_text(text)
}

/// Appends the event to `out`, for responses with many events. On an error, nothing is written.
///
/// # Errors
/// When the stored text is not a valid event.
pub fn write_client_event(
    out: &mut String,
    pdu: &RawValue,
    event_id: &EventId,
    room_id: Option<&RoomId>,
    unsigned: Option<&str>,
) -> Result<(), serde_json::Error> {
    let event: ClientEventFields<'_> = serde_json::from_str(pdu.get())?;
    out.reserve(pdu.get().len() + unsigned.map_or(0, str::len));
    out.push_str("{\"content\":");
    let redacts = write_content(out, &event);
    out.push_str(",\"event_id\":");
    write_text(out, event_id.as_str());
    write_raw(out, sticky::FIELD, event.sticky);
    write_raw(out, "origin_server_ts", Some(event.origin_server_ts));
    write_raw(out, "redacts", redacts);
    if let Some(room_id) = room_id {
        out.push_str(",\"room_id\":");
        write_text(out, room_id.as_str());
    }
    write_raw(out, "sender", Some(event.sender));
    write_raw(out, "state_key", event.state_key);
    write_raw(out, "type", Some(event.event_type));
    if let Some(unsigned) = unsigned {
        out.push_str(",\"unsigned\":");
        out.push_str(unsigned);
    }
    out.push('}');
    Ok(())
}

/// Writes the content. Redactions contain their target at the top level up to version 10, and in the content since.
/// Clients receive it in both places. Returns the value for the top level.
fn write_content<'a>(out: &mut String, event: &ClientEventFields<'a>) -> Option<&'a RawValue> {
    #[derive(Deserialize)]
    struct Content<'a> {
        #[serde(borrow, default)]
        redacts: Option<&'a RawValue>,
    }
    let content = event.content.get();
    let is_redaction = event.event_type.get() == "\"m.room.redaction\"";
    let in_content = is_redaction
        .then(|| serde_json::from_str::<Content<'a>>(content).ok())
        .flatten()
        .and_then(|content| content.redacts);
    match (in_content, event.redacts) {
        (None, Some(redacts)) if is_redaction && content.starts_with('{') => {
            let rest = content.get(1..).unwrap_or_default();
            let comma = if rest.trim_start().starts_with('}') { "" } else { "," };
            out.push_str("{\"redacts\":");
            out.push_str(redacts.get());
            out.push_str(comma);
            out.push_str(rest);
        }
        _ => out.push_str(content),
    }
    event.redacts.or(in_content)
}

fn write_raw(out: &mut String, key: &str, value: Option<&RawValue>) {
    if let Some(value) = value {
        out.push_str(",\"");
        out.push_str(key);
        out.push_str("\":");
        out.push_str(value.get());
    }
}

/// Ids of old events from other servers may contain any character.
fn write_text(out: &mut String, text: &str) {
    if text.bytes().all(|byte| byte >= 0x20 && byte != b'"' && byte != b'\\') {
        out.push('"');
        out.push_str(text);
        out.push('"');
    } else if let Ok(quoted) = serde_json::to_string(text) {
        out.push_str(&quoted);
    } else {
        out.push_str("\"\"");
    }
}

/// Converts a state event to stripped state.
///
/// # Errors
/// When the content is not valid JSON, which is impossible for a parsed event.
pub fn stripped_event(event: &Pdu) -> Result<RawJson, serde_json::Error> {
    let mut out = String::from("{\"content\":");
    out.push_str(event.content.get());
    out.push_str(",\"sender\":");
    write_text(&mut out, event.sender.as_str());
    out.push_str(",\"state_key\":");
    write_text(&mut out, event.state_key.as_deref().unwrap_or_default());
    out.push_str(",\"type\":");
    write_text(&mut out, event.type_str());
    out.push('}');
    RawJson::from_text(out)
}

/// The stripped state for a user who is invited or has knocked: the room's name, avatar and other properties, and the
/// membership events of `members` (the user and the inviter) if they are loaded.
#[must_use]
pub fn stripped_state(state: &RoomState, members: &[&UserId]) -> Vec<RawJson> {
    let room = STRIPPED_TYPES.iter().filter_map(|event_type| state.state(event_type, ""));
    let members = members.iter().filter_map(|user| state.member(user).event());
    room.chain(members).filter_map(|event| stripped_event(event).ok()).collect()
}
