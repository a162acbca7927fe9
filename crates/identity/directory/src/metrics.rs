//! Metrics of LDAP and SCIM.

use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::Health;

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, health: &Health) {
    for (name, help, value) in [
        ("alphorn_directory_failing", "1 if the last run of LDAP failed", health.is_failing()),
        ("alphorn_directory_stopped", "1 if locks or removals wait for a confirmation", health.is_stopped()),
    ] {
        registry.register(name, help, ConstGauge::new(i64::from(value)));
    }
}
