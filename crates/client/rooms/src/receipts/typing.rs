//! `PUT /_matrix/client/v3/rooms/{roomId}/typing/{userId}`. Specification: Client-Server API, "Typing
//! Notifications".

use alphorn_http::{App, Client, JsonBody, Path, Result, empty_object};
use alphorn_model::{OwnedRoomId, Refusal};
use axum::extract::State;
use serde::Deserialize;

use crate::state_content;

/// The default and maximum duration of a typing notification.
const TIMEOUT_MS: u64 = 30_000;
const TIMEOUT_MS_MAX: u64 = 120_000;

#[derive(Deserialize)]
pub(super) struct Body {
    typing: bool,
    #[serde(default)]
    timeout: Option<u64>,
}

pub(super) async fn typing(
    State(app): State<App>,
    client: Client,
    Path((room, user)): Path<(OwnedRoomId, String)>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_suspended()?;
    client.require_user(&user)?;
    let requested = room.clone();
    let joined = app
        .engine()
        .read_short(move |reader| match reader.room(requested.as_str())? {
            Some(row) => state_content::is_joined(reader, &row, &user),
            None => Ok(false),
        })
        .await?;
    if !joined {
        return Err(Refusal::forbidden("you are not a member of this room").into());
    }
    if body.typing {
        app.record_activity(&client).await;
    }
    let timeout = body.timeout.unwrap_or(TIMEOUT_MS).min(TIMEOUT_MS_MAX);
    let duration_ms = (body.typing && timeout > 0).then_some(timeout);
    let engine = app.engine();
    engine.ephemeral().set_typing(room.as_str(), client.user.clone(), duration_ms, engine.now_ms());
    empty_object()
}
