//! Health checks, metrics, the list of nodes, and the certificate of the private authority.

pub mod self_check;

use std::sync::Arc;

use alphorn_cluster::Members;
use alphorn_config::network::Network;
use alphorn_host::metrics::Metrics;
use alphorn_http::PeerAddr;
use alphorn_log::jetstream::State as ClusterState;
use alphorn_model::{Clock as _, SystemClock};
use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use self_check::{Condition, SelfCheck};
use tokio::sync::watch;

/// Pages wait a second longer between two probes for each step of this many open connections. The route is public, so the
/// steps are coarse.
const CONNECTIONS_PER_STEP: i64 = 200;
const PROBE_STEP_MS: i64 = 1_000;
const PROBE_STEPS_MAX: i64 = 5;

/// What the endpoints need.
#[derive(Clone)]
pub struct HealthState {
    /// The metrics of this node.
    pub metrics: Arc<Metrics>,
    /// Networks that can read `/metrics`; `None` disables it.
    pub metrics_networks: Option<Arc<[Network]>>,
    /// The certificate of the private authority, if there is one.
    pub authority_pem: Option<Arc<str>>,
    /// Checks whether reads and writes work.
    pub check: Arc<SelfCheck>,
    /// In a cluster, this node's view of the log.
    pub cluster: Option<watch::Receiver<ClusterState>>,
    /// In a cluster, its nodes.
    pub members: Option<Members>,
    /// True once the server is about to stop.
    pub stopping: watch::Receiver<bool>,
}

impl HealthState {
    /// Returns all metrics in the text format of Prometheus.
    pub(crate) fn render_metrics(&self) -> String {
        self.metrics.render(&self.members.as_ref().map(Members::nodes).unwrap_or_default())
    }
}

/// Returns the routes.
pub fn routes(state: HealthState) -> Router {
    Router::new()
        .route("/health", get(health))
        .route("/ready", get(ready))
        .route("/readable", get(readable))
        .route("/metrics", get(get_metrics))
        .route("/_alphorn/v1/ca.pem", get(get_authority))
        .route("/_alphorn/v1/ca.crt", get(install_authority))
        .route("/_alphorn/v1/nodes", get(get_nodes))
        .with_state(state)
}

fn unavailable(why: impl Into<String>) -> Response {
    (StatusCode::SERVICE_UNAVAILABLE, why.into() + "\n").into_response()
}

/// Whether the process works. If not, it should be restarted, which would not help against a full disk.
async fn health(State(state): State<HealthState>) -> Response {
    match state.check.condition().await {
        Condition::Healthy | Condition::WritesRefused => "alive\n".into_response(),
        Condition::Stuck => unavailable("reads or writes do not work"),
    }
}

/// Whether load balancers should send requests to this node: it is not stopping, and can write.
async fn ready(State(state): State<HealthState>) -> Response {
    if *state.stopping.borrow() {
        return unavailable("stopping");
    }
    match state.check.condition().await {
        // In a cluster, the check does not write to the disk of this node, but earlier writes show whether that works.
        Condition::Healthy if !state.metrics.writes_refused(SystemClock.now_ms()) => {}
        Condition::Healthy | Condition::WritesRefused => return unavailable("writes are refused"),
        Condition::Stuck => return unavailable("reads or writes do not work"),
    }
    match state.cluster.as_ref().map(|cluster| cluster.borrow().clone()) {
        None | Some(ClusterState::Live) => "ready\n".into_response(),
        Some(ClusterState::Starting) => unavailable("waiting for NATS"),
        Some(ClusterState::CatchingUp(missing)) => {
            unavailable(format!("catching up: {missing} records missing"))
        }
        Some(ClusterState::ReadOnly(why)) => unavailable(format!("read-only: {why}")),
        // The reason is only in the log, because anybody can send this request.
        Some(ClusterState::Fenced(_)) => unavailable("fenced: see this node's log"),
    }
}

/// Whether this node can serve reads, for load balancers that find no node that is ready.
async fn readable(State(state): State<HealthState>) -> Response {
    if *state.stopping.borrow() {
        return unavailable("stopping");
    }
    match state.cluster.as_ref().map(|cluster| cluster.borrow().clone()) {
        None | Some(ClusterState::Live | ClusterState::ReadOnly(_)) => "readable\n".into_response(),
        Some(ClusterState::Starting | ClusterState::CatchingUp(_)) => unavailable("catching up"),
        Some(ClusterState::Fenced(_)) => unavailable("fenced: see this node's log"),
    }
}

/// Lists the nodes of the cluster. Web clients from any origin can ask.
async fn get_nodes(State(state): State<HealthState>) -> Response {
    let Some(members) = &state.members else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        // Web clients use it to correct a wrong clock.
        (header::ACCESS_CONTROL_EXPOSE_HEADERS, "Date"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    let steps = (state.metrics.connections() / CONNECTIONS_PER_STEP).min(PROBE_STEPS_MAX);
    let probe_interval_ms = steps * PROBE_STEP_MS;
    let body = serde_json::json!({ "nodes": members.nodes(), "probe_interval_ms": probe_interval_ms });
    (headers, axum::Json(body)).into_response()
}

async fn get_metrics(State(state): State<HealthState>, client: PeerAddr) -> Response {
    let Some(networks) = &state.metrics_networks else {
        return StatusCode::NOT_FOUND.into_response();
    };
    if !networks.iter().any(|network| network.contains(client.ip())) {
        let why = "your address cannot read metrics: see metrics.allowed_networks\n";
        return (StatusCode::FORBIDDEN, why).into_response();
    }
    (
        [(header::CONTENT_TYPE, prometheus_client::encoding::prometheus_text::CONTENT_TYPE)],
        state.render_metrics(),
    )
        .into_response()
}

async fn get_authority(State(state): State<HealthState>) -> Response {
    authority(&state, "application/x-pem-file")
}

/// Returns the certificate with the type that makes phones and computers offer to install it.
async fn install_authority(State(state): State<HealthState>) -> Response {
    authority(&state, "application/x-x509-ca-cert")
}

fn authority(state: &HealthState, content_type: &'static str) -> Response {
    let Some(pem) = &state.authority_pem else {
        return StatusCode::NOT_FOUND.into_response();
    };
    ([(header::CONTENT_TYPE, content_type)], pem.to_string()).into_response()
}
