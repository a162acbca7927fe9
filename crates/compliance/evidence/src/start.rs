//! Starts evidence, the security log and the reminders of deadlines (`docs/decisions/0090`).

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use alphorn_config::Secret;
use alphorn_egress::{Destinations, Egress};
use alphorn_host::control::response;
use alphorn_host::node::Node;
use alphorn_http::App;
use alphorn_model::fact::Actor;
use anyhow::Context as _;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};

use crate::config::SecurityLogConfig;
use crate::{Collector, Evidence, Format, Forwarder, Framework, Host, Quarter};

/// The path on the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/evidence";
/// The names of leases.
const FORWARDER: &str = "security-log";
const REMINDERS: &str = "deadlines";
/// The timeout of requests to the collector.
const TIMEOUT: Duration = Duration::from_secs(30);
/// How long a server that stops waits for its last failed sign-ins to be written.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// A request of `alphorn evidence`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct EvidenceRequest {
    pub(crate) quarter: Option<Quarter>,
    pub(crate) framework: Option<Framework>,
    pub(crate) format: Format,
}

/// The running service. Cheap to clone.
#[derive(Clone)]
pub struct EvidenceHandle {
    service: Evidence,
    /// It counts failed sign-ins, and is created after this service.
    app: Arc<OnceLock<App>>,
}

/// Starts the reminders, and the forwarder if a collector is configured.
pub fn start(node: &Node, host: Arc<dyn Host>) -> anyhow::Result<EvidenceHandle> {
    let forwarder = forwarder(node)?;
    let cursors = forwarder.as_ref().map(|forwarder| Arc::clone(&forwarder.cursors));
    if let Some(forwarder) = forwarder.map(Arc::new) {
        node.start_on_one_node(FORWARDER, move |_| Arc::clone(&forwarder).run());
    }
    let service = Evidence::new(node.engine.clone(), host, cursors);
    let reminders = service.clone();
    node.start_on_one_node(REMINDERS, move |_| reminders.clone().remind());
    Ok(EvidenceHandle { service, app: Arc::default() })
}

fn forwarder(node: &Node) -> anyhow::Result<Option<Forwarder>> {
    let section = node.config.section::<SecurityLogConfig>();
    let Some(url) = &section.url else { return Ok(None) };
    let collector = Collector::new(url.reveal(), section.authorization.as_ref().map(Secret::reveal));
    let authorities = section.ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read security_log.ca_file")?;
    Ok(Some(Forwarder {
        engine: node.engine.clone(),
        collector: collector.map_err(|why| anyhow::anyhow!("`security_log.url` {why}"))?,
        egress: Egress::new(Destinations::All, TIMEOUT, authorities.as_deref())?,
        cursors: node.cursors(FORWARDER),
    }))
}

impl EvidenceHandle {
    /// Starts to record failed sign-ins, and returns the routes of the API.
    pub fn routes(self, app: &App) -> Router<App> {
        let app = self.app.get_or_init(|| app.clone()).clone();
        tokio::spawn(crate::run_failures(app));
        crate::routes(self.service)
    }

    /// The requests of `alphorn evidence` on the control socket.
    pub fn control_routes(&self) -> Router {
        Router::new().route(CONTROL_PATH, post(respond)).with_state(self.service.clone())
    }

    /// Writes the failed sign-ins of the last minute.
    pub async fn stop(self) {
        let Some(app) = self.app.get() else { return };
        if tokio::time::timeout(STOP_TIMEOUT, Box::pin(crate::record_failures(app))).await.is_err() {
            tracing::warn!("could not write the last failed sign-ins in time");
        }
    }
}

async fn respond(State(service): State<Evidence>, Json(request): Json<EvidenceRequest>) -> Response {
    let EvidenceRequest { quarter, framework, format } = request;
    let principal = service.principal(Actor::command_line());
    response(Box::pin(principal.export(quarter, framework, format)).await)
}
