//! `GET /_matrix/client/v1/rtc/transports`: discovery of the call service. Specification: MSC4143, "Discovery of RTC
//! Transports"; MSC4195, "Transport Advertisement".

use alphorn_http::{App, Client, JsonResponse, Result};
use axum::extract::State;
use serde_json::{Value, json};

/// Returns the WebSocket URL of the media server. `None` if calls are disabled or the configuration has no public
/// address.
pub(crate) fn socket_url(app: &App) -> Option<String> {
    // `http` becomes `ws`, and `https` becomes `wss`.
    app.config().calls_url().and_then(|url| url.strip_prefix("http").map(|rest| format!("ws{rest}")))
}

/// `GET /_matrix/client/unstable/org.matrix.msc4143/rtc/transports`, for Element Call.
pub(super) async fn list_unstable(State(app): State<App>, _client: Client) -> Result {
    JsonResponse::from_value(&json!({ "rtc_transports": livekit(&app) }))
}

/// `GET /_matrix/client/v1/rtc/transports`.
pub(super) async fn list(State(app): State<App>, _client: Client) -> Result {
    let url = socket_url(&app);
    let transports = url.map(|url| json!({ "type": "m.livekit", "url": url }));
    JsonResponse::from_value(&json!({
        "transports": Vec::from_iter(transports),
        "rtc_transports": livekit(&app),
    }))
}

fn livekit(app: &App) -> Vec<Value> {
    Vec::from_iter(
        app.config().calls_url().map(|url| json!({ "type": "livekit", "livekit_service_url": url })),
    )
}
