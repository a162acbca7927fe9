//! The push server for UnifiedPush distributors and browsers. Devices keep a connection to any node. That node
//! follows the log and notifies them, so nothing is stored and no request leaves the server. See decision 0060.

mod alert_message;
mod alert_topic;
mod api;
pub mod config;
mod confirmation;
mod exchange;
mod follower;
mod hub;
mod mailboxes;
mod message;
mod mozilla;
mod ntfy;
mod peers;
mod publish;
mod reachability;
mod service;
mod socket;
pub mod start;
mod status;
mod subscriber;

use alphorn_engine::push::ENDPOINT_PATH;
use alphorn_http::App;
use alphorn_worker::supervise;
use axum::{
    Extension, Router,
    routing::{any, get, post},
};

pub use message::MessageId;
pub use mozilla::Command as BrowserCommand;
pub use ntfy::parse_topics;
pub use peers::PeerMessage;
pub use service::{AlertService, PushServer, Settings, Statistics, StatisticsSource};

/// Returns the routes of the push server.
pub fn routes(server: PushServer) -> Router<App> {
    api::routes()
        .route("/{topics}", any(publish::topic))
        .route("/{topics}/ws", get(ntfy::socket))
        .route("/{topics}/json", get(ntfy::lines))
        .route("/{topics}/auth", get(ntfy::auth))
        .route("/_matrix/push/v1/notify", get(publish::discover_gateway).post(publish::gateway))
        .route("/_alphorn/v1/push/browser", get(mozilla::socket))
        .route(&format!("{ENDPOINT_PATH}{{token}}"), post(publish::web_push))
        .route(&format!("{}{{token}}", alert_message::ANSWER_PATH), post(alert_topic::answer))
        .layer(Extension(server))
}

/// Runs the background tasks of this node. They do nothing while no device is connected.
pub async fn run(server: PushServer) {
    tokio::join!(
        supervise("push server", || follower::follow(&server)),
        supervise("ends of alert topics", || alert_topic::announce_ends(&server)),
        supervise("push confirmations", || confirmation::confirm_rings(&server)),
    );
}
