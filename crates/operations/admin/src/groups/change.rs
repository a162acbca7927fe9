//! Changes of groups.

use alphorn_engine::NewGroupRooms;
use alphorn_http::{Json, Result};
use alphorn_model::OwnedUserId;
use schemars::JsonSchema;
use serde::Deserialize;

use super::show::{GroupDetails, find};
use crate::{
    api::{AdminRequest, Empty, Reason, local_user},
    group_rooms::room_version,
    rooms::parse_room_id,
};

/// A new group.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewGroup {
    /// The name. No two groups can have the same one, regardless of case and accents.
    name: String,
    /// Whether the group gets a room with its name: one with this name that the administrator has created,
    /// otherwise a new encrypted one.
    #[serde(default)]
    with_room: bool,
    /// Whether you stay out of a new room. By default you lead it.
    #[serde(default)]
    stay_out: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn create(call: AdminRequest<(), Empty, NewGroup>) -> Result<Json<GroupDetails>> {
    let rooms = match (call.body.with_room, call.body.stay_out) {
        (false, _) => NewGroupRooms::None,
        (true, true) => NewGroupRooms::OfSameName(room_version(&call.app)?),
        (true, false) => NewGroupRooms::LedByAdministrator(room_version(&call.app)?),
    };
    let group = call.admin(&call.body.reason)?.create_group(&call.body.name, rooms).await?;
    find(&call.app, group).await
}

/// The new name of a group.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct GroupName {
    /// The name.
    name: String,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn rename(call: AdminRequest<String, Empty, GroupName>) -> Result<Json<GroupDetails>> {
    call.admin(&call.body.reason)?.rename_group(call.path.clone(), &call.body.name).await?;
    find(&call.app, call.path).await
}

pub(super) async fn delete(call: AdminRequest<String, Empty, Reason>) -> Result<Json<Empty>> {
    call.admin(&call.body.reason)?.delete_group(call.path).await?;
    Ok(Json(Empty {}))
}

/// People who are added to a group and removed from it, at most 200 together.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct MemberChanges {
    /// The user ids of new members.
    #[serde(default)]
    add: Vec<String>,
    /// The user ids of members to remove.
    #[serde(default)]
    remove: Vec<String>,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn members(call: AdminRequest<String, Empty, MemberChanges>) -> Result<Json<GroupDetails>> {
    let user = |name: &String| OwnedUserId::try_from(name.as_str()).or_else(|_| local_user(&call.app, name));
    let users = |names: &[String]| names.iter().map(user).collect::<Result<_>>();
    let (add, remove): (Vec<OwnedUserId>, _) = (users(&call.body.add)?, users(&call.body.remove)?);
    call.admin(&call.body.reason)?.change_group_members(call.path.clone(), add, remove).await?;
    find(&call.app, call.path).await
}

pub(super) async fn add_room(
    call: AdminRequest<(String, String), Empty, Reason>,
) -> Result<Json<GroupDetails>> {
    let admin = call.admin(&call.body.reason)?;
    let (group, room) = call.path;
    admin.add_group_room(group.clone(), parse_room_id(&room)?).await?;
    find(&call.app, group).await
}

pub(super) async fn remove_room(
    call: AdminRequest<(String, String), Empty, Reason>,
) -> Result<Json<GroupDetails>> {
    let admin = call.admin(&call.body.reason)?;
    let (group, room) = call.path;
    admin.remove_group_room(group.clone(), parse_room_id(&room)?).await?;
    find(&call.app, group).await
}
