//! Information that the program provides: the nodes, and the disk of the host.

use schemars::JsonSchema;
use serde::Serialize;

/// Information about the program and its host.
pub trait HostInfo: Send + Sync {
    /// The nodes. A single server is one node.
    fn nodes(&self) -> Vec<Node>;
    /// The state of an upgrade.
    fn upgrade(&self) -> crate::upgrade_status::UpgradeStatus;
    /// The nodes that are up and serve calls.
    fn call_nodes(&self) -> Vec<CallNode>;
    /// The disk with the data directory. May block.
    fn disk(&self) -> Disk;
}

/// A node of the server.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Node {
    /// The number of the node.
    pub node: u32,
    /// The URL at which clients reach the node.
    pub url: Option<String>,
    /// Whether the node serves clients and can write.
    pub ready: bool,
    /// Whether this is the node that responds.
    pub here: bool,
    /// The last record of the log that the node has applied.
    pub applied: u64,
    /// The number of records that the node lacks, compared with the most recent node.
    pub behind: u64,
    /// The version of Alphorn on the node.
    pub version: String,
    /// The time since the node last reported its status, in milliseconds.
    pub heard_ms_ago: u64,
}

/// The calls on one node.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CallNode {
    /// The number of the node.
    pub node: u32,
    /// The number of calls with participants on this node. A call can span several nodes.
    pub calls: usize,
    /// The number of participants who are connected to this node.
    pub participants: usize,
    /// The maximum number of participants in one call.
    pub max_participants: usize,
    /// The number of other nodes with which this one can exchange media.
    pub connected_nodes: usize,
    /// The addresses and protocols by which clients reach the node, as TURN URLs.
    pub turn_urls: Vec<String>,
}

/// The disk with the data directory.
#[derive(Debug, Clone, Default)]
pub struct Disk {
    /// The size of the database, which contains the log and the tables.
    pub database_bytes: u64,
    /// The space available to this program, if known.
    pub free_bytes: Option<u64>,
    /// The size of the disk, if known.
    pub total_bytes: Option<u64>,
}
