//! `DELETE /_matrix/client/v3/devices/{deviceId}` and `POST /_matrix/client/v3/delete_devices`.
//! Specification: "Device Management".

use alphorn_http::{App, JsonBody, NonGuestClient, OptionalJsonBody, Path, PeerAddr, Result, empty_object};
use alphorn_model::Refusal;
use axum::extract::State;
use serde_json::{Map, Value};

/// The maximum number of devices in one request.
const DEVICES_MAX: usize = 1_000;

/// Deletes a device. If it does not exist, the request succeeds.
pub(super) async fn one(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    peer: PeerAddr,
    Path(device): Path<String>,
    OptionalJsonBody(body): OptionalJsonBody<Map<String, Value>>,
) -> Result {
    let completed_auth =
        app.require_user_auth(&client, &format!("DELETE /devices/{device}"), &body, peer).await?;
    app.engine().account(&client.user).delete_devices(vec![device]).await?;
    app.finish_auth(&completed_auth);
    empty_object()
}

/// Deletes several devices.
pub(super) async fn many(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    peer: PeerAddr,
    JsonBody(body): JsonBody<Map<String, Value>>,
) -> Result {
    let devices = body.get("devices").ok_or_else(|| Refusal::missing_param("missing field `devices`"))?;
    let devices: Vec<String> = serde_json::from_value(devices.clone())
        .map_err(|_| Refusal::bad_json("`devices` must be a list of device ids"))?;
    if devices.len() > DEVICES_MAX {
        return Err(Refusal::invalid_param(format!("more than {DEVICES_MAX} devices in one request")).into());
    }
    let completed_auth = app.require_user_auth(&client, "POST /delete_devices", &body, peer).await?;
    app.engine().account(&client.user).delete_devices(devices).await?;
    app.finish_auth(&completed_auth);
    empty_object()
}
