//! Starts self-drills, and connects them to this machine (`docs/decisions/0086`).

mod machine;

use std::sync::Arc;

use alphorn_config::Environment;
use alphorn_host::control::response;
use alphorn_host::node::Node;
use alphorn_model::fact::Actor;
use axum::extract::State;
use axum::response::Response;
use axum::routing::post;
use axum::{Json, Router};
use machine::OwnMachine;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Notify;

use crate::{Drills, Host, Kind, Machine, PlanChange};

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
pub fn start(
    node: &Node,
    environment: &Environment,
    host: Arc<dyn Host>,
    call_participants: Box<dyn Fn() -> usize + Send + Sync>,
) -> (Drills, Arc<Notify>) {
    let (config, engine, members) = (&node.config, &node.engine, node.members.as_ref());
    let drain = Arc::new(Notify::new());
    let machine = members.map(|members| {
        let machine =
            OwnMachine::new(config, environment, members.clone(), call_participants, Arc::clone(&drain));
        Arc::new(machine) as Arc<dyn Machine>
    });
    let service = Drills::new(engine.clone(), host, machine);
    let (coordinator, executor) = (service.clone(), service.clone());
    node.start_on_one_node(COORDINATOR, move |_| coordinator.clone().coordinate());
    tokio::spawn(executor.execute());
    (service, drain)
}

/// The requests of `alphorn drill` on the control socket.
pub fn control_routes(drills: Drills) -> Router {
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
    response(outcome)
}
