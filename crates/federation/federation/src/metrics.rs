//! Metrics of federation. Only sites have labels, because anybody can invent server names.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

use crate::Statistics;

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, statistics: &Statistics) {
    for (name, help, count) in [
        ("sent", "Requests to other servers that got a response", statistics.requests_sent),
        ("failed", "Requests to other servers that got no response", statistics.requests_failed),
        ("accepted", "Requests of other servers that were authenticated", statistics.requests_accepted),
        ("refused", "Requests of other servers that were not authenticated", statistics.requests_refused),
    ] {
        registry.register(format!("alphorn_federation_requests_{name}"), help, ConstCounter::new(count));
    }
    let up = Family::<Vec<(&str, String)>, Gauge>::default();
    let skew = Family::<Vec<(&str, String)>, Gauge<f64, AtomicU64>>::default();
    for (site, is_up, skew_ms) in &statistics.sites {
        let labels = vec![("site", site.to_string())];
        up.get_or_create(&labels).set(i64::from(*is_up));
        skew.get_or_create(&labels).set(*skew_ms as f64 / 1_000.0);
    }
    registry.register(
        "alphorn_federation_site_up",
        "Whether a site responds, and both sides trust each other",
        up,
    );
    registry.register("alphorn_federation_clock_skew_seconds", "How far the clock of a site is ahead", skew);
}

/// Registers the current values of the sender.
pub(super) fn register_sender(registry: &mut Registry, statistics: &crate::sender::Statistics) {
    for (name, help, count) in [
        ("transactions_sent", "Transactions that other servers accepted", &statistics.transactions),
        ("transactions_failed", "Transactions that failed", &statistics.failures),
        ("pdus_sent", "Events that other servers received", &statistics.pdus),
        ("edus_sent", "EDUs that other servers received", &statistics.edus),
        ("set_aside", "Events and EDUs that their destination refuses", &statistics.set_aside),
    ] {
        registry.register(format!("alphorn_federation_{name}"), help, ConstCounter::new(count.load(Relaxed)));
    }
    let waiting = ConstGauge::new(i64::try_from(statistics.destinations.load(Relaxed)).unwrap_or(i64::MAX));
    registry.register(
        "alphorn_federation_destinations_waiting",
        "Servers for which something waits",
        waiting,
    );
}
