//! Facts about notifications that wait for a push gateway. With them, none is lost in a restart.

use serde::{Deserialize, Serialize};

use crate::Position;

/// Why a push gateway has not accepted a notification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayFailure {
    /// The host of the gateway.
    pub gateway: String,
    /// The error.
    pub error: String,
    /// Whether the error suggests that other devices are affected, too.
    pub is_outage: bool,
}

/// A change of the backlog of a pusher, which is named by the position of its last change.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PushFact {
    /// The notifications after a position may not have been delivered.
    Delayed {
        /// The pusher.
        pusher: Position,
        /// The position.
        after: Position,
        /// The cause; `None` if they only wait for their turn.
        failure: Option<GatewayFailure>,
    },
    /// Nothing waits for this pusher any more.
    CaughtUp(Position),
}
