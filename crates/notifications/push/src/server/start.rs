//! Starts the push server, and connects it with the alert service and the other nodes.

use std::time::Duration;

use alphorn_engine::budget::Rate;
use alphorn_host::node;
use alphorn_host::node::Node;
use alphorn_http::App;
use alphorn_log::jetstream::{ClusterHandle, State};
use futures_util::FutureExt as _;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;

use crate::server::config::PushConfig;
use crate::server::{AlertService, PeerMessage, PushServer, Settings};

/// The rate limits of the push server.
pub const RATES: [(&str, Rate); 7] = [
    ("unknown push topic", Rate { per_second: 5.0, burst: 500.0 }),
    ("push sender", Rate { per_second: 20.0, burst: 200.0 }),
    ("push topic", Rate { per_second: 1.0, burst: 60.0 }),
    ("push notification", Rate { per_second: 20.0, burst: 200.0 }),
    ("push receipt", Rate { per_second: 20.0, burst: 200.0 }),
    ("push status", Rate { per_second: 2.0, burst: 30.0 }),
    ("push test", Rate { per_second: 1.0 / 30.0, burst: 10.0 }),
];
/// A node that has been cut off from the log for this many seconds closes its connections. A leader election is shorter.
const CUT_OFF_SECONDS_MAX: u32 = 8;
/// A standby site that has heard from the active one within this time still receives its records.
const STANDBY_SILENCE_MAX: Duration = Duration::from_secs(30);

/// Starts the push server. Its tasks end with the runtime.
pub fn start(node: &Node, app: &App, alerts: Box<dyn AlertService>) -> PushServer {
    let (config, members) = (&node.config, node.members.as_ref());
    let settings = Settings {
        other_apps: config.section::<PushConfig>().other_apps,
        connections_max: config.section::<PushConfig>().max_connections.into(),
        keepalive: Duration::from_secs(config.section::<PushConfig>().keepalive_seconds.into()),
    };
    let server = PushServer::new(app.clone(), settings, alerts);
    let statistics = server.statistics();
    node.metrics.collect(move |registry| {
        if let Some(statistics) = statistics() {
            register(registry, &statistics);
        }
    });
    let run = crate::server::run(server.clone());
    tokio::spawn(alphorn_egress::wait_until_unmuted().then(|()| run));
    if let Some(members) = members {
        tokio::spawn(connect_nodes(server.clone(), members.cluster()));
        tokio::spawn(disconnect_when_cut_off(server.clone(), members.cluster()));
    }
    server
}

async fn connect_nodes(server: PushServer, cluster: ClusterHandle) {
    let own = cluster.node();
    let receive = |(node, message): (u32, PeerMessage)| {
        if node != own {
            server.receive(message);
        }
    };
    node::exchange(&cluster, "push", || server.connect_peers(), |message| (own, message), receive).await;
}

fn register(registry: &mut prometheus_client::registry::Registry, statistics: &crate::server::Statistics) {
    let connections = ConstGauge::new(i64::try_from(statistics.connections).unwrap_or(i64::MAX));
    registry.register(
        "alphorn_push_connections",
        "Phones and browsers that wait for notifications",
        connections,
    );
    let messages = ConstCounter::new(statistics.messages);
    registry.register("alphorn_push_messages", "Notifications that were sent to them", messages);
}

/// A node without new records would keep its phones silent. It still accepts them, because the app waits longer after
/// each refusal, and the whole cluster may be affected.
async fn disconnect_when_cut_off(server: PushServer, cluster: ClusterHandle) {
    let (state, mut seconds) = (cluster.state(), 0);
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let is_live = matches!(*state.borrow(), State::Live);
        let silence = cluster.standby().and_then(|standby| standby.last_contact);
        seconds = if is_live || silence.is_some_and(|silence| silence < STANDBY_SILENCE_MAX) {
            0
        } else {
            seconds + 1
        };
        if seconds >= CUT_OFF_SECONDS_MAX {
            server.disconnect_all();
            seconds = 0;
        }
    }
}
