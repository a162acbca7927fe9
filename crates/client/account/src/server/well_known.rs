//! `GET /.well-known/matrix/client`. Specification: Client-Server API, "Well-known URI".

use alphorn_http::{App, HandlerConfig, JsonResponse, Result};
use alphorn_model::Refusal;
use axum::extract::State;
use serde_json::{Value, json};

/// Returns the discovery information for clients, or `None` if no address is configured.
pub(crate) fn client_config(config: &HandlerConfig) -> Option<Value> {
    let nodes = config.nodes.as_ref().map(|nodes| nodes.borrow().clone()).unwrap_or_default();
    let url = config.client_url()?;
    let mut response = json!({ "m.homeserver": { "base_url": url } });
    if !nodes.is_empty() {
        // An extension: clients that support it switch to another node if the address above does not respond.
        response["io.alphorn.nodes"] = nodes.into();
    }
    if let Some(url) = config.calls_url() {
        // Older versions of Element X read the address of the call service here. Specification: MSC4143.
        response["org.matrix.msc4143.rtc_foci"] = json!([{ "type": "livekit", "livekit_service_url": url }]);
    }
    Some(response)
}

/// Returns the address at which clients reach the server.
pub(super) async fn get(State(app): State<App>) -> Result {
    let config =
        client_config(app.config()).ok_or_else(|| Refusal::not_found("no public address is configured"))?;
    JsonResponse::from_value(&config)
}
