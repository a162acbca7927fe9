//! Metrics of upgrades.

use alphorn_admin::UpgradeStatus;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

/// Registers the current values, once they are known.
pub fn register(registry: &mut Registry, status: &UpgradeStatus) {
    let Some(own) = status.nodes.iter().find(|node| node.here) else { return };
    let is_overdue = own.restart.as_ref().is_some_and(|restart| restart.is_overdue);
    for (name, help, value) in [
        ("alphorn_feature_level", "Feature level of the log", status.feature_level),
        ("alphorn_feature_level_highest", "Highest feature level of this program", status.highest_level),
        (
            "alphorn_upgrade_restart_overdue",
            "1 if another version is installed, but this node was not restarted",
            u32::from(is_overdue),
        ),
        (
            "alphorn_maintenance_turn",
            "1 if this node has the turn to restart",
            u32::from(status.turn == Some(own.node)),
        ),
    ] {
        registry.register(name, help, ConstGauge::new(i64::from(value)));
    }
}
