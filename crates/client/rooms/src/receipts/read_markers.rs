//! `POST /_matrix/client/v3/rooms/{roomId}/read_markers`. Specification: Client-Server API, "Fully read
//! markers".

use alphorn_http::{App, Client, OptionalJsonBody, Path, Result, empty_object};
use alphorn_model::{OwnedEventId, OwnedRoomId};
use axum::extract::State;
use serde::Deserialize;

use super::receipt::{FULLY_READ, ReadPosition, move_markers};

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default, rename = "m.fully_read")]
    fully_read: Option<OwnedEventId>,
    #[serde(default, rename = "m.read")]
    read: Option<OwnedEventId>,
    #[serde(default, rename = "m.read.private")]
    private: Option<OwnedEventId>,
}

pub(super) async fn read_markers(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    let markers = [(FULLY_READ, body.fully_read), ("m.read", body.read), ("m.read.private", body.private)];
    let markers = markers
        .into_iter()
        .filter_map(|(kind, event)| Some(ReadPosition { kind: kind.to_owned(), event: event?, thread: None }))
        .collect();
    move_markers(&app, &client, room, markers).await?;
    empty_object()
}
