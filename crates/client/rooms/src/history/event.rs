//! `GET /_matrix/client/v3/rooms/{roomId}/event/{eventId}`, and the older
//! `GET /_matrix/client/v3/events/{eventId}`. Specification: Client-Server API, "Getting events for a room".

use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_model::{OwnedRoomId, RoomId};
use axum::extract::State;

use crate::access::{self, VisibleRoom, event_not_found};

pub(super) async fn event(
    State(app): State<App>,
    client: Client,
    Path((room, event)): Path<(OwnedRoomId, String)>,
) -> Result {
    let response = access::read_as(&app, &client, move |view| {
        // Users who cannot read the room must not learn whether the event exists.
        let room = VisibleRoom::open(view, &room).map_err(|_| event_not_found())?;
        view.event(&room.event(view, &event)?)
    })
    .await?;
    Ok(JsonResponse::new(response.get().to_owned()))
}

pub(super) async fn event_without_room(
    State(app): State<App>,
    client: Client,
    Path(event): Path<String>,
) -> Result {
    let response = access::read_as(&app, &client, move |view| {
        let event_row = view.reader.event(&event)?.ok_or_else(event_not_found)?;
        let row = view.reader.room_by_nid(event_row.room)?.ok_or_else(event_not_found)?;
        let room = RoomId::parse(row.room_id).map_err(|_| event_not_found())?;
        let room = VisibleRoom::open(view, &room).map_err(|_| event_not_found())?;
        view.event(&room.event(view, &event)?)
    })
    .await?;
    Ok(JsonResponse::new(response.get().to_owned()))
}
