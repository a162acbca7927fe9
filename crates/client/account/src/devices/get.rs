//! `GET /_matrix/client/v3/devices` and `/devices/{deviceId}`. Specification: "Device Management".

use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_model::Refusal;
use alphorn_store::Device;
use axum::extract::State;
use serde_json::{Value, json};

/// Unknown fields are null: matrix-nio rejects a list in which a device lacks one of them.
fn device_json(app: &App, client: &Client, device: &Device) -> Value {
    let last_seen = app.last_seen().get(client.user.as_str(), &device.device);
    let (address, at_ms) = last_seen.map(|last_seen| (last_seen.address, last_seen.at_ms)).unzip();
    json!({
        "device_id": device.device,
        "display_name": device.display_name,
        "last_seen_ip": address,
        "last_seen_ts": at_ms,
        "io.alphorn.created_ts": device.created_at,
        "io.alphorn.signed_in_ts": device.signed_in_at,
    })
}

/// Lists all devices of the user.
pub(super) async fn list(State(app): State<App>, client: Client) -> Result {
    let name = client.user.to_string();
    let devices = app.engine().read(move |reader| Ok(reader.devices(&name)?)).await?;
    let devices: Vec<_> = devices.iter().map(|device| device_json(&app, &client, device)).collect();
    JsonResponse::from_value(&json!({ "devices": devices }))
}

/// Returns one device of the user.
pub(super) async fn one(State(app): State<App>, client: Client, Path(device): Path<String>) -> Result {
    let name = client.user.to_string();
    let found = app.engine().read(move |reader| Ok(reader.device(&name, &device)?)).await?;
    let device = found.ok_or_else(|| Refusal::not_found("device not found"))?;
    JsonResponse::from_value(&device_json(&app, &client, &device))
}
