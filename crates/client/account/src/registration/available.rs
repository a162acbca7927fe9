//! `GET /_matrix/client/v3/register/available`. Specification: Client-Server API, "Account registration".

use alphorn_engine::budget::Subject;
use alphorn_http::{App, JsonResponse, PeerAddr, Query, Registration, Result, usernames};
use alphorn_model::Refusal;
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
pub(super) struct Params {
    username: String,
}

/// Returns whether a username is available. The rate is limited, so that nobody can find out who has an account by
/// trying names. If registration is disabled, the request is refused.
pub(super) async fn get(State(app): State<App>, peer: PeerAddr, Query(params): Query<Params>) -> Result {
    app.limits().check("name", Subject::address(peer.ip()))?;
    if app.registration() == Registration::Closed {
        return Err(Refusal::forbidden("registration is disabled").into());
    }
    let user = usernames::parse_username(&app, &params.username)?;
    usernames::check_available(&app, &user).await?;
    JsonResponse::from_value(&json!({ "available": true }))
}
