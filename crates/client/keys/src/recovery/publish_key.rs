//! `PUT …/io.alphorn.recovery/officer_key`: publishes a recovery officer's key, for which clients encrypt shares.

use alphorn_http::{App, JsonBody, NonGuestClient, Result, empty_object};
use axum::extract::State;
use serde::Deserialize;

#[derive(Deserialize)]
pub(crate) struct Body {
    key: String,
}

pub(crate) async fn put(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_suspended()?;
    app.engine().recovery(&client.user, &client.device).publish_officer_key(body.key).await?;
    empty_object()
}
