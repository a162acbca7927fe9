//! `DELETE /rooms/{room_id}` in both versions, and the status of a shutdown. Its id is that of the room.

use std::time::Duration;

use alphorn_engine::{NoticeRoom, ReadError, ShutdownOptions, Topic};
use alphorn_http::{App, Json, Result};
use alphorn_model::{ErrorCode, OwnedRoomId, Refusal, RoomVersionId};
use alphorn_store::{Membership, Purge, Reader, RoomRow, Shutdown, server_of};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::queries::Queries as _;
use crate::{
    api::{AdminRequest, Empty, local_user},
    rooms::parse_room_id,
};

/// The texts of the new room, unless the request has others.
const ROOM_NAME: &str = "Closed room";
const MESSAGE: &str = "An administrator of this server has closed a room that you were in.";

/// Most users that are examined for each list of a response.
const USERS_MAX: usize = 10_000;

/// How long the first version waits for the members to leave. The shutdown continues afterwards.
const WAIT_MAX: Duration = Duration::from_secs(50);

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Body {
    new_room_user_id: Option<String>,
    room_name: Option<String>,
    message: Option<String>,
    block: bool,
    purge: Option<bool>,
    reason: Option<String>,
}

type Request = AdminRequest<String, Empty, Body>;

async fn begin(call: &Request) -> Result<OwnedRoomId> {
    let (room, body) = (parse_room_id(&call.path)?, &call.body);
    let notice = match &body.new_room_user_id {
        None => None,
        Some(user) => Some(NoticeRoom {
            creator: local_user(&call.app, user)?,
            version: RoomVersionId::try_from(call.app.config().default_room_version.as_str())
                .map_err(|error| Refusal::caused_by(&error))?,
            name: body.room_name.as_deref().unwrap_or(ROOM_NAME).to_owned(),
            message: body.message.as_deref().unwrap_or(MESSAGE).to_owned(),
        }),
    };
    let options = ShutdownOptions { notice, block: body.block, purge: body.purge.unwrap_or(true) };
    let admin = call.admin(&body.reason)?;
    admin.shut_down_room(&room, options).await?;
    Ok(room)
}

pub(super) async fn start(call: Request) -> Result<Json<Value>> {
    let room = begin(&call).await?;
    Ok(Json(json!({ "delete_id": room })))
}

pub(super) async fn start_and_wait(call: Request) -> Result<Json<Value>> {
    let room = begin(&call).await?;
    let Ok(ended) = tokio::time::timeout(WAIT_MAX, wait_for_end(&call.app, &room)).await else {
        let message = "the shutdown continues in the background; `delete_status` shows its progress";
        return Err(Refusal::new(ErrorCode::Unknown, message).with_status(504).into());
    };
    ended?;
    let status = read_status(&call.app, room.to_string()).await?;
    Ok(Json(status.get("shutdown_room").cloned().unwrap_or_default()))
}

pub(super) async fn status(call: AdminRequest<String>) -> Result<Json<Value>> {
    Ok(Json(read_status(&call.app, call.path.clone()).await?))
}

pub(super) async fn list(call: AdminRequest<String>) -> Result<Json<Value>> {
    let status = read_status(&call.app, call.path.clone()).await?;
    Ok(Json(json!({ "results": [status] })))
}

async fn wait_for_end(app: &App, room: &OwnedRoomId) -> Result<()> {
    let changes = app.engine().notifier().subscribe(vec![Topic::room(room.as_str())]);
    loop {
        let name = room.to_string();
        if !app.engine().read(move |reader| Ok(find(reader, &name)?.1.is_active)).await? {
            return Ok(());
        }
        changes.changed().await;
    }
}

fn find(reader: &Reader<'_>, room: &str) -> std::result::Result<(RoomRow, Shutdown), ReadError> {
    let unknown = || Refusal::not_found("this room was not shut down");
    let row = reader.room(room)?.ok_or_else(unknown)?;
    let shutdown = reader.shutdown(row.nid)?.ok_or_else(unknown)?;
    Ok((row, shutdown))
}

async fn read_status(app: &App, room: String) -> Result<Value> {
    // Another node may have started the shutdown a moment ago.
    app.engine().read_barrier().await?;
    let own = app.engine().server_name().to_string();
    let read = app.engine().read(move |reader| {
        let (row, shutdown) = find(reader, &room)?;
        let mut left = reader.users_who_left(row.nid, shutdown.position, USERS_MAX)?;
        left.retain(|user| server_of(user) == own);
        let mut stayed: Vec<String> = Vec::new();
        if !shutdown.is_active {
            let members = reader.members_with_membership(row.nid, Membership::Join, USERS_MAX)?.into_iter();
            stayed.extend(members.filter(|member| member.since < shutdown.position).map(|member| member.user));
            stayed.retain(|user| server_of(user) == own);
        }
        let aliases = shutdown.new_room.as_deref().map(|room| reader.aliases_of(room)).transpose()?;
        let result = json!({
            "kicked_users": left, "failed_to_kick_users": stayed, "local_aliases": aliases.unwrap_or_default(),
            "new_room_id": shutdown.new_room,
        });
        let name = match (shutdown.is_active, shutdown.purge, row.purge) {
            (true, ..) | (_, true, Purge::UnderWay) => "active",
            (_, true, Purge::None) => "failed",
            _ => "complete",
        };
        let mut status = json!({ "delete_id": room, "room_id": room, "status": name, "shutdown_room": result });
        if name == "failed" {
            status["error"] = "the room is closed, but got a class that keeps its messages".into();
        }
        Ok(status)
    });
    Ok(read.await?)
}
