//! `GET /_matrix/client/v1/register/m.login.registration_token/validity`.
//! Specification: Client-Server API, "Token-authenticated registration".

use alphorn_engine::budget::Subject;
use alphorn_http::{App, JsonResponse, PeerAddr, Query, Registration, Result};
use alphorn_model::Refusal;
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
pub(super) struct Params {
    token: String,
}

/// Returns whether a registration token can be used. The rate is limited, so that nobody can guess tokens.
pub(super) async fn get(State(app): State<App>, peer: PeerAddr, Query(params): Query<Params>) -> Result {
    if app.registration() != Registration::Token {
        return Err(Refusal::forbidden("registration with a token is disabled").into());
    }
    app.limits().check("registration", Subject::address(peer.ip()))?;
    let valid = app.registration_token_valid(&params.token).await?;
    JsonResponse::from_value(&json!({ "valid": valid }))
}
