//! Layer 4: calls. Clients discover the call service through the homeserver, request a token for a call in one of their
//! rooms, and join the call with it. Element Call, which Element Web and Element X contain, works this way.
//!
//! Media has its own threads and port, so that calls and messages do not delay each other.

mod access;
mod addresses;
mod calls;
pub mod config;
pub mod internal;
mod media_thread;
mod metrics;
mod port;
mod ringing;
pub mod rules;
mod signalling;
mod sockets;
pub mod start;
mod streams;
mod token;
mod transports;
mod turn_server;

use alphorn_http::App;
use axum::Router;
use axum::routing::{get, post};

pub use calls::{CallSettings, Calls, ClusterNode, StartError};
pub use media_thread::CallStatistics;
pub use port::PortStatistics;

/// The path at which old versions of Element Call request tokens, and clients open the WebSocket for media.
pub const SERVICE: &str = alphorn_host::metrics::http::CALLS_PATH;

/// Returns the endpoints of this package. If calls are disabled, discovery returns an empty list.
pub fn routes(calls: Option<Calls>) -> Router<App> {
    let transports = Router::new()
        .route("/_matrix/client/r0/voip/turnServer", get(turn_server::credentials))
        .route("/_matrix/client/v3/voip/turnServer", get(turn_server::credentials))
        .route("/_matrix/client/v1/rtc/transports", get(transports::list))
        .route("/_matrix/client/unstable/org.matrix.msc4143/rtc/transports", get(transports::list_unstable))
        .merge(ringing::api::routes());
    let Some(calls) = calls else { return transports };
    let service = Router::new()
        .route("/sfu/get", post(access::token_by_openid))
        .route("/get_token", post(access::member_token_by_openid))
        .route("/rtc", get(signalling::open))
        .route("/rtc/validate", get(signalling::validate))
        .route("/rtc/v1", get(signalling::open_with_request))
        .route("/rtc/v1/validate", get(signalling::validate));
    transports
        .route("/_matrix/client/v1/rtc/livekit/get_token", post(access::token))
        .route("/_matrix/client/unstable/io.element.msc4195/rtc/livekit/get_token", post(access::token))
        .nest(SERVICE, service)
        .layer(axum::Extension(calls))
}
