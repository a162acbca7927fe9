//! `POST /_matrix/client/v3/refresh`. Specification: Client-Server API, "Refreshing access tokens".

use alphorn_engine::budget::Subject;
use alphorn_http::{App, JsonBody, JsonResponse, PeerAddr, Result};
use alphorn_model::ErrorCode;
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
pub(super) struct Body {
    refresh_token: String,
}

/// Exchanges a refresh token for a new pair of tokens.
pub(super) async fn post(State(app): State<App>, peer: PeerAddr, JsonBody(body): JsonBody<Body>) -> Result {
    let session = match app.engine().sessions().refresh(&body.refresh_token).await {
        Ok(session) => session,
        Err(refusal) => {
            // Only unknown tokens count, because many clients behind one address may refresh their tokens.
            if refusal.code == ErrorCode::UnknownToken {
                app.limits().check("login of network", Subject::address(peer.ip()))?;
            }
            return Err(refusal.into());
        }
    };
    let mut response = json!({ "access_token": session.access_token });
    if let Some(refresh_token) = session.refresh_token {
        response["refresh_token"] = refresh_token.into();
    }
    if let Some(expires_in_ms) = session.expires_in_ms {
        response["expires_in_ms"] = expires_in_ms.into();
    }
    JsonResponse::from_value(&response)
}
