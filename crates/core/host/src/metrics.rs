//! Prometheus metrics. No label has values that clients choose, except for a limited number of push gateways.

mod aliases;
mod cluster;
pub mod http;
pub(crate) mod log;
mod objectives;
mod process;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use alphorn_cluster::NodeStatus;
use alphorn_engine::Faults;
use parking_lot::Mutex;
use prometheus_client::encoding::prometheus_text;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// Upper bounds of histogram buckets, in seconds.
const BUCKETS_SECONDS: [f64; 11] = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 30.0];

/// A gauge for numbers that are never negative.
pub type UnsignedGauge = Gauge<u64, AtomicU64>;

/// The metrics of this process.
pub struct Metrics {
    registry: Registry,
    requests: http::RequestMetrics,
    objectives: objectives::Objectives,
    connections: Gauge,
    connections_total: Counter,
    /// How long ago the oldest record on the log servers should have been deleted.
    pub trim_overdue_seconds: Arc<AtomicU64>,
    log: log::LogMetrics,
    collectors: Mutex<Vec<Collector>>,
}

type Collector = Box<dyn Fn(&mut Registry) + Send>;

/// Decrements a gauge when it is dropped.
pub struct InFlightGuard(Gauge);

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
    /// Creates the metrics of requests, connections and the log.
    #[must_use]
    pub fn new() -> Self {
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
            log: log::LogMetrics::register(&mut registry),
            registry,
            connections,
            connections_total,
            trim_overdue_seconds: Arc::default(),
            collectors: Mutex::default(),
        }
    }

    /// Counts a connection until the guard is dropped.
    pub fn track_connection(&self) -> InFlightGuard {
        self.connections_total.inc();
        InFlightGuard::new(self.connections.clone())
    }

    /// Returns the number of open connections.
    #[must_use]
    pub fn connections(&self) -> i64 {
        self.connections.get()
    }

    /// Counts from now on whether records are delivered in time.
    pub fn observe_deliveries(&self, notifier: &alphorn_engine::Notifier) {
        self.objectives.observe(notifier);
    }

    /// Adds metrics that are read when somebody asks for them. The log owns the metrics, so `collector` must not keep the
    /// engine open.
    pub fn collect(&self, collector: impl Fn(&mut Registry) + Send + 'static) {
        self.collectors.lock().push(Box::new(collector));
    }

    /// Adds metrics about a value, which the caller keeps up to date.
    pub fn report<T: Default + Send + 'static>(&self, register: fn(&mut Registry, &T)) -> Arc<Mutex<T>> {
        let value = Arc::<Mutex<T>>::default();
        let reported = Arc::clone(&value);
        self.collect(move |registry| register(registry, &reported.lock()));
        value
    }

    /// Returns all metrics in the text format of Prometheus. `nodes` are those of the cluster.
    pub fn render(&self, nodes: &[NodeStatus]) -> String {
        // These values are not counted here, but read when somebody asks for them.
        let mut current = Registry::default();
        register_faults(&mut current);
        process::register(&mut current);
        cluster::register(&mut current, nodes, self.trim_overdue_seconds.load(Relaxed));
        for collector in self.collectors.lock().iter() {
            collector(&mut current);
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

impl Default for Metrics {
    fn default() -> Self {
        Self::new()
    }
}

/// Makes a text fit for the value of a label.
#[must_use]
pub fn label(text: &str) -> String {
    text.replace(['"', '\\', '\n'], "_")
}
