//! Finds out the state of this node, its machine and its cluster.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alphorn_cluster::{Members, NodeStatus, count_replicas};
use alphorn_config::Config;
use alphorn_host::data_dir::{LAST_BACKUP, read_text};
use alphorn_host::os;
use alphorn_listener::certificates::Certificates;
use alphorn_listener::reach;
use alphorn_log::jetstream::State;
use alphorn_log_server::files::LocalCluster;
use alphorn_model::{Clock as _, SystemClock};
use serde_json::Value;

use crate::Storage;
use crate::health::HealthState;
use crate::health::self_check::Condition;
use crate::metrics::{ClusterState, NodeState, StorageSpace};

/// The monitoring of this machine's log server.
const LOG_SERVER: &str = "http://127.0.0.1:8222";
/// A node at a standby site is never ready. It is up if it was heard within this time.
const STANDBY_SILENT_MS: u64 = 10_000;

pub(super) struct Probe {
    data_dir: PathBuf,
    reserve_bytes: u64,
    connections_max: u64,
    started_s: u64,
    health: HealthState,
    /// `None` if no listener uses TLS.
    certificates: Option<Arc<Certificates>>,
}

/// What is read from files.
#[derive(Default)]
struct MachineState {
    /// The free space and the size.
    disk: Option<(u64, u64)>,
    last_backup_s: u64,
    /// The numbers of the machines, if Alphorn manages the log servers.
    machines: Option<Vec<u32>>,
    processors: u64,
    memory_bytes: u64,
}

impl Probe {
    pub(super) fn new(config: &Config, health: HealthState, certificates: Arc<Certificates>) -> Self {
        Self {
            data_dir: config.data_dir.clone(),
            reserve_bytes: config.limits.disk_reserve_bytes,
            connections_max: config.limits.max_connections.into(),
            started_s: SystemClock.now_ms() / 1000,
            health,
            certificates: config.listeners.iter().any(|listener| listener.tls).then_some(certificates),
        }
    }

    pub(super) async fn measure(&self) -> NodeState {
        let data_dir = self.data_dir.clone();
        let machine = tokio::task::spawn_blocking(move || read_machine(&data_dir)).await.unwrap_or_default();
        let machines = machine.machines.as_deref();
        let cluster = async { Some(cluster_state(self.health.members.as_ref()?, machines).await) };
        let log_space = async { if machines.is_some() { log_space().await } else { None } };
        let (condition, cluster, log_space) = tokio::join!(self.health.check.condition(), cluster, log_space);
        let state = self.health.cluster.as_ref().map(|state| state.borrow().clone());
        let is_refusing = self.health.metrics.writes_refused(SystemClock.now_ms());
        let disk = machine.disk.map(|(free, size)| StorageSpace {
            storage: Storage::Data,
            free,
            size,
            reserve: self.reserve_bytes.min(size / 10),
        });
        NodeState {
            started_s: self.started_s,
            is_readable: condition != Condition::Stuck
                && matches!(state, None | Some(State::Live | State::ReadOnly(_))),
            is_writable: condition == Condition::Healthy
                && !is_refusing
                && matches!(state, None | Some(State::Live)),
            cluster,
            storages: disk.into_iter().chain(log_space).collect(),
            processors: machine.processors,
            memory_bytes: machine.memory_bytes,
            connections_max: self.connections_max,
            last_backup_s: machine.last_backup_s,
            certificate_s: self.certificates.as_ref().and_then(|certificates| certificates.validity_s()),
        }
    }
}

fn read_machine(data_dir: &Path) -> MachineState {
    let number =
        |path: &Path| read_text(path).ok().flatten().and_then(|text| text.trim().parse::<u64>().ok());
    let cluster = LocalCluster::read(data_dir).ok().flatten();
    let system = rustix::system::sysinfo();
    let group = std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    let group = group.lines().find_map(|line| line.strip_prefix("0::/")).unwrap_or_default();
    let limit = number(&Path::new("/sys/fs/cgroup").join(group).join("memory.max"));
    MachineState {
        disk: os::disk_space(data_dir),
        last_backup_s: number(&data_dir.join(LAST_BACKUP)).unwrap_or(0) / 1000,
        machines: cluster.map(|cluster| cluster.machines.list.iter().map(|machine| machine.node).collect()),
        processors: std::thread::available_parallelism().map_or(1, |count| count.get() as u64),
        memory_bytes: system.totalram.saturating_mul(system.mem_unit.into()).min(limit.unwrap_or(u64::MAX)),
    }
}

/// Without a list of machines, all nodes count that this one has heard of within a day.
async fn cluster_state(members: &Members, machines: Option<&[u32]>) -> ClusterState {
    let cluster = members.cluster();
    let replicas = count_replicas(&cluster).await;
    let mut nodes = members.nodes();
    nodes.retain(|node| machines.is_none_or(|machines| machines.contains(&node.node)));
    let is_up =
        |node: &&NodeStatus| node.ready || (node.standby.is_some() && node.heard_ms_ago < STANDBY_SILENT_MS);
    let is_fenced = matches!(*members.state().borrow(), State::Fenced(_));
    ClusterState {
        is_fenced,
        is_standby: cluster.standby().is_some(),
        nodes: machines.map_or(nodes.len(), <[u32]>::len),
        nodes_up: nodes.iter().filter(is_up).count(),
        replicas,
    }
}

/// The log server may use only a part of the disk, so it is usually full first.
async fn log_space() -> Option<StorageSpace> {
    let response = Box::pin(reach::get(LOG_SERVER, "/jsz")).await.ok()?;
    let state: Value = serde_json::from_slice(&response.body).ok()?;
    let (used, size) = (state.get("storage")?.as_u64()?, state.pointer("/config/max_storage")?.as_u64()?);
    Some(StorageSpace { storage: Storage::Log, free: size.saturating_sub(used), size, reserve: 0 })
}
