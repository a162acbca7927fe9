//! `GET` and `PUT /_matrix/client/v3/directory/list/room/{roomId}`.
//! Specification: Client-Server API, "Published room directory".

use alphorn_engine::RoomCommand;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Result, empty_object};
use alphorn_model::{OwnedRoomId, Refusal};
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

use crate::resolve;

/// Needs no access token.
pub(super) async fn visibility(State(app): State<App>, Path(room): Path<OwnedRoomId>) -> Result {
    let row = app.engine().read(move |reader| resolve::room(reader, &room)).await?;
    JsonResponse::from_value(&json!({ "visibility": if row.public { "public" } else { "private" } }))
}

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    visibility: Option<String>,
}

pub(super) async fn set_visibility(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    let public = match body.visibility.as_deref() {
        None | Some("public") => true,
        Some("private") => false,
        Some(other) => return Err(Refusal::invalid_param(format!("invalid visibility '{other}'")).into()),
    };
    if public {
        check_publisher(&app, &client)?;
    }
    let by = (!client.admin).then(|| client.user.clone());
    app.engine().room(&room).execute(RoomCommand::Publish { by, public }).await?;
    empty_object()
}

/// Checks whether the user can add rooms to the public directory. The configuration can restrict this to
/// administrators.
pub(crate) fn check_publisher(app: &App, client: &Client) -> Result<(), Refusal> {
    if app.config().anyone_may_publish || client.admin {
        return Ok(());
    }
    Err(Refusal::forbidden("only administrators can add rooms to the public directory"))
}
