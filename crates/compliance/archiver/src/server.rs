//! Signed requests to the server.

use alphorn_archive_keys::protocol::{PATH, Request, Response, authorization};
use alphorn_model::text::shorten;
use http::header;
use serde_json::{Value, json};

use crate::{ArchiverError, Role, Settings, device::Device};

/// The server sends about a mebibyte of messages, which grow when they are quoted.
const RESPONSE_BYTES_MAX: usize = 16 << 20;

/// Completes a request with time, device and fingerprint, signs it and sends it.
pub(crate) async fn send(
    settings: &Settings,
    device: &Device,
    request: Request,
) -> Result<Response, ArchiverError> {
    let (device_id, is_supervisor) = (device.id().to_owned(), device.role() == Role::Supervisor);
    let (time_ms, fingerprint) = (settings.clock.now_ms(), settings.manifest.fingerprint());
    let request = Request { time_ms, device_id, is_supervisor, fingerprint, ..request };
    let body = json!(request).to_string();
    let request = http::Request::post(format!("{}{PATH}", settings.server_url))
        .header(header::CONTENT_TYPE, "application/json")
        .header(header::AUTHORIZATION, authorization(&settings.key, body.as_bytes()))
        .body(body.into())
        .map_err(|_| ArchiverError::Server("the URL of the server is invalid".to_owned()))?;
    let response = settings.egress.exchange_up_to(request, RESPONSE_BYTES_MAX).await?;
    if !response.status().is_success() {
        let refusal: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let reason = shorten(refusal["error"].as_str().unwrap_or_default(), 200);
        return Err(ArchiverError::Server(format!(
            "the server responded with {}: {reason}",
            response.status()
        )));
    }
    serde_json::from_slice(response.body())
        .map_err(|_| ArchiverError::Server("the response is not that of an Alphorn server".to_owned()))
}
