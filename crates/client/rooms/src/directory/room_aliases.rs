//! `GET /_matrix/client/v3/rooms/{roomId}/aliases`. Specification: Client-Server API, "Room aliases".

use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_model::{OwnedRoomId, Refusal};
use axum::extract::State;
use serde_json::json;

use crate::{resolve, state_content};

pub(super) async fn room_aliases(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
) -> Result {
    client.require_not_guest()?;
    let user = client.user.to_string();
    let aliases = app
        .engine()
        .read(move |reader| {
            let row = resolve::room(reader, &room)?;
            if !state_content::is_joined(reader, &row, &user)?
                && !state_content::world_readable(reader, &row)?
            {
                return Err(Refusal::forbidden("you are not a member of this room").into());
            }
            Ok(reader.aliases_of(&row.room_id)?)
        })
        .await?;
    JsonResponse::from_value(&json!({ "aliases": aliases }))
}
