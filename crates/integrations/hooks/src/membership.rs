//! The member as which a hook writes. Everybody in the room sees it, and the rules of the room apply to it.

use alphorn_domain::{MemberDetails, MembershipChange, NewEvent};
use alphorn_engine::RoomCommand;
use alphorn_model::{
    OwnedRoomId, OwnedUserId, RawJson, Refusal,
    hook::{HookKind, HookSettings},
};
use serde_json::{Map, Value, json};

use crate::service::{Hooks, content_of, require_joined};

const POWER_LEVELS: &str = "m.room.power_levels";

/// Invites the member in the name of a person and joins it, or updates its name.
pub(crate) async fn join(
    hooks: &Hooks,
    room: &OwnedRoomId,
    inviter: &OwnedUserId,
    user: &OwnedUserId,
    settings: &HookSettings,
) -> Result<(), Refusal> {
    let slash = if settings.kind == HookKind::Command { "/" } else { "" };
    let details = MemberDetails {
        displayname: Some(format!("{slash}{}", settings.name)),
        extra: Map::from_iter([("io.alphorn.hook".to_owned(), json!(settings.kind))]),
        ..MemberDetails::default()
    };
    let invite =
        MembershipChange::Invite { sender: inviter.clone(), target: user.clone(), details: details.clone() };
    let room = hooks.engine().room(room);
    // The invite is refused if the member has joined, and is not needed in a public room.
    let invited = room.execute(RoomCommand::Membership(invite)).await;
    let joined = room.execute(RoomCommand::Join { user: user.clone(), details }).await;
    joined.map(drop).map_err(|refusal| invited.err().unwrap_or(refusal))
}

/// Raises the member's power level in the name of a person, if the hook could not do its work otherwise.
pub(crate) async fn grant_power(
    hooks: &Hooks,
    room: &OwnedRoomId,
    granter: &OwnedUserId,
    user: &OwnedUserId,
    settings: &HookSettings,
) -> Result<(), Refusal> {
    let power = hooks.engine().room(room).power_levels().await?;
    let mut level = power.required_level("m.room.message", false);
    if settings.mention_room {
        level = level.max(power.notifications.get("room").copied().unwrap_or(50));
    }
    if settings.kind != HookKind::Incoming || power.of_user(user).reaches(level) {
        return Ok(());
    }
    set_level(hooks, room, granter, user, Some(level)).await
}

async fn set_level(
    hooks: &Hooks,
    room: &OwnedRoomId,
    sender: &OwnedUserId,
    user: &OwnedUserId,
    level: Option<i64>,
) -> Result<(), Refusal> {
    let (id, name) = (room.to_string(), sender.to_string());
    let read = hooks.engine().read(move |reader| {
        let event = reader.state_event(require_joined(reader, &id, &name)?.room, POWER_LEVELS, "")?;
        event.as_ref().map(content_of).transpose()
    });
    let mut content = read.await?.unwrap_or_default();
    let users = content.get_mut("users").and_then(Value::as_object_mut);
    let users = users.ok_or_else(|| Refusal::forbidden("the power levels of the room have no users"))?;
    let before = match level {
        Some(level) => users.insert(user.to_string(), level.into()),
        None => users.remove(user.as_str()),
    };
    if before == level.map(Value::from) {
        return Ok(());
    }
    let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
    let event = NewEvent::new(sender.clone(), POWER_LEVELS, Some(String::new()), content);
    hooks.engine().room(room).execute(RoomCommand::Event(event)).await.map(drop)
}

/// Removes the member of a deleted hook, and its power level. What remains after a failure has no effect, because nobody can
/// write as that member.
pub(crate) async fn leave(hooks: &Hooks, room: &OwnedRoomId, remover: &OwnedUserId, user: &OwnedUserId) {
    let leave = MembershipChange::Leave { user: user.clone(), details: MemberDetails::default() };
    let left = hooks.engine().room(room).execute(RoomCommand::Membership(leave)).await;
    if let Err(error) = set_level(hooks, room, remover, user, None).await.and(left) {
        tracing::debug!(%error, "could not remove a deleted hook from its room");
    }
}
