//! Shows the list of checks on the first page, to commands and in the metrics, and stores what administrators say about it.

mod announcer;
pub(crate) mod api;
pub mod cli;

use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::{AdministratorAlerts, Engine};
use alphorn_host::checks::{CONTROL_PATH, Checks, Selection, ServerFindings};
use alphorn_host::control::response;
use alphorn_host::doctor::{Finding, Grade};
use alphorn_host::metrics::{UnsignedGauge, label};
use alphorn_host::node::{Node, exchange};
use alphorn_host::{premises, setting_maps};
use alphorn_http::settings::Settings;
use alphorn_model::Refusal;
use alphorn_model::fact::{Actor, AuditAction};
use axum::routing::post;
use axum::{Json, Router};
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;
use tokio::sync::mpsc;

/// The setting with the ids of accepted gaps.
const ACCEPTED: &str = "accepted_gaps";
/// How long a page and a command wait for slow checks.
const PAGE_WAIT: Duration = Duration::from_secs(4);
const COMMAND_WAIT: Duration = Duration::from_secs(30);
const EXCHANGE_INTERVAL: Duration = Duration::from_secs(5);
const REASON_CHARS_MAX: usize = 500;

/// The checks of a running server. Cheap to clone.
#[derive(Clone)]
pub struct CheckList {
    checks: Arc<Checks>,
    engine: Engine,
    settings: Settings,
}

impl CheckList {
    /// Starts the announcements, and the exchange with the other nodes.
    pub fn start(node: &Node, alerts: Arc<dyn AdministratorAlerts>) -> Self {
        let list = Self {
            checks: Arc::clone(&node.checks),
            engine: node.engine.clone(),
            settings: Settings::follow(&node.engine),
        };
        let (checks, settings) = (Arc::downgrade(&node.checks), list.settings.clone());
        node.metrics.collect(move |registry| {
            let results = checks.upgrade().map(|checks| checks.last_results()).unwrap_or_default();
            register(
                registry,
                &marked(&settings, results.into_iter().flat_map(|result| result.findings).collect()),
            );
        });
        let (own, cursors) = (list.clone(), node.cursors("checks"));
        node.start_on_one_node("checks", move |_| {
            announcer::run(own.clone(), Arc::clone(&alerts), Arc::clone(&cursors))
        });
        if let Some(cluster) = node.cluster.clone() {
            let (checks, (sender, results)) = (Arc::clone(&node.checks), mpsc::channel(1));
            tokio::spawn(async move {
                let publish = async {
                    while sender.send(checks.for_peers()).await.is_ok() {
                        tokio::time::sleep(EXCHANGE_INTERVAL).await;
                    }
                };
                tokio::join!(
                    publish,
                    exchange(&cluster, "checks", || results, |own| own, |theirs| checks.receive(theirs))
                );
            });
        }
        list
    }

    /// The routes for the control socket.
    pub fn control_routes(&self) -> Router {
        let (list, commands) = (self.clone(), self.clone());
        let findings = move |Json(selection): Json<Selection>| async move {
            let is_wanted = |name: &str| match &selection {
                Selection::Only(names) => names.iter().any(|one| one == name),
                Selection::Except(names) => names.iter().all(|one| one != name),
            };
            Json(ServerFindings {
                findings: list.checks.run(COMMAND_WAIT, is_wanted).await,
                accepted: list.settings.keys(ACCEPTED),
            })
        };
        let command = move |Json(command): Json<cli::CheckCommand>| async move {
            response(command.handle(&commands).await)
        };
        Router::new().route(CONTROL_PATH, post(findings)).route(cli::CONTROL_PATH, post(command))
    }

    async fn findings(&self) -> Vec<Finding> {
        marked(&self.settings, self.checks.run(PAGE_WAIT, |_| true).await)
    }

    /// Accepts a gap, or takes that back.
    async fn accept(
        &self,
        actor: Actor,
        id: String,
        accepted: bool,
        reason: Option<String>,
    ) -> Result<(), Refusal> {
        if reason.as_ref().is_some_and(|reason| reason.chars().count() > REASON_CHARS_MAX) {
            return Err(Refusal::invalid_param(format!(
                "the reason can have at most {REASON_CHARS_MAX} characters"
            )));
        }
        let known = match accepted {
            true => self.findings().await.into_iter().filter(Finding::is_gap).map(|gap| gap.id).collect(),
            false => self.settings.keys(ACCEPTED),
        };
        check_known(if accepted { "gaps that can be accepted" } else { "accepted gaps" }, &id, &known)?;
        let name = if accepted { "readiness.accept_gap" } else { "readiness.reopen_gap" };
        let action = AuditAction { reason, ..AuditAction::new(actor, name) };
        setting_maps::change(&self.engine, ACCEPTED, (id, accepted.then_some(true.into())), action).await
    }

    /// Says whether a service works without the Internet, or leaves that to its address again.
    async fn locate(&self, actor: Actor, id: String, inside: Option<bool>) -> Result<(), Refusal> {
        if self.settings.entry(premises::SETTING, &id).is_none() {
            let services = self.findings().await.into_iter().flat_map(|finding| finding.services);
            check_known("services", &id, &services.map(|service| service.id).collect::<Vec<_>>())?;
        }
        let action = AuditAction::new(actor, "readiness.locate_service").with("inside", inside);
        setting_maps::change(&self.engine, premises::SETTING, (id, inside.map(Into::into)), action).await
    }
}

fn check_known(what: &str, id: &String, known: &[String]) -> Result<(), Refusal> {
    match known {
        _ if known.contains(id) => Ok(()),
        [] => Err(Refusal::not_found(format!("there are no {what}"))),
        _ => Err(Refusal::not_found(format!("expected one of the {what}: {}", known.join(", ")))),
    }
}

fn marked(settings: &Settings, findings: Vec<Finding>) -> Vec<Finding> {
    ServerFindings { findings, accepted: settings.keys(ACCEPTED) }.into_list()
}

fn register(registry: &mut Registry, findings: &[Finding]) {
    let family = Family::<[(&str, String); 1], UnsignedGauge>::default();
    for finding in findings {
        let state = match finding.grade {
            Grade::Good => 0,
            _ if !finding.is_open() => 1,
            Grade::Warning => 2,
            Grade::Problem => 3,
        };
        let gauge = family.get_or_create(&[("check", label(&finding.id))]);
        gauge.set(gauge.get().max(state));
    }
    registry.register(
        "alphorn_check_state",
        "0 good, 1 a note or an accepted gap, 2 a warning, 3 a problem",
        family,
    );
}
