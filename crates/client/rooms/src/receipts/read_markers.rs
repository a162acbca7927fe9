//! `POST /_matrix/client/v3/rooms/{roomId}/read_markers`. Specification: Client-Server API, "Fully read
//! markers".

use alphorn_http::{App, Client, OptionalJsonBody, Path, Result, empty_object};
use alphorn_model::OwnedRoomId;
use axum::extract::State;

use super::receipt::{Markers, move_markers};

pub(super) async fn read_markers(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    OptionalJsonBody(markers): OptionalJsonBody<Markers>,
) -> Result {
    move_markers(&app, &client, room, markers.into_positions(), Vec::new()).await?;
    empty_object()
}
