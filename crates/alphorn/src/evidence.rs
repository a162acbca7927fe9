//! Starts evidence, the security log and the reminders of deadlines, and connects them to alerts (`docs/decisions/0090`).

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use alphorn_alerts::Alerts;
use alphorn_alerts::incidents::{self, ReportKey};
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::{Engine, ReadError, supervise};
use alphorn_evidence::{Collector, Evidence, Format, Forwarder, Framework, Host, IncidentAccess, Quarter};
use alphorn_http::App;
use alphorn_log::jetstream::{ClusterHandle, leases::Leases};
use alphorn_model::fact::Actor;
use alphorn_store::{Incident, Reader};
use anyhow::Context as _;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router, routing::post};
use serde::{Deserialize, Serialize};

use crate::background::start_on_one_node;
use crate::config::{Config, Secret};
use crate::control_request::ControlError;
use crate::cursors;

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
pub(crate) struct EvidenceHandle {
    service: Evidence,
    /// It counts failed sign-ins, and is created after this service.
    app: Arc<OnceLock<App>>,
}

/// Starts the reminders, and the forwarder if a collector is configured.
pub(crate) fn start(
    config: &Config,
    engine: &Engine,
    alerts: &Alerts,
    cluster: Option<&ClusterHandle>,
) -> anyhow::Result<EvidenceHandle> {
    let (leases, forwarder) = (cluster.cloned().map(Leases::new), forwarder(config, engine, cluster)?);
    let cursors = forwarder.as_ref().map(|forwarder| Arc::clone(&forwarder.cursors));
    if let Some(forwarder) = forwarder.map(Arc::new) {
        start_on_one_node(FORWARDER, engine, leases.as_ref(), move |_| Arc::clone(&forwarder).run());
    }
    let service = Evidence::new(engine.clone(), Arc::new(Services(alerts.report_key()?)), cursors);
    let reminders = service.clone();
    start_on_one_node(REMINDERS, engine, leases.as_ref(), move |_| reminders.clone().remind());
    Ok(EvidenceHandle { service, app: Arc::default() })
}

fn forwarder(
    config: &Config,
    engine: &Engine,
    cluster: Option<&ClusterHandle>,
) -> anyhow::Result<Option<Forwarder>> {
    let section = &config.security_log;
    let Some(url) = &section.url else { return Ok(None) };
    let collector = Collector::new(url.reveal(), section.authorization.as_ref().map(Secret::reveal));
    let authorities = section.ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read security_log.ca_file")?;
    Ok(Some(Forwarder {
        engine: engine.clone(),
        collector: collector.map_err(|why| anyhow::anyhow!("`security_log.url` {why}"))?,
        egress: Egress::new(Destinations::All, TIMEOUT, authorities.as_deref())?,
        cursors: cursors::open(config, cluster, FORWARDER),
    }))
}

impl EvidenceHandle {
    /// Starts to record failed sign-ins, and returns the routes of the API.
    pub(crate) fn routes(self, app: &App) -> Router<App> {
        let app = self.app.get_or_init(|| app.clone()).clone();
        tokio::spawn(async move {
            supervise("failed sign-ins", || alphorn_evidence::run_failures(app.clone())).await;
        });
        alphorn_evidence::routes(self.service)
    }

    /// The requests of `alphorn evidence` on the control socket.
    pub(crate) fn control_routes(&self) -> Router {
        Router::new().route(CONTROL_PATH, post(respond)).with_state(self.service.clone())
    }

    /// Writes the failed sign-ins of the last minute.
    pub(crate) async fn stop(self) {
        let Some(app) = self.app.get() else { return };
        if tokio::time::timeout(STOP_TIMEOUT, Box::pin(alphorn_evidence::record_failures(app))).await.is_err()
        {
            tracing::warn!("could not write the last failed sign-ins in time");
        }
    }
}

async fn respond(State(service): State<Evidence>, Json(request): Json<EvidenceRequest>) -> Response {
    let EvidenceRequest { quarter, framework, format } = request;
    let principal = service.principal(Actor::command_line());
    match Box::pin(principal.export(quarter, framework, format)).await {
        Ok(file) => Json(file).into_response(),
        Err(refusal) => (StatusCode::UNPROCESSABLE_ENTITY, Json(ControlError::from(refusal))).into_response(),
    }
}

struct Services(ReportKey);

impl Host for Services {
    fn sign(&self, report: &str) -> String {
        self.0.sign(report)
    }

    fn public_key(&self) -> String {
        self.0.public()
    }

    fn check_watcher(&self, reader: &Reader<'_>, source: &str, token: &str) -> Result<(), ReadError> {
        alphorn_alerts::check_watcher(reader, source, token)
    }

    fn incident_access(
        &self,
        reader: &Reader<'_>,
        user: &str,
        incident: &Incident,
    ) -> Result<IncidentAccess, ReadError> {
        Ok(match incidents::leads(reader, user, incident)? {
            Some(true) => IncidentAccess::Lead,
            Some(false) => IncidentAccess::Read,
            None => IncidentAccess::Nothing,
        })
    }

    fn officers(&self, reader: &Reader<'_>) -> Result<Vec<String>, ReadError> {
        alphorn_alerts::officers(reader)
    }
}
