//! Prometheus metrics. No label has values that clients choose, except for a limited number of push gateways.

mod aliases;
mod appservices;
mod archive;
mod backup;
mod calls;
mod channels;
mod cluster;
mod directory;
mod federation;
mod http;
mod log;
mod node;
mod objectives;
mod process;
mod room_journal;
mod upgrade;

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock, Weak};

use alphorn_client_calls::Calls;
use alphorn_cluster::NodeStatus;
use alphorn_engine::{Faults, Journal};
use alphorn_push_server::StatisticsSource;
use prometheus_client::encoding::prometheus_text;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

pub(crate) use archive::observe_archive;
pub(crate) use channels::observe_channels;
pub(crate) use http::{observe_request, with_metrics};
pub(crate) use log::TimedLog;
pub(crate) use node::{ClusterState, NodeState, StorageSpace};
pub(crate) use prometheus_text::CONTENT_TYPE;

/// Upper bounds of histogram buckets, in seconds.
const BUCKETS_SECONDS: [f64; 11] = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 30.0];

/// A gauge for numbers that are never negative.
type UnsignedGauge = Gauge<u64, AtomicU64>;

/// The metrics of this process.
pub(crate) struct Metrics {
    registry: Registry,
    requests: http::RequestMetrics,
    objectives: objectives::Objectives,
    node_state: parking_lot::Mutex<Option<NodeState>>,
    connections: Gauge,
    connections_total: Counter,
    archive: parking_lot::Mutex<alphorn_archive::Figures>,
    /// The last known status of backups.
    pub(crate) backup: parking_lot::Mutex<alphorn_backup::Status>,
    /// The last known status of the journal of archived rooms.
    pub(crate) room_journal: parking_lot::Mutex<alphorn_room_journal::Status>,
    /// The channels of alerts, and push gateways.
    pub(crate) channels: channels::ChannelMetrics,
    /// The state of LDAP and SCIM.
    pub(crate) directory: Arc<alphorn_directory::Health>,
    /// The state of an upgrade, as it was last read.
    pub(crate) upgrade: parking_lot::Mutex<alphorn_admin::UpgradeStatus>,
    /// How long ago the oldest record on the log servers should have been deleted.
    pub(crate) trim_overdue_seconds: Arc<AtomicU64>,
    log: log::LogMetrics,
    /// The media server for calls, if it runs.
    calls: OnceLock<Calls>,
    appservices: OnceLock<Weak<alphorn_appservices::Registry>>,
    federation: OnceLock<Weak<alphorn_federation::Transport>>,
    federation_sender: OnceLock<Arc<alphorn_federation_sender::Statistics>>,
    journal: OnceLock<Arc<Journal>>,
    push_server: OnceLock<StatisticsSource>,
}

/// Decrements a gauge when it is dropped.
pub(crate) struct InFlightGuard(Gauge);

impl InFlightGuard {
    fn new(gauge: Gauge) -> Self {
        gauge.inc();
        Self(gauge)
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.dec();
    }
}

impl Metrics {
    pub(crate) fn new() -> Self {
        let mut registry = Registry::default();
        let (connections, connections_total) = (Gauge::default(), Counter::default());
        registry.register("alphorn_http_connections", "Open HTTP connections", connections.clone());
        registry.register(
            "alphorn_http_connections",
            "HTTP connections accepted since the server started",
            connections_total.clone(),
        );
        Self {
            requests: http::RequestMetrics::register(&mut registry),
            objectives: objectives::Objectives::register(&mut registry),
            node_state: parking_lot::Mutex::default(),
            log: log::LogMetrics::register(&mut registry),
            registry,
            connections,
            connections_total,
            archive: parking_lot::Mutex::default(),
            backup: parking_lot::Mutex::default(),
            room_journal: parking_lot::Mutex::default(),
            channels: channels::ChannelMetrics::default(),
            directory: Arc::default(),
            upgrade: parking_lot::Mutex::default(),
            trim_overdue_seconds: Arc::default(),
            calls: OnceLock::new(),
            appservices: OnceLock::new(),
            federation: OnceLock::new(),
            federation_sender: OnceLock::new(),
            journal: OnceLock::new(),
            push_server: OnceLock::new(),
        }
    }

    /// Counts a connection until the guard is dropped.
    pub(crate) fn track_connection(&self) -> InFlightGuard {
        self.connections_total.inc();
        InFlightGuard::new(self.connections.clone())
    }

