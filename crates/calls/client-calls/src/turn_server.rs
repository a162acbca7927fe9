//! `GET /_matrix/client/v3/voip/turnServer`: credentials for calls between two devices (`m.call.*`). Specification:
//! Client-Server API, "Voice over IP".

use alphorn_http::{App, Client, JsonResponse, Result, empty_object};
use alphorn_turn::CREDENTIALS_LIFETIME;
use axum::Extension;
use axum::extract::State;
use serde_json::json;

use crate::calls::Calls;

/// Returns an empty object if calls are disabled.
pub(super) async fn credentials(
    State(app): State<App>,
    client: Client,
    calls: Option<Extension<Calls>>,
) -> Result {
    let Some(Extension(calls)) = calls else { return empty_object() };
    // Anybody can create guest accounts, so all of them share one quota.
    let account = if client.require_not_guest().is_ok() { client.user.as_str() } else { "guests" };
    let credentials = calls.turn_key.issue(app.engine().now_ms(), account);
    JsonResponse::from_value(&json!({
        "username": credentials.username,
        "password": credentials.password,
        "ttl": CREDENTIALS_LIFETIME.as_secs(),
        "uris": calls.shared_turn_urls(),
    }))
}
