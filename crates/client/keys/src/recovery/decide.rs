//! `POST …/io.alphorn.recovery/requests/{userId}/consent` and `…/refuse`: the decision of a recovery officer.

use alphorn_http::{App, JsonBody, NonGuestClient, Path, Result, empty_object};
use alphorn_model::{OwnedUserId, Refusal};
use axum::extract::State;
use serde::Deserialize;

#[derive(Deserialize)]
pub(crate) struct ConsentBody {
    request_id: String,
    /// The officer's share, encrypted for the request's public key.
    share: String,
}

#[derive(Deserialize)]
pub(crate) struct RefuseBody {
    request_id: String,
}

pub(crate) async fn consent(
    State(app): State<App>,
    officer: NonGuestClient,
    Path(user): Path<String>,
    JsonBody(body): JsonBody<ConsentBody>,
) -> Result {
    submit_decision(&app, officer, user, body.request_id, Some(body.share)).await
}

pub(crate) async fn refuse(
    State(app): State<App>,
    officer: NonGuestClient,
    Path(user): Path<String>,
    JsonBody(body): JsonBody<RefuseBody>,
) -> Result {
    submit_decision(&app, officer, user, body.request_id, None).await
}

async fn submit_decision(
    app: &App,
    NonGuestClient(officer): NonGuestClient,
    user: String,
    request_id: String,
    share: Option<String>,
) -> Result {
    officer.require_not_suspended()?;
    let user =
        OwnedUserId::try_from(user).map_err(|_| Refusal::invalid_param("invalid user id in the path"))?;
    app.engine().recovery(&officer.user, &officer.device).decide_request(&user, request_id, share).await?;
    empty_object()
}
