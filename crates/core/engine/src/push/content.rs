//! The content of an event in a notification.

use serde_json::{Value, json};

use crate::{
    ReadError,
    view::{EventHead, View, VisibleEvent},
};

/// Maximum size of an event's content in a notification, in bytes.
const CONTENT_BYTES_MAX: usize = 4 * 1024;

/// Returns the content of an event, with the names of its sender and room at that time.
pub(super) fn content(view: &View<'_>, event: &VisibleEvent) -> Result<Value, ReadError> {
    let head = EventHead::parse(event)?;
    let content: Value = serde_json::from_str(view.content(event)?.get()).unwrap_or_default();
    let mut body = json!({ "type": head.event_type, "sender": head.sender });
    if head.event_type == "m.room.member" {
        body["user_is_target"] = (head.state_key.as_deref() == Some(view.user())).into();
        // This is not specified, but gateways use it to distinguish invites from messages.
        body["membership"] = content["membership"].clone();
    }
    // Push services do not accept more than 4 KiB, and the content is optional.
    if view.content(event)?.get().len() <= CONTENT_BYTES_MAX {
        body["content"] = content;
    }
    // Members can see the whole state, but invited users only the stripped state.
    let is_target = head.event_type == "m.room.member" && head.state_key.as_deref() == Some(view.user());
    let stripped = if is_target { view.stripped_state(event.room, event.position)? } else { Vec::new() };
    let stripped: Vec<Value> =
        stripped.iter().filter_map(|event| serde_json::from_str(event.get()).ok()).collect();
    for (field, kind, key, part) in [
        ("room_name", "m.room.name", "", "name"),
        ("room_alias", "m.room.canonical_alias", "", "alias"),
        ("sender_display_name", "m.room.member", &*head.sender, "displayname"),
    ] {
        let result = stripped.iter().find(|event| event["type"] == kind && event["state_key"] == key);
        let content: Value = match (result, view.state_event_at(event.room, kind, key, event.position)?) {
            (Some(result), _) => result["content"].clone(),
            (None, Some(state)) => serde_json::from_str(view.content(&state)?.get()).unwrap_or_default(),
            (None, None) => continue,
        };
        if let Some(text) = content.get(part).and_then(Value::as_str) {
            body[field] = text.into();
        }
    }
    // A room without a name is displayed with its alias. Specification: "Calculating the display name for a room".
    if body.get("room_name").is_none()
        && let Some(alias) = body.get("room_alias").cloned()
    {
        body["room_name"] = alias;
    }
    Ok(body)
}
