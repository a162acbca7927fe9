//! Requests about continuous backups, which only a running server executes.

use alphorn_backup::PlanRequest;
use serde::{Deserialize, Serialize};

/// The path of requests on the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/backup";

/// A request of the command line. The response is the status.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum BackupRequest {
    Status,
    /// Writes what the backup lacks without waiting for the interval.
    Hurry,
    Plan(Box<PlanRequest>),
    Stop,
    Unmute,
}
