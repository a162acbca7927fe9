//! `POST /_matrix/client/v3/users/{userId}/report`. Specification: Client-Server API, "Reporting Content".

use alphorn_http::{App, Client, JsonBody, Path, Result, empty_object};
use alphorn_model::{OwnedUserId, Refusal};
use axum::extract::State;
use serde::Deserialize;

use super::{Report, submit};

#[derive(Deserialize)]
pub(super) struct Body {
    reason: String,
}

pub(super) async fn report(
    State(app): State<App>,
    client: Client,
    Path(user): Path<OwnedUserId>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let requested = user.to_string();
    let exists = app.engine().read(move |reader| Ok(reader.account(&requested)?.is_some())).await?;
    if !exists {
        return Err(Refusal::not_found("user not found").into());
    }
    submit(&app, &client, Report { user: Some(user), reason: Some(body.reason), ..Report::default() })
        .await?;
    empty_object()
}
