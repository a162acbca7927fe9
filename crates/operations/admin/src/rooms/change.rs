//! Changes of rooms by administrators of the server.

use alphorn_http::{App, Json, Result};
use alphorn_model::{OwnedRoomId, Refusal};
use schemars::JsonSchema;
use serde::Deserialize;

use super::show::{RoomState, find, state_of};
use crate::api::{AdminRequest, Empty, Reason, local_user};

/// How to close a room.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Closure {
    /// Whether the members stay in the room and can continue to read.
    #[serde(default)]
    keep_members: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn close(call: AdminRequest<String, Empty, Closure>) -> Result<Json<RoomState>> {
    let room = parse_room_id(&call.path)?;
    call.admin(&call.body.reason)?.close_room(&room, !call.body.keep_members).await?;
    respond(&call.app, room).await
}

pub(super) async fn reopen(call: AdminRequest<String, Empty, Reason>) -> Result<Json<RoomState>> {
    let room = parse_room_id(&call.path)?;
    call.admin(&call.body.reason)?.reopen_room(&room).await?;
    respond(&call.app, room).await
}

pub(super) async fn purge(call: AdminRequest<String, Empty, Reason>) -> Result<Json<RoomState>> {
    let room = parse_room_id(&call.path)?;
    call.admin(&call.body.reason)?.purge_room(&room).await?;
    respond(&call.app, room).await
}

/// The member who becomes an administrator of a room.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Promotion {
    /// The user id of the member.
    user_id: String,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn make_administrator(
    call: AdminRequest<String, Empty, Promotion>,
) -> Result<Json<RoomState>> {
    let room = parse_room_id(&call.path)?;
    let user = local_user(&call.app, &call.body.user_id)?;
    call.admin(&call.body.reason)?.make_room_admin(&room, user).await?;
    respond(&call.app, room).await
}

pub(crate) fn parse_room_id(text: &str) -> Result<OwnedRoomId> {
    let invalid = |_| Refusal::invalid_param("invalid room id; expected one such as !abc:example.org");
    Ok(OwnedRoomId::try_from(text).map_err(invalid)?)
}

/// Returns the current state of the room.
async fn respond(app: &App, room: OwnedRoomId) -> Result<Json<RoomState>> {
    let state = app.engine().read(move |reader| state_of(reader, find(reader, room.as_str())?));
    Ok(Json(state.await?))
}
