//! `GET /_matrix/client/v3/admin/whois/{userId}`. Specification: "Server Administration".

use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_model::Refusal;
use axum::extract::State;
use serde_json::{Map, Value, json};

/// Returns the devices of a user, and from where they were last seen. Only the user and administrators can see them.
pub(super) async fn get(State(app): State<App>, client: Client, Path(user): Path<String>) -> Result {
    if client.user != user.as_str() {
        client.require_admin()?;
    }
    let name = user.clone();
    let devices = app
        .engine()
        .read(move |reader| {
            reader.account(&name)?.ok_or_else(|| Refusal::not_found("user not found"))?;
            Ok(reader.devices(&name)?)
        })
        .await?;
    let devices: Map<String, Value> = devices
        .into_iter()
        .map(|device| {
            let connections: Vec<_> = app
                .last_seen()
                .get(&user, &device.device)
                .map(|last_seen| json!({ "ip": last_seen.address, "last_seen": last_seen.at_ms, "user_agent": last_seen.agent }))
                .into_iter()
                .collect();
            (device.device, json!({ "sessions": [{ "connections": connections }] }))
        })
        .collect();
    JsonResponse::from_value(&json!({ "user_id": user, "devices": devices }))
}
