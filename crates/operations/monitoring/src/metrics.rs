//! Metrics of the state of this node and its machine. They are measured regularly, so that a request for metrics never
//! waits for a disk or a log server that hangs.

use alphorn_cluster::ReplicaCount;
use alphorn_host::metrics::UnsignedGauge;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::Storage;

/// The space of a storage, in bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct StorageSpace {
    pub(crate) storage: Storage,
    pub(crate) free: u64,
    pub(crate) size: u64,
    pub(crate) reserve: u64,
}

/// The state of a cluster, as this node sees it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClusterState {
    pub(crate) is_fenced: bool,
    pub(crate) is_standby: bool,
    pub(crate) nodes: usize,
    pub(crate) nodes_up: usize,
    pub(crate) replicas: Option<ReplicaCount>,
}

/// The last measurement. Times are in seconds since 1970.
#[derive(Debug, Clone)]
pub(crate) struct NodeState {
    pub(crate) started_s: u64,
    pub(crate) is_readable: bool,
    pub(crate) is_writable: bool,
    pub(crate) cluster: Option<ClusterState>,
    pub(crate) storages: Vec<StorageSpace>,
    pub(crate) processors: u64,
    pub(crate) memory_bytes: u64,
    pub(crate) connections_max: u64,
    pub(crate) last_backup_s: u64,
    /// The start and the end of the certificate's validity, if a listener uses it.
    pub(crate) certificate_s: Option<(u64, u64)>,
}

pub(super) fn register(registry: &mut Registry, state: &NodeState) {
    let mut gauge =
        |name: &str, help: &str, value: u64| registry.register(name, help, ConstGauge::new(value));
    gauge("alphorn_readable", "1 if this node serves reads", state.is_readable.into());
    gauge("alphorn_writable", "1 if this node accepts writes", state.is_writable.into());
    gauge("process_start_time_seconds", "When the server started", state.started_s);
    gauge("alphorn_machine_processors", "Processors that the server can use", state.processors);
    gauge(
        "alphorn_machine_memory_bytes",
        "Memory of the machine, or the limit of the server",
        state.memory_bytes,
    );
    gauge("alphorn_http_max_connections", "The limit of open HTTP connections", state.connections_max);
    let help = "When `alphorn backup` last copied this node's data directory; 0 if never";
    gauge("alphorn_last_backup_timestamp_seconds", help, state.last_backup_s);
    if let Some((start, expiry)) = state.certificate_s {
        gauge("alphorn_certificate_start_timestamp_seconds", "When the TLS certificate became valid", start);
        gauge("alphorn_certificate_expiry_timestamp_seconds", "When the TLS certificate expires", expiry);
    }
    if let Some(cluster) = state.cluster {
        gauge("alphorn_cluster_fenced", "1 if this node is fenced", cluster.is_fenced.into());
        gauge(
            "alphorn_cluster_standby",
            "1 if this node belongs to a standby site",
            cluster.is_standby.into(),
        );
        gauge("alphorn_cluster_nodes", "Nodes that the cluster should have", cluster.nodes as u64);
        gauge(
            "alphorn_cluster_nodes_up",
            "Nodes that are ready, or run at a standby site",
            cluster.nodes_up as u64,
        );
        if let Some(ReplicaCount { all, current }) = cluster.replicas {
            gauge("alphorn_cluster_replicas", "Replicas that the log should have", all as u64);
            gauge(
                "alphorn_cluster_replicas_current",
                "Replicas that follow the leader, with it",
                current as u64,
            );
        }
    }
    let mut storages = |name: &str, help: &str, value: fn(&StorageSpace) -> u64| {
        let family = Family::<[(&str, &str); 1], UnsignedGauge>::default();
        for space in &state.storages {
            family.get_or_create(&[("storage", space.storage.name())]).set(value(space));
        }
        registry.register(name, help, family);
    };
    let help = "Size of the disk with the data directory, and of the space of the log server";
    storages("alphorn_storage_size_bytes", help, |space| space.size);
    storages("alphorn_storage_free_bytes", "Free space, including the reserve", |space| space.free);
    storages("alphorn_storage_reserve_bytes", "Space that only messages can use", |space| space.reserve);
}
