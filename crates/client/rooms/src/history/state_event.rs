//! `GET /_matrix/client/v3/rooms/{roomId}/state/{eventType}/{stateKey}`.
//! Specification: Client-Server API, "Getting events for a room".

use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Refusal};
use axum::extract::State;
use serde::Deserialize;

use crate::access::{self, VisibleRoom};

#[derive(Deserialize)]
pub(super) struct Params {
    format: Option<String>,
}

pub(super) async fn without_key(
    State(app): State<App>,
    client: Client,
    Path((room, event_type)): Path<(OwnedRoomId, String)>,
    Query(params): Query<Params>,
) -> Result {
    get(&app, &client, room, event_type, String::new(), params).await
}

pub(super) async fn with_key(
    State(app): State<App>,
    client: Client,
    Path((room, event_type, state_key)): Path<(OwnedRoomId, String, String)>,
    Query(params): Query<Params>,
) -> Result {
    get(&app, &client, room, event_type, state_key, params).await
}

async fn get(
    app: &App,
    client: &Client,
    room: OwnedRoomId,
    event_type: String,
    state_key: String,
    params: Params,
) -> Result {
    let full_event = match params.format.as_deref() {
        None | Some("content") => false,
        Some("event") => true,
        Some(_) => return Err(Refusal::invalid_param("`format` must be `content` or `event`").into()),
    };
    let response = access::read_as(app, client, move |view| {
        let room = VisibleRoom::open_for_state(view, &room)?;
        let event = room.state_event(view, &event_type, &state_key)?;
        let event = event.ok_or_else(|| Refusal::not_found("state event not found"))?;
        if full_event { view.event(&event) } else { view.content(&event) }
    })
    .await?;
    Ok(JsonResponse::new(response.get().to_owned()))
}
