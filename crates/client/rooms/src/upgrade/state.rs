//! The state that is copied to a replacement room. Specification: Client-Server API, "Room Upgrades", server behaviour.

use alphorn_domain::is_valid_state;
use alphorn_engine::ReadError;
use alphorn_model::RawJson;
use alphorn_store::{Membership, Reader, RoomRow};
use serde_json::json;

use crate::state_content;
use crate::state_content::raw;

/// Event types that are not copied: they concern only the old room, or are handled separately.
const NOT_TRANSFERRED: [&str; 9] = [
    "m.room.aliases",
    "m.room.create",
    "m.room.member",
    "m.room.pinned_events",
    "m.room.power_levels",
    "m.room.third_party_invite",
    "m.room.tombstone",
    "m.space.child",
    // Live locations that users are sharing.
    "m.beacon_info",
];

/// The maximum number of state events to copy. These include `m.room.retention`, widgets and custom state.
const SETTINGS_MAX: usize = 200;

/// The maximum number of children of a space, and of bans, to copy. The oldest come first.
const ENTRIES_MAX: usize = 1_000;

/// Returns the initial state of the new room.
pub(super) fn transferable(
    reader: &Reader<'_>,
    room: &RoomRow,
) -> Result<Vec<(String, String, RawJson)>, ReadError> {
    let mut state = settings(reader, room)?;
    if !state.iter().any(|(kind, ..)| kind == "m.room.guest_access") {
        // Without this event, guests cannot join. New rooms allow them by default.
        let content = raw(&json!({ "guest_access": "forbidden" }))?;
        state.push(("m.room.guest_access".to_owned(), String::new(), content));
    }
    for (child, position) in reader.current_state_of(room.nid, "m.space.child")?.into_iter().take(ENTRIES_MAX)
    {
        let Some(event) = reader.event_at(position)? else { continue };
        let content = state_content::of_event(room, "m.space.child", &event)?;
        if !content.is_empty() {
            state.push(("m.space.child".to_owned(), child, raw(&content)?));
        }
    }
    for member in reader.members_with_membership(room.nid, Membership::Ban, ENTRIES_MAX)? {
        let Some(event) = reader.event_at(member.position)? else { continue };
        let content = state_content::of_event(room, "m.room.member", &event)?;
        state.push(("m.room.member".to_owned(), member.user, raw(&content)?));
    }
    Ok(state)
}

fn settings(reader: &Reader<'_>, room: &RoomRow) -> Result<Vec<(String, String, RawJson)>, ReadError> {
    let mut entries = reader.current_state(room.nid, false)?;
    entries.retain(|(kind, key, _)| {
        // State keys that contain a user id belong to that user's devices, such as in calls.
        !NOT_TRANSFERRED.contains(&kind.as_str()) && !key.starts_with('@') && !key.starts_with("_@")
    });
    // If there are too many, state of the room itself takes precedence.
    entries.sort_by_key(|(kind, key, _)| (!key.is_empty(), !kind.starts_with("m.room."), kind.clone()));
    let mut state = Vec::new();
    for (kind, key, position) in entries.into_iter().take(SETTINGS_MAX) {
        let Some(event) = reader.event_at(position)? else { continue };
        let content = raw(&state_content::of_event(room, &kind, &event)?)?;
        // Older versions and other servers may have accepted events that are invalid now.
        if is_valid_state(&kind, &content) {
            state.push((kind, key, content));
        }
    }
    Ok(state)
}
