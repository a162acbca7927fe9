//! Starts the journal of archived rooms.

use std::sync::Arc;

use alphorn_alerts::Alerts;
use alphorn_cluster::Members;
use alphorn_log::jetstream::leases::Leases;
use alphorn_media::MediaRepository;
use alphorn_model::{ErrorCode, Refusal};
use alphorn_room_journal::Journal;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router, routing::post};

use crate::backend::Backend;
use crate::background::{other_clocks, start_on_one_node};
use crate::config::Config;
use crate::control_request::ControlError;
use crate::control_request::room_journal::{CONTROL_PATH, JournalRequest};
use crate::cursors;
use crate::metrics::Metrics;

const LEASE: &str = "journal";

/// The folder with the follower's progress on a single server.
const FOLDER: &str = "room-journal";

/// Starts the tasks of the journal. They wait until there is a plan.
pub(crate) fn start(
    config: &Config,
    backend: &Backend,
    media: &MediaRepository,
    alerts: &Alerts,
    members: Option<&Members>,
    metrics: &Arc<Metrics>,
) -> Journal {
    let (engine, cluster) = (&backend.engine, backend.cluster.as_ref());
    let cursors = cursors::open(config, cluster, FOLDER);
    let journal = Journal::new(
        engine.clone(),
        media.storage().clone(),
        cursors,
        Arc::new(alerts.clone()),
        other_clocks(members),
    );
    let (observed, metrics) = (journal.clone(), Arc::clone(metrics));
    tokio::spawn(async move {
        let update = |status| {
            *metrics.room_journal.lock() = status;
            std::future::ready(())
        };
        observed.observe(update).await;
    });
    let running = journal.clone();
    start_on_one_node(LEASE, engine, cluster.cloned().map(Leases::new).as_ref(), move |_| {
        run(running.clone())
    });
    journal
}

async fn run(journal: Journal) {
    journal.run().await;
}

/// The requests of `alphorn journal` on the control socket.
pub(crate) fn control_routes(journal: Journal) -> Router {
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
    match Box::pin(status).await {
        Ok(status) => Json(status).into_response(),
        Err(error) => {
            let error = ControlError::from(Refusal::new(ErrorCode::Unknown, error.to_string()));
            (StatusCode::UNPROCESSABLE_ENTITY, Json(error)).into_response()
        }
    }
}
