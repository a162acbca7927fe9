//! `POST /_matrix/client/v3/join/{roomIdOrAlias}` and `POST /_matrix/client/v3/rooms/{roomId}/join`.
//! Specification: Client-Server API, "Joining rooms", "Guest access".

use alphorn_domain::MemberDetails;
use alphorn_engine::{RoomCommand, budget::Subject, guests_can_join, member_details};
use alphorn_http::{App, Client, JoinResponse, JsonResponse, OptionalJsonBody, Path, Result};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedServerName, Refusal};
use axum::{Extension, extract::State};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::via::Via;
use crate::upgrade::{self, user_settings};
use crate::{invite_permission, resolve, state_content};

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    reason: Option<String>,
    #[serde(default)]
    third_party_signed: Option<Value>,
    /// These fields are added to the membership event.
    #[serde(flatten)]
    extra: Map<String, Value>,
}

pub(super) async fn by_id_or_alias(
    State(app): State<App>,
    client: Client,
    Path(id_or_alias): Path<String>,
    via: Via,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result<JoinResponse> {
    app.provision(&client, &id_or_alias).await;
    let (room, servers) = resolve::resolve(&app, &id_or_alias).await?;
    join(&app, &client, room, via.and(servers), body).await
}

pub(super) async fn by_id(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    via: Via,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result<JoinResponse> {
    join(&app, &client, room, via.and(Vec::new()), body).await
}

async fn join(
    app: &App,
    client: &Client,
    room: OwnedRoomId,
    via: Vec<OwnedServerName>,
    body: Body,
) -> Result<JoinResponse> {
    client.require_not_suspended()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    app.record_activity(client).await;
    if let Some(signed) = body.third_party_signed {
        client.require_not_guest()?;
        invite_permission::third_parties(app)?.redeem(app, &client.user, &room, signed).await?;
    }
    let (user, requested) = (client.user.to_string(), room.clone());
    let server = app.engine().server_name().to_string();
    let read = app.engine().read(move |reader| {
        let details = member_details(reader, &user)?;
        let Some(row) = reader.room(requested.as_str())? else { return Ok((details, false, false)) };
        let is_joined = state_content::is_joined(reader, &row, &user)?;
        Ok((details, is_joined, reader.is_server_in_room(row.nid, &server)?))
    });
    let (details, was_joined, was_resident) = read.await?;
    // The name of a confined account says that it is a guest's.
    let extra = if client.confined_to.is_some() { Map::new() } else { body.extra };
    let details = MemberDetails { reason: body.reason, extra, ..details };
    let command = RoomCommand::Join { user: client.user.clone(), details };
    let pending = app.pending_joins().start(&client.user);
    app.engine().room(&room).execute_via(command, via).await?;
    // Such a join creates no event, and the client may wait for the room.
    if was_joined && app.config().repeated_joins {
        app.engine().ephemeral().repeat_typing(room.as_str());
    }
    // The state of another server's room is known only now.
    let (joined, is_guest) = (room.clone(), client.guest);
    let read = app.engine().read(move |reader| {
        let row = resolve::room(reader, &joined)?;
        // Such a guest has already been removed again.
        if is_guest && !guests_can_join(reader, row.nid)? {
            let message = "this room does not allow guests";
            return Err(Refusal::new(ErrorCode::GuestAccessForbidden, message).into());
        }
        user_settings::predecessor(reader, &row)
    });
    if let Some(old) = read.await?.filter(|_| !was_joined) {
        if !was_resident && let Err(refusal) = upgrade::move_directory_entries(app, &old, &room).await {
            tracing::warn!(%refusal, "could not move the aliases and the directory entry of an upgraded room");
        }
        user_settings::inherit(app, &client.user, &old, &room).await?;
    }
    Ok((Extension(pending), JsonResponse::from_value(&json!({ "room_id": room }))?))
}
