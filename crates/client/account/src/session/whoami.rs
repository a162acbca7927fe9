//! `GET /_matrix/client/v3/account/whoami`. Specification: Client-Server API, "Current account information".

use alphorn_http::{Client, JsonResponse, Result};
use serde_json::json;

/// Returns the user and device of the access token.
pub(super) async fn get(client: Client) -> Result {
    let mut response = json!({ "user_id": client.user, "is_guest": client.guest });
    if !client.device.is_empty() {
        response["device_id"] = client.device.as_str().into();
    }
    JsonResponse::from_value(&response)
}
