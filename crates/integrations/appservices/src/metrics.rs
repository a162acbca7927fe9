//! Metrics of application services.

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::registry::Registry;

use crate::Statistics;

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, statistics: Statistics) {
    let help = "Transactions that application services confirmed";
    registry.register(
        "alphorn_appservice_transactions",
        help,
        ConstCounter::new(statistics.transactions_sent),
    );
    let help = "Failed attempts to send a transaction to an application service";
    registry.register("alphorn_appservice_failures", help, ConstCounter::new(statistics.transactions_failed));
}
