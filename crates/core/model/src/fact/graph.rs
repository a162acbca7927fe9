//! The place of an event in the graph of a room that several servers share. Facts contain the results of state
//! resolution, so other nodes and rebuilds never resolve again.

use serde::{Deserialize, Serialize};

use crate::{OwnedEventId, OwnedServerName, Position, RawJson};

/// A change of one state entry: `(type, state key, event id)`. Without an event id, the entry is removed.
pub type StateChange = (String, String, Option<OwnedEventId>);

/// The state before an event, as the difference to a state that the store knows.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StateBefore {
    /// The changes apply to the state before this event. `None`: to the room's current state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<OwnedEventId>,
    /// The changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<StateChange>,
}

/// What is known of an event that did not simply follow the latest events of this server.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct GraphDetails {
    /// Whether another server distributes the event. This server distributes its own events, and the joins, leaves and
    /// knocks that were made through it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_received: bool,
    /// The state before the event. Without it, that is the current state for events in the timeline and soft-failed
    /// ones, and unknown for others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<StateBefore>,
    /// Forward extremities that the event replaces through soft-failed or rejected events.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub superseded: Vec<OwnedEventId>,
    /// For a redaction: whether its sender may redact the events of other servers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub can_redact: bool,
    /// For a held event: the server that sent it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<OwnedServerName>,
    /// For a backfilled event: the hole that it belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hole: Option<Position>,
    /// For a backfilled event: whether it only restores the content that a purge of history has removed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_restored: bool,
    /// For an invite or knock in a room that this server is not in: the state that describes the room.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stripped_state: Vec<RawJson>,
}
