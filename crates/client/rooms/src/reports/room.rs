//! `POST /_matrix/client/v3/rooms/{roomId}/report`. Specification: Client-Server API, "Reporting Content".

use alphorn_http::{App, Client, JsonBody, Path, Result, empty_object};
use alphorn_model::OwnedRoomId;
use axum::extract::State;
use serde::Deserialize;

use super::{Report, submit};
use crate::resolve;

#[derive(Deserialize)]
pub(super) struct Body {
    reason: String,
}

/// Users can also report rooms that they have not joined.
pub(super) async fn report(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let requested = room.clone();
    app.engine().read(move |reader| resolve::room(reader, &requested)).await?;
    submit(&app, &client, Report { room: Some(room), reason: Some(body.reason), ..Report::default() })
        .await?;
    empty_object()
}
