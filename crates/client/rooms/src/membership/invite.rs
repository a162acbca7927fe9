//! `POST /_matrix/client/v3/rooms/{roomId}/invite`. Specification: Client-Server API, "Room membership",
//! "Third-party invites", "Invite permission".

use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_engine::{RoomCommand, budget::Subject, member_details};
use alphorn_http::{App, Client, JsonBody, Path, Result, ThirdPartyInvite, empty_object};
use alphorn_model::{OwnedRoomId, Refusal, UserId};
use axum::extract::State;
use serde::Deserialize;

use crate::invite_permission;

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    user_id: Option<String>,
    #[serde(default)]
    reason: Option<String>,
    #[serde(flatten)]
    by_address: ThirdPartyInvite,
}

pub(super) async fn invite(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    let Some(name) = body.user_id else {
        if !body.by_address.medium.is_empty() && !body.by_address.address.is_empty() {
            invite_permission::third_parties(&app)?
                .invite(&app, &client.user, &room, &body.by_address)
                .await?;
            return empty_object();
        }
        return Err(Refusal::missing_param("missing field `user_id`").into());
    };
    let target =
        UserId::parse(&name).map_err(|_| Refusal::invalid_param(format!("invalid user id '{name}'")))?;
    let details = app.engine().read(move |reader| member_details(reader, &name)).await?;
    let details = MemberDetails { reason: body.reason, ..details };
    let change = MembershipChange::Invite { sender: client.user.clone(), target, details };
    app.engine().room(&room).execute(RoomCommand::Membership(change)).await?;
    empty_object()
}
