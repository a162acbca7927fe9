//! `GET /_matrix/client/v3/joined_rooms`. Specification: Client-Server API, "Listing rooms".

use alphorn_http::{App, Client, JsonResponse, Result};
use alphorn_store::Membership;
use axum::extract::State;
use serde_json::json;

pub(super) async fn joined_rooms(State(app): State<App>, client: Client) -> Result {
    client.require_not_guest()?;
    let user = client.user.to_string();
    let rooms = app
        .engine()
        .read(move |reader| Ok(reader.room_ids_with_membership(&user, Membership::Join)?))
        .await?;
    JsonResponse::from_value(&json!({ "joined_rooms": rooms }))
}
