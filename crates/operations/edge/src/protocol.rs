//! What the edge and a node say to each other in a tunnel.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The authority of a `CONNECT` for the listener of clients, and for that of sites.
pub(crate) const FOR_CLIENTS: &str = "clients:443";
pub(crate) const FOR_SITES: &str = "sites:443";

/// The header with the client's address and port.
pub(crate) const CLIENT_HEADER: &str = "alphorn-client";

/// The response has the [`NodeState`] in a header, which clients that read slowly cannot hold up.
pub(crate) const STATE_HEADER: &str = "alphorn-state";
pub(crate) const STATE_URL: &str = "https://node/state";

/// A line that is cut closes no connection. Only an unanswered ping shows it.
pub(crate) const PING_INTERVAL: Duration = Duration::from_secs(3);
pub(crate) const PING_TIMEOUT: Duration = Duration::from_secs(10);

/// What one side buffers for a client that reads slowly, and for all of them.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 128 << 10;
pub(crate) const TUNNEL_WINDOW_BYTES: u32 = 64 << 20;

/// Most connections of clients at an edge.
pub(crate) const CONNECTIONS_MAX: u32 = 20_000;

/// The state of a node. The edge prefers the greatest, so the order of the fields matters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct NodeState {
    /// False while it is fenced.
    pub(crate) is_serving: bool,
    pub(crate) epoch: u32,
    /// False at a standby site.
    pub(crate) is_active: bool,
    /// Whether it can write, and is not about to stop.
    pub(crate) is_ready: bool,
}
