//! Metrics of the journal of archived rooms. All nodes report the same values, which are 0 without a plan.

use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::{Alarm, Status};

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, status: &Status) {
    let number = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
    let is_raised = |alarm| i64::from(status.alarms.contains(&alarm));
    for (name, help, value) in [
        ("enabled", "1 if there is a journal of archived rooms", status.plan.is_some().into()),
        ("entries", "Entries that were ever written to the journal", number(status.entries)),
        (
            "complete_timestamp_seconds",
            "The journal has all events from before this time",
            number(status.complete_until_ms.unwrap_or(0) / 1_000),
        ),
        (
            "unstamped_heads",
            "Heads without a timestamp, counted up to 10,000",
            number(status.without_timestamp),
        ),
        ("stalled", "1 if the journal has stalled", is_raised(Alarm::Stalled)),
        ("lock_broken", "1 if a locked object could be deleted", is_raised(Alarm::LockBroken)),
    ] {
        registry.register(format!("alphorn_room_journal_{name}"), help, ConstGauge::new(value));
    }
}
