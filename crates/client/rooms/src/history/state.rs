//! `GET /_matrix/client/v3/rooms/{roomId}/state`: the current state, or the state at the time when the user left.
//! Specification: Client-Server API, "Getting events for a room".

use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_model::OwnedRoomId;
use axum::extract::State;

use crate::access::{self, VisibleRoom};

pub(super) async fn state(State(app): State<App>, client: Client, Path(room): Path<OwnedRoomId>) -> Result {
    let response = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open_for_state(view, &room)?;
        let positions = room.state(view, true)?.into_iter().map(|(_, _, position)| position);
        access::array(view, &view.events_at(positions)?)
    })
    .await?;
    Ok(JsonResponse::new(response))
}
