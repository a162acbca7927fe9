//! An endpoint that shows `alphorn doctor` what a reverse proxy does to requests and responses. It reveals no addresses.

use std::convert::Infallible;
use std::time::Duration;

use alphorn_config::ProxyHeader;
use alphorn_http::PeerAddr;
use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::routing::get;
use futures_util::{StreamExt as _, stream};
use http::{HeaderMap, StatusCode, header};
use serde::{Deserialize, Serialize};

/// `GET` returns an [`ObservedRequest`]. `POST` succeeds without reading the body.
pub(crate) const PATH: &str = "/_alphorn/v1/proxy_probe";
/// The pause before the last byte of the response. Behind a proxy that buffers, the client notices none.
pub(crate) const PAUSE: Duration = Duration::from_secs(1);

/// How a request arrived at the server.
#[derive(Serialize, Deserialize)]
pub(crate) struct ObservedRequest {
    /// The source port of the connection. Without a proxy, it is the client's.
    pub(crate) peer_port: u16,
    /// The request has the header that `proxy_header` names.
    pub(crate) has_client_address: bool,
    /// Rate limits use an address from that header.
    pub(crate) uses_client_address: bool,
    /// The request still has the headers that open a WebSocket.
    pub(crate) has_upgrade: bool,
}

/// Returns the routes.
pub fn routes(proxy_header: ProxyHeader) -> Router {
    Router::new().route(PATH, get(observe).post(async || StatusCode::NO_CONTENT)).with_state(proxy_header)
}

async fn observe(State(proxy_header): State<ProxyHeader>, client: PeerAddr, headers: HeaderMap) -> Body {
    let contains = |name: &str, text: &str| {
        let mut lines = headers.get_all(name).iter().filter_map(|line| line.to_str().ok());
        lines.any(|line| line.to_ascii_lowercase().contains(text))
    };
    let observed = ObservedRequest {
        peer_port: client.0.port(),
        has_client_address: headers.contains_key(proxy_header.name()),
        uses_client_address: contains(proxy_header.name(), &client.ip().to_string()),
        has_upgrade: headers.contains_key(header::UPGRADE) && contains("connection", "upgrade"),
    };
    let end = stream::once(tokio::time::sleep(PAUSE)).map(|()| "\n".to_owned());
    Body::from_stream(stream::iter(serde_json::to_string(&observed)).chain(end).map(Ok::<_, Infallible>))
}
