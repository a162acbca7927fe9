//! `POST /_matrix/client/v3/rooms/{roomId}/leave`. Specification: Client-Server API, "Leaving rooms".

use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_engine::RoomCommand;
use alphorn_http::{App, Client, OptionalJsonBody, Path, Result, empty_object};
use alphorn_model::OwnedRoomId;
use axum::extract::State;
use serde::Deserialize;

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    reason: Option<String>,
}

/// Suspended users can leave rooms, too.
pub(super) async fn leave(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    let details = MemberDetails::reason(body.reason);
    let change = MembershipChange::Leave { user: client.user.clone(), details };
    app.engine().room(&room).execute(RoomCommand::Membership(change)).await?;
    empty_object()
}
