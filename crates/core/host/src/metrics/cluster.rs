//! Metrics of a cluster's nodes, as this node knows them.

use alphorn_cluster::NodeStatus;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::metrics::UnsignedGauge;

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct NodeLabels {
    node: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StandbyLabels {
    node: u32,
    site: String,
}

/// Registers the current values. A single server has none.
pub(super) fn register(registry: &mut Registry, nodes: &[NodeStatus], trim_overdue_seconds: u64) {
    if nodes.is_empty() {
        return;
    }
    registry.register(
        "alphorn_cluster_trim_overdue_seconds",
        "How long ago the oldest record on the log servers should have been deleted",
        ConstGauge::new(trim_overdue_seconds),
    );
    let ready = Family::<NodeLabels, UnsignedGauge>::default();
    let last_sequence = Family::<NodeLabels, UnsignedGauge>::default();
    let lag = Family::<StandbyLabels, UnsignedGauge>::default();
    for node in nodes {
        let labels = NodeLabels { node: node.node };
        ready.get_or_create(&labels).set(u64::from(node.ready));
        last_sequence.get_or_create(&labels).set(node.applied);
        if let Some(standby) = &node.standby {
            let labels = StandbyLabels { node: node.node, site: node.site.clone() };
            lag.get_or_create(&labels).set(standby.lag);
        }
    }
    registry.register("alphorn_cluster_node_ready", "1 if the node serves clients and can write", ready);
    registry.register(
        "alphorn_cluster_node_last_sequence",
        "Sequence number of the last record that the node has applied",
        last_sequence,
    );
    registry.register(
        "alphorn_cluster_site_lag_records",
        "Records that the node's standby site has not received yet",
        lag,
    );
}

#[cfg(test)]
mod tests {
    use alphorn_cluster::StandbyStatus;

    use crate::metrics::Metrics;

    use super::*;

    #[test]
    fn nodes_have_their_own_series() {
        let node = NodeStatus {
            site_addresses: Vec::new(),
            node: 2,
            url: None,
            ready: false,
            here: true,
            applied: 41,
            version: String::new(),
            heard_ms_ago: 0,
            site: "seeburg".to_owned(),
            epoch: 1,
            standby: Some(StandbyStatus { lag: 3, heard_s_ago: None }),
        };
        let page = Metrics::new().render(&[node]);
        for line in [
            "alphorn_cluster_node_ready{node=\"2\"} 0",
            "alphorn_cluster_node_last_sequence{node=\"2\"} 41",
            "alphorn_cluster_site_lag_records{node=\"2\",site=\"seeburg\"} 3",
            "alphorn_cluster_node_applied{node=\"2\"} 41",
            "alphorn_cluster_site_lag{node=\"2\",site=\"seeburg\"} 3",
        ] {
            assert!(page.lines().any(|found| found == line), "{line}\nis not in\n{page}");
        }
        assert!(!Metrics::new().render(&[]).contains("alphorn_cluster"));
    }
}
