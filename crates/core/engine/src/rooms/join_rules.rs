//! What a join depends on outside of the room's own rules: guest access, and memberships in other rooms.
//! Specification: Client-Server API, "Guest access", "Restricted rooms".

use alphorn_domain::{MemberDetails, MembershipChange, RoomState};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal};
use alphorn_store::{Membership, Reader};
use serde::Deserialize;
use serde_json::Value;

use crate::{ReadError, view::EventHead};

const GUEST_ACCESS: &str = "m.room.guest_access";
const JOIN_RULES: &str = "m.room.join_rules";

/// Most rooms of a join rule that are examined.
const ALLOWED_ROOMS_MAX: usize = 200;

/// Prepares a join for the decision of the domain.
pub(super) fn prepare_join(
    reader: &Reader<'_>,
    state: &RoomState,
    user: &OwnedUserId,
    details: &MemberDetails,
) -> Result<MembershipChange, ReadError> {
    let content = |event_type| state.state(event_type, "").map(|event| event.content.get());
    let is_guest = reader.account(user.as_str())?.is_some_and(|account| account.guest);
    if is_guest && !allows_guests(content(GUEST_ACCESS)) {
        let message = "this room does not allow guests";
        return Err(Refusal::new(ErrorCode::GuestAccessForbidden, message).into());
    }
    let allowed_by_rooms = has_allowed_room(reader, content(JOIN_RULES), user.as_str())?;
    Ok(MembershipChange::Join { user: user.clone(), details: details.clone(), allowed_by_rooms })
}

/// Returns true if guests can join a room.
///
/// # Errors
/// If the store fails.
pub fn guests_can_join(reader: &Reader<'_>, room: i64) -> Result<bool, ReadError> {
    Ok(allows_guests(stored_content(reader, room, GUEST_ACCESS)?.as_deref()))
}

/// Returns true if a user is joined to one of the rooms whose members can join a restricted room.
///
/// # Errors
/// If the store fails.
pub fn is_allowed_by_rooms(reader: &Reader<'_>, room: i64, user: &str) -> Result<bool, ReadError> {
    has_allowed_room(reader, stored_content(reader, room, JOIN_RULES)?.as_deref(), user)
}

fn stored_content(reader: &Reader<'_>, room: i64, event_type: &str) -> Result<Option<String>, ReadError> {
    let Some(event) = reader.state_event(room, event_type, "")? else { return Ok(None) };
    Ok(Some(EventHead::parse(&event)?.content.get().to_owned()))
}

fn allows_guests(content: Option<&str>) -> bool {
    #[derive(Deserialize)]
    struct Content {
        guest_access: String,
    }
    let content: Option<Content> = content.and_then(|content| serde_json::from_str(content).ok());
    content.is_some_and(|content| content.guest_access == "can_join")
}

fn has_allowed_room(reader: &Reader<'_>, content: Option<&str>, user: &str) -> Result<bool, ReadError> {
    #[derive(Deserialize)]
    struct Content {
        join_rule: String,
        #[serde(default)]
        allow: Vec<Value>,
    }
    let content: Option<Content> = content.and_then(|content| serde_json::from_str(content).ok());
    let is_restricted =
        |content: &Content| matches!(content.join_rule.as_str(), "restricted" | "knock_restricted");
    let Some(content) = content.filter(is_restricted) else { return Ok(false) };
    for allowed in content.allow.iter().take(ALLOWED_ROOMS_MAX) {
        if allowed.get("type").and_then(Value::as_str) != Some("m.room_membership") {
            continue;
        }
        let Some(other) = allowed.get("room_id").and_then(Value::as_str) else { continue };
        let Some(other) = reader.room(other)? else { continue };
        if reader.member(other.nid, user)?.is_some_and(|member| member.membership == Membership::Join) {
            return Ok(true);
        }
    }
    Ok(false)
}
