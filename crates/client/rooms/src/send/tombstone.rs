//! Tombstones. Specification: Client-Server API, "Room Upgrades".

use alphorn_http::App;
use alphorn_model::{OwnedRoomId, OwnedUserId, Refusal, RoomId, UserId};
use alphorn_store::Membership;
use serde_json::Value;

use crate::upgrade::user_settings;

/// The maximum number of members whose settings are copied with the tombstone. Others receive theirs when they join.
const MEMBERS_MAX: usize = 200;

/// Refuses a tombstone that points to its own room.
pub(super) fn check(room: &RoomId, event_type: &str, content: &str) -> Result<(), Refusal> {
    if event_type != "m.room.tombstone" {
        return Ok(());
    }
    let content: Value = serde_json::from_str(content).unwrap_or_default();
    if content.get("replacement_room").and_then(Value::as_str) == Some(room.as_str()) {
        return Err(Refusal::invalid_param("a room cannot replace itself"));
    }
    Ok(())
}

/// Copies members' settings when a user replaces a room manually. Members of the new room, such as its creator, joined
/// it before the tombstone existed, so their settings were not copied then.
pub(super) async fn inherit(app: &App, old: &OwnedRoomId, content: &str) {
    let content: Value = serde_json::from_str(content).unwrap_or_default();
    let new = content.get("replacement_room").and_then(Value::as_str).and_then(|new| RoomId::parse(new).ok());
    let Some(new) = new else { return };
    if let Err(refusal) = copy_user_settings(app, old, &new).await {
        tracing::warn!(%refusal, room = %old, "could not copy the settings of members to the replacement room");
    }
}

async fn copy_user_settings(app: &App, old: &OwnedRoomId, new: &OwnedRoomId) -> Result<(), Refusal> {
    let (before, after) = (old.clone(), new.clone());
    let members = app.engine().read(move |reader| {
        let Some(row) = reader.room(after.as_str())? else { return Ok(Vec::new()) };
        if user_settings::predecessor(reader, &row)?.as_ref() != Some(&before) {
            return Ok(Vec::new());
        }
        Ok(reader.members_with_membership(row.nid, Membership::Join, MEMBERS_MAX)?)
    });
    let own = app.engine().server_name();
    let users = members.await?.into_iter().filter_map(|member| UserId::parse(member.user).ok());
    for user in users.filter(|user: &OwnedUserId| user.server_name() == own) {
        user_settings::inherit(app, &user, old, new).await?;
    }
    Ok(())
}
