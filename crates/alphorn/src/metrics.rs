//! Prometheus metrics. No label has values that clients choose.

mod calls;
mod cluster;
mod http;
mod log;
mod process;

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use alphorn_client_calls::Calls;
use alphorn_cluster::NodeStatus;
use alphorn_engine::{Faults, Journal};
use prometheus_client::encoding::prometheus_text;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

pub(crate) use http::with_metrics;
pub(crate) use log::TimedLog;
pub(crate) use prometheus_text::CONTENT_TYPE;

/// Upper bounds of histogram buckets, in seconds.
const BUCKETS_SECONDS: [f64; 11] = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 30.0];

/// A gauge for numbers that are never negative.
type UnsignedGauge = Gauge<u64, AtomicU64>;

/// The metrics of this process.
pub(crate) struct Metrics {
    registry: Registry,
    requests: http::RequestMetrics,
    connections: Gauge,
    connections_total: Counter,
    log: log::LogMetrics,
    /// The media server for calls, if it runs.
    calls: OnceLock<Calls>,
    journal: OnceLock<Arc<Journal>>,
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
            log: log::LogMetrics::register(&mut registry),
            registry,
            connections,
            connections_total,
            calls: OnceLock::new(),
            journal: OnceLock::new(),
        }
    }

    /// Counts a connection until the guard is dropped.
    pub(crate) fn track_connection(&self) -> InFlightGuard {
        self.connections_total.inc();
        InFlightGuard::new(self.connections.clone())
    }

    /// Adds the metrics of a media server for calls.
    pub(crate) fn set_calls(&self, calls: Option<Calls>) {
        if let Some(calls) = calls {
            self.calls.get_or_init(|| calls);
        }
    }

    /// Adds the metric of the emergency journal.
    pub(crate) fn set_journal(&self, journal: Arc<Journal>) {
        self.journal.get_or_init(|| journal);
    }

    /// Returns all metrics in the text format of Prometheus. `nodes` are those of the cluster.
    pub(crate) fn render(&self, nodes: &[NodeStatus]) -> String {
        // These values are not counted here, but read when somebody asks for them.
        let mut current = Registry::default();
        register_faults(&mut current);
        process::register(&mut current);
        cluster::register(&mut current, nodes);
        if let Some(calls) = self.calls.get() {
            calls::register(&mut current, &calls.statistics());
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
