//! Requests about the journal of archived rooms, which only a running server executes.

use alphorn_room_journal::PlanRequest;
use serde::{Deserialize, Serialize};

/// The path of requests on the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/journal";

/// A request of the command line. The response is the status.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum JournalRequest {
    Status,
    Flush,
    Plan(Box<PlanRequest>),
}
