//! Starts the journal of archived rooms.

use std::sync::Arc;

use alphorn_host::checks::Check;
use alphorn_host::control::response;
use alphorn_host::doctor::{Announcement, Finding};
use alphorn_host::node::Node;
use alphorn_model::alert::Language;
use alphorn_model::{ErrorCode, Refusal};
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};

use crate::alarm::Alarm;
use crate::{Journal, PlanRequest};

/// The path of requests on the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/journal";
const LEASE: &str = "journal";
/// The folder with the follower's progress on a single server.
const FOLDER: &str = "room-journal";

/// A request of the command line. The response is the status.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum JournalRequest {
    Status,
    Flush,
    Plan(Box<PlanRequest>),
}

/// Starts the tasks of the journal. They wait until there is a plan.
pub fn start(node: &Node, alerts: Arc<dyn alphorn_engine::AdministratorAlerts>) -> Journal {
    let Node { engine, media, .. } = node;
    let cursors = node.cursors(FOLDER);
    let journal = Journal::new(engine.clone(), media.storage().clone(), cursors, alerts, node.other_clocks());
    let (observed, reported) = (journal.clone(), node.metrics.report(crate::metrics::register));
    tokio::spawn(async move {
        let update = |status| {
            *reported.lock() = status;
            std::future::ready(())
        };
        observed.observe("metrics of the journal", update).await;
    });
    let runbook = "operate/runbooks/archive.md#alphornjournalatrisk";
    node.checks.add(Check::rarely("journal", runbook), &journal, check);
    let running = journal.clone();
    node.start_on_one_node(LEASE, move |_| run(running.clone()));
    journal
}

async fn check(journal: Journal) -> Result<Vec<Finding>, Refusal> {
    let status = Box::pin(journal.status())
        .await
        .map_err(|error| Refusal::new(ErrorCode::Unknown, error.to_string()))?;
    let finding = |alarm: &Alarm| {
        Finding::problem("journal", alarm.title(Language::En), "`alphorn journal status` says why")
            .about(format_args!("{alarm:?}"))
            .announced(Announcement::EndOnly)
    };
    Ok(status.alarms.iter().map(finding).collect())
}

async fn run(journal: Journal) {
    journal.run().await;
}

/// The requests of `alphorn journal` on the control socket.
pub fn control_routes(journal: Journal) -> Router {
    Router::new().route(CONTROL_PATH, post(respond)).with_state(journal)
}

async fn respond(State(journal): State<Journal>, Json(request): Json<JournalRequest>) -> Response {
    let status = async {
        match request {
            JournalRequest::Status => {}
            JournalRequest::Flush => journal.write_now().await?,
            JournalRequest::Plan(plan) => journal.set_plan(*plan).await?,
        }
        journal.status().await
    };
    response(Box::pin(status).await.map_err(|error| Refusal::new(ErrorCode::Unknown, error.to_string())))
}
