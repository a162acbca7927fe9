//! Metrics of the media server for calls.

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::CallStatistics;

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, statistics: &CallStatistics) {
    let CallStatistics { sfu: statistics, port } = statistics;
    for (name, help, value) in [
        ("alphorn_calls", "Calls in progress", statistics.calls),
        ("alphorn_call_participants", "Participants of calls", statistics.participants),
        ("alphorn_call_tracks", "Audio and video tracks of calls", statistics.tracks),
        ("alphorn_call_nodes", "Other nodes to which calls are connected", statistics.nodes),
        ("alphorn_call_streams", "TCP and TLS connections of calls", port.streams),
        ("alphorn_call_turn_allocations", "Allocations of the TURN server", port.allocations),
    ] {
        registry.register(name, help, ConstGauge::new(value));
    }
    for (name, help, value) in [
        ("alphorn_call_packets_received", "Media packets received", statistics.packets_received),
        ("alphorn_call_packets_sent", "Media packets sent", statistics.packets_sent),
        (
            "alphorn_call_packets_unsent",
            "Packets dropped because a connection was too slow",
            port.packets_unsent,
        ),
        (
            "alphorn_call_turn_packets_dropped",
            "STUN and TURN packets that were invalid, forbidden or above a limit",
            port.turn_packets_dropped,
        ),
        (
            "alphorn_call_node_packets_received",
            "Media packets received from other nodes",
            statistics.packets_received_from_nodes,
        ),
        (
            "alphorn_call_node_packets_sent",
            "Media packets sent to other nodes",
            statistics.packets_sent_to_nodes,
        ),
        (
            "alphorn_call_datagrams_dropped",
            "UDP datagrams that belong to no participant",
            statistics.datagrams_dropped,
        ),
        (
            "alphorn_call_connections_failed",
            "Media connections that could not be established or were lost",
            statistics.connections_failed,
        ),
    ] {
        registry.register(name, help, ConstCounter::new(value));
    }
}
