//! `POST /_matrix/client/v3/knock/{roomIdOrAlias}`. Specification: Client-Server API, "Knocking on rooms".

use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_engine::{RoomCommand, budget::Subject, member_details};
use alphorn_http::{App, Client, JsonResponse, OptionalJsonBody, Path, Result};
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

use super::via::Via;
use crate::resolve;

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn knock(
    State(app): State<App>,
    client: Client,
    Path(id_or_alias): Path<String>,
    via: Via,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    app.provision(&client, &id_or_alias).await;
    let (room, servers) = resolve::resolve(&app, &id_or_alias).await?;
    let user = client.user.to_string();
    let details = app.engine().read(move |reader| member_details(reader, &user)).await?;
    let details = MemberDetails { reason: body.reason, ..details };
    let change = MembershipChange::Knock { user: client.user.clone(), details };
    app.engine().room(&room).execute_via(RoomCommand::Membership(change), via.and(servers)).await?;
    JsonResponse::from_value(&json!({ "room_id": room }))
}
