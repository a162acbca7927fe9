//! What the administration API shows about the program and its machine: the nodes, and the disk of the data directory.

use std::path::PathBuf;
use std::sync::Arc;

use alphorn_admin::{CallNode, Disk, HostInfo, UpgradeStatus};
use alphorn_client_calls::Calls;
use alphorn_cluster::{CallLoad, Members, NodeStatus};
use alphorn_engine::Engine;
use alphorn_host::backend::DATABASE;
use alphorn_host::metrics::Metrics;
use alphorn_host::node::Node;
use alphorn_host::{cluster, os};
use parking_lot::Mutex;

/// The program and its machine.
pub(crate) struct HostStats {
    data_dir: PathBuf,
    node: u32,
    url: Option<String>,
    engine: Engine,
    members: Option<Members>,
    calls: Option<Calls>,
    metrics: Arc<Metrics>,
    upgrade: Arc<Mutex<UpgradeStatus>>,
}

impl HostStats {
    /// Describes the configured data directory, and the nodes in `members`.
    pub(crate) fn new(node: &Node, calls: Option<Calls>, upgrade: Arc<Mutex<UpgradeStatus>>) -> Self {
        Self {
            data_dir: node.config.data_dir.clone(),
            node: cluster::number(&node.config),
            url: node.config.public_base_url.clone(),
            engine: node.engine.clone(),
            members: node.members.clone(),
            metrics: Arc::clone(&node.metrics),
            calls,
            upgrade,
        }
    }
}

impl HostInfo for HostStats {
    fn nodes(&self) -> Vec<alphorn_admin::Node> {
        if let Some(members) = &self.members {
            return members.nodes().into_iter().map(node).collect();
        }
        vec![alphorn_admin::Node {
            node: self.node,
            url: self.url.clone(),
            ready: !self.metrics.writes_refused(self.engine.now_ms()),
            here: true,
            applied: self.engine.notifier().applied(),
            behind: 0,
            version: alphorn_model::release::version().to_owned(),
            heard_ms_ago: 0,
        }]
    }

    fn upgrade(&self) -> UpgradeStatus {
        self.upgrade.lock().clone()
    }

    fn call_nodes(&self) -> Vec<CallNode> {
        let own = self
            .calls
            .iter()
            .map(|own| call_node(self.node, alphorn_client_calls::start::load(own), own.turn_urls()));
        let others = self.members.iter().flat_map(|members| members.other_calls().borrow().clone());
        own.chain(others.map(|(node, contact)| call_node(node, contact.load, contact.turn_urls))).collect()
    }

    fn disk(&self) -> Disk {
        let size = |suffix: &str| {
            let path = self.data_dir.join(format!("{DATABASE}{suffix}"));
            std::fs::metadata(path).map_or(0, |metadata| metadata.len())
        };
        let (free_bytes, total_bytes) = os::disk_space(&self.data_dir).unzip();
        Disk { database_bytes: ["", "-wal", "-shm"].into_iter().map(size).sum(), free_bytes, total_bytes }
    }
}

fn call_node(node: u32, load: CallLoad, turn_urls: Vec<String>) -> CallNode {
    let CallLoad { calls, participants, participants_max, connected_nodes } = load;
    CallNode { node, calls, participants, max_participants: participants_max, connected_nodes, turn_urls }
}

/// The administration API computes `behind` itself.
fn node(status: NodeStatus) -> alphorn_admin::Node {
    alphorn_admin::Node {
        node: status.node,
        url: status.url,
        ready: status.ready,
        here: status.here,
        applied: status.applied,
        behind: 0,
        version: status.version,
        heard_ms_ago: status.heard_ms_ago,
    }
}
