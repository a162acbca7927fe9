//! Starts self-drills, and connects them to alerts, backups and this machine (`docs/decisions/0086`).

mod machine;

use std::sync::Arc;

use alphorn_alerts::Alerts;
use alphorn_client_calls::Calls;
use alphorn_cluster::Members;
use alphorn_engine::{Engine, ReadError, supervise};
use alphorn_log::jetstream::leases::Leases;
use alphorn_model::{OwnedRoomId, Refusal, TimestampMs, alert::Language, fact::Actor};
use alphorn_self_drill::{Drills, Host, Kind, Machine, PlanChange};
use alphorn_store::Reader;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router, routing::post};
use futures_util::{FutureExt as _, future::BoxFuture};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Notify;

use self::machine::OwnMachine;
use crate::background::start_on_one_node;
use crate::config::{Config, Environment};
use crate::control_request::ControlError;

/// The path on the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/drill";

/// The name of the coordinator's lease.
const COORDINATOR: &str = "drills";

/// A request of `alphorn drill`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case")]
pub(crate) enum DrillRequest {
    Status,
    Readiness,
    Plan { change: PlanChange },
    Now { kind: Kind },
    Stop,
}

/// Starts the coordinator and the executor. Returns the service, and what is notified when a drill drains this node.
pub(crate) fn start(
    config: &Config,
    environment: &Environment,
    engine: &Engine,
    alerts: &Alerts,
    members: Option<&Members>,
    calls: Option<&Calls>,
) -> (Drills, Arc<Notify>) {
    let drain = Arc::new(Notify::new());
    let machine = members.map(|members| {
        let machine =
            OwnMachine::new(config, environment, members.clone(), calls.cloned(), Arc::clone(&drain));
        Arc::new(machine) as Arc<dyn Machine>
    });
    let host = Services { alerts: alerts.clone(), language: config.alerts.language };
    let service = Drills::new(engine.clone(), Arc::new(host), machine);
    let (coordinator, executor) = (service.clone(), service.clone());
    let leases = members.map(|members| Leases::new(members.cluster()));
    start_on_one_node(COORDINATOR, engine, leases.as_ref(), move |_| coordinator.clone().coordinate());
    tokio::spawn(async move { supervise("drill executor", || executor.clone().execute()).await });
    (service, drain)
}

/// The requests of `alphorn drill` on the control socket.
pub(crate) fn control_routes(drills: Drills) -> Router {
    Router::new().route(CONTROL_PATH, post(respond)).with_state(drills)
}

async fn respond(State(drills): State<Drills>, Json(request): Json<DrillRequest>) -> Response {
    let outcome = match request {
        DrillRequest::Status => drills.status(None).await.map(|status| json!(status)),
        DrillRequest::Readiness => drills.readiness().await.map(|kinds| json!(kinds)),
        DrillRequest::Plan { change } => drills.change_plan(change).await.map(|removed| json!(removed)),
        DrillRequest::Now { kind } => drills.request(kind).await.map(|id| json!(id)),
        DrillRequest::Stop => drills.stop(Actor::command_line()).await.map(|stopped| json!(stopped)),
    };
    match outcome {
        Ok(result) => Json(result).into_response(),
        Err(refusal) => (StatusCode::UNPROCESSABLE_ENTITY, Json(ControlError::from(refusal))).into_response(),
    }
}

struct Services {
    alerts: Alerts,
    language: Language,
}

impl Host for Services {
    fn language(&self) -> Language {
        self.language
    }

    fn duty_officers(
        &self,
        reader: &Reader<'_>,
        rota: Option<&str>,
        at: TimestampMs,
    ) -> Result<Vec<String>, ReadError> {
        alphorn_alerts::duty_officers(reader, rota, at)
    }

    fn has_proven_restore(&self, reader: &Reader<'_>, now: TimestampMs) -> Result<bool, ReadError> {
        Ok(alphorn_backup::has_proven_restore(reader, now)?)
    }

    fn check_watcher(&self, reader: &Reader<'_>, source: &str, token: &str) -> Result<(), ReadError> {
        alphorn_alerts::check_watcher(reader, source, token)
    }

    fn tell<'a>(&'a self, user: &'a str, key: &'a str, text: &'a str) -> BoxFuture<'a, Result<(), Refusal>> {
        self.alerts.tell(user, key, text).boxed()
    }

    fn open_room<'a>(
        &'a self,
        known: Option<OwnedRoomId>,
        name: &'a str,
    ) -> BoxFuture<'a, Result<OwnedRoomId, Refusal>> {
        self.alerts.open_room(known, name).boxed()
    }

    fn publish<'a>(
        &'a self,
        room: &'a OwnedRoomId,
        people: &'a [String],
        key: &'a str,
        text: &'a str,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        self.alerts.publish(room, people, key, text).boxed()
    }

    fn open_incident<'a>(
        &'a self,
        id: &'a str,
        title: &'a str,
        text: &'a str,
        rota: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        self.alerts.open_incident(id, title, text, rota).boxed()
    }
}
