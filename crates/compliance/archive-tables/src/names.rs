//! The names by which cases and holds show rooms.

use alphorn_domain::jws::is_visible;
use alphorn_model::json;
use alphorn_store::{Membership, Reader, Result};
use serde_json::Value;

/// The longest name of a room in the request for a case.
pub const ROOM_NAME_CHARS_MAX: usize = 100;

/// Returns the name of a room as people can sign it, or some of its members if it has none.
///
/// # Errors
/// If the store fails.
pub fn room_name(reader: &Reader<'_>, nid: i64) -> Result<String> {
    let event = reader.state_event(nid, "m.room.name", "")?.and_then(|event| {
        serde_json::from_str::<Value>(&json::repair(event.pdu.get(), json::RAW_DEPTH_MAX)).ok()
    });
    let name = match event.unwrap_or_default()["content"]["name"].as_str().filter(|name| !name.is_empty()) {
        Some(name) => name.to_owned(),
        None => {
            let members = reader.members_with_membership(nid, Membership::Join, 3)?;
            members.into_iter().map(|member| member.user).collect::<Vec<_>>().join(", ")
        }
    };
    let is_shown = |character: &char| *character == ' ' || is_visible(character.encode_utf8(&mut [0; 4]), 1);
    let name: String = name.chars().take(ROOM_NAME_CHARS_MAX).filter(is_shown).collect();
    Ok(name.trim().to_owned())
}