    /// Counts from now on whether records are delivered in time.
    pub(crate) fn observe_deliveries(&self, notifier: &alphorn_engine::Notifier) {
        self.objectives.observe(notifier);
    }

    /// Stores the last measurement of this node.
    pub(crate) fn set_node_state(&self, state: NodeState) {
        *self.node_state.lock() = Some(state);
    }

    /// Adds the metrics of a media server for calls.
    pub(crate) fn set_calls(&self, calls: Option<Calls>) {
        if let Some(calls) = calls {
            self.calls.get_or_init(|| calls);
        }
    }

    /// Adds the metrics of application services. The log owns the metrics, so they must not keep the engine open.
    pub(crate) fn set_appservices(&self, registry: &Arc<alphorn_appservices::Registry>) {
        self.appservices.get_or_init(|| Arc::downgrade(registry));
    }

    /// Adds the metrics of transactions to other servers.
    pub(crate) fn set_federation_sender(&self, statistics: Arc<alphorn_federation_sender::Statistics>) {
        self.federation_sender.get_or_init(|| statistics);
    }

    /// Adds the metrics of federation.
    pub(crate) fn set_federation(&self, transport: &Arc<alphorn_federation::Transport>) {
        self.federation.get_or_init(|| Arc::downgrade(transport));
    }

    /// Adds the metric of the emergency journal.
    pub(crate) fn set_journal(&self, journal: Arc<Journal>) {
        self.journal.get_or_init(|| journal);
    }

    /// Adds the metrics of the push server.
    pub(crate) fn set_push_server(&self, statistics: StatisticsSource) {
        self.push_server.get_or_init(|| statistics);
    }

    /// Returns all metrics in the text format of Prometheus. `nodes` are those of the cluster.
    pub(crate) fn render(&self, nodes: &[NodeStatus]) -> String {
        // These values are not counted here, but read when somebody asks for them.
        let mut current = Registry::default();
        register_faults(&mut current);
        process::register(&mut current);
        if let Some(state) = &*self.node_state.lock() {
            node::register(&mut current, state);
        }
        archive::register(&mut current, &self.archive.lock());
        backup::register(&mut current, &self.backup.lock());
        room_journal::register(&mut current, &self.room_journal.lock());
        self.channels.register(&mut current);
        directory::register(&mut current, &self.directory);
        cluster::register(&mut current, nodes, self.trim_overdue_seconds.load(Relaxed));
        upgrade::register(&mut current, &self.upgrade.lock());
        if let Some(calls) = self.calls.get() {
            calls::register(&mut current, &calls.statistics());
        }
        if let Some(registry) = self.appservices.get().and_then(Weak::upgrade) {
            appservices::register(&mut current, registry.statistics());
        }
        if let Some(transport) = self.federation.get().and_then(Weak::upgrade) {
            federation::register(&mut current, &transport.statistics());
        }
        if let Some(statistics) = self.federation_sender.get() {
            federation::register_sender(&mut current, statistics);
        }
        if let Some(push) = self.push_server.get().and_then(|statistics| statistics()) {
            let connections = ConstGauge::new(i64::try_from(push.connections).unwrap_or(i64::MAX));
            current.register(
                "alphorn_push_connections",
                "Phones and browsers that wait for notifications",
                connections,
            );
            current.register(
                "alphorn_push_messages",
                "Notifications that were sent to them",
                ConstCounter::new(push.messages),
            );
        }
        if let Some(journal) = self.journal.get() {
            let entries = ConstGauge::new(i64::try_from(journal.len()).unwrap_or(i64::MAX));
            current.register(
                "alphorn_alert_journal_entries",
                "Records about alerts that are not on the log yet",
                entries,
            );
        }
        let mut page = String::with_capacity(16 * 1024);
        for registry in [&self.registry, &current] {
            if let Err(error) = prometheus_text::encode(&mut page, registry) {
                tracing::error!(%error, "could not encode the metrics");
            }
        }
        aliases::append(&mut page);
        page
    }
}

fn register_faults(registry: &mut Registry) {
    let faults = Faults::now();
    for (name, help, count) in [
        ("alphorn_panics", "Panics that were caught", faults.panics),
        (
            "alphorn_read_timeouts",
            "Reads that were cancelled because they took too long",
            faults.read_timeouts,
        ),
        (
            "alphorn_skipped_records",
            "Records that a background consumer of the log could not process",
            faults.skipped_records,
        ),
    ] {
        registry.register(name, help, ConstCounter::new(count));
    }
}

#[cfg(test)]
mod tests;
