//! The response to a successful login. Specification: Client-Server API, "Login".

use alphorn_engine::Session;
use alphorn_model::OwnedUserId;
use serde_json::{Value, json};

/// Builds the response for a new session.
#[must_use]
pub fn login_response(user: &OwnedUserId, session: &Session) -> Value {
    let mut response = json!({
        "user_id": user,
        "home_server": user.server_name(),
        "device_id": session.device,
        "access_token": session.access_token,
    });
    if let Some(refresh_token) = &session.refresh_token {
        response["refresh_token"] = refresh_token.as_str().into();
    }
    if let Some(expires_in_ms) = session.expires_in_ms {
        response["expires_in_ms"] = expires_in_ms.into();
    }
    response
}
