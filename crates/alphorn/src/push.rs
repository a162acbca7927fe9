//! Starts the push server, and connects it with the alert service and the other nodes.

use std::sync::Arc;
use std::time::Duration;

use alphorn_alerts::Alerts;
use alphorn_cluster::Members;
use alphorn_engine::{ReadError, budget::Rate};
use alphorn_http::App;
use alphorn_log::jetstream::{ClusterHandle, Incoming, State};
use alphorn_model::{
    Refusal,
    alert::{Channel, Language},
    reach::Obstacle,
};
use alphorn_push_server::{AlertService, PeerMessage, PushServer, Settings};
use alphorn_store::Reader;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, StreamExt as _};

use crate::config::Config;
use crate::metrics::Metrics;

/// The rate limits of the push server.
pub(crate) const RATES: [(&str, Rate); 7] = [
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

struct AlertAdapter(Alerts);

impl AlertService for AlertAdapter {
    fn send_test<'a>(&'a self, user: &'a str, language: Language) -> BoxFuture<'a, Result<(), Refusal>> {
        self.0.send_ring_test(user, language).boxed()
    }

    fn obstacles(
        &self,
        reader: &Reader<'_>,
        users: &[&str],
    ) -> Result<(Vec<Channel>, Vec<Vec<Obstacle>>), ReadError> {
        let reach = self.0.reach(reader)?;
        let channels = reach.channels();
        let obstacles =
            users.iter().map(|user| reach.obstacles(reader, user, &channels)).collect::<Result<_, _>>()?;
        Ok((channels, obstacles))
    }

    fn answer<'a>(&'a self, alert: &'a str, user: &'a str, choice: u8) -> BoxFuture<'a, Result<(), Refusal>> {
        self.0.answer_from_notification(alert, user, choice).boxed()
    }

    fn confirm_receipt<'a>(&'a self, alert: &'a str, user: &'a str) -> BoxFuture<'a, Result<(), Refusal>> {
        self.0.confirm_from_notification(alert, user).boxed()
    }
}

/// Returns the settings of the follower that notifies gateways.
pub(crate) fn follower_settings(config: &Config, metrics: &Metrics) -> alphorn_push::Settings {
    alphorn_push::Settings {
        queue_bytes_max: config.limits.max_waiting_push_bytes,
        statistics: Arc::clone(&metrics.channels.push),
        web_push_services: config.push.services.as_slice().into(),
    }
}

/// Starts the push server. Its tasks end with the runtime.
pub(crate) fn start(config: &Config, app: &App, alerts: Alerts, members: Option<&Members>) -> PushServer {
    let settings = Settings {
        other_apps: config.push.other_apps,
        connections_max: config.push.max_connections.into(),
        keepalive: Duration::from_secs(config.push.keepalive_seconds.into()),
    };
    let server = PushServer::new(app.clone(), settings, Box::new(AlertAdapter(alerts)));
    let run = alphorn_push_server::run(server.clone());
    tokio::spawn(alphorn_egress::wait_until_unmuted().then(|()| run));
    if let Some(members) = members {
        tokio::spawn(connect_nodes(server.clone(), members.cluster()));
        tokio::spawn(disconnect_when_cut_off(server.clone(), members.cluster()));
    }
    server
}

async fn connect_nodes(server: PushServer, cluster: ClusterHandle) {
    let channel = cluster.channel(cluster.names().subject("push"));
    let Ok(mut messages) = cluster.client().subscribe(channel.subject()).await else { return };
    let mut own_messages = server.connect_peers();
    loop {
        tokio::select! {
            Some(message) = own_messages.recv() => {
                if let Some(bytes) = channel.encode(&(cluster.node(), message))
                    && let Err(error) = cluster.client().publish(channel.subject(), bytes.into()).await
                {
                    tracing::debug!(%error, "could not send to the push servers of other nodes");
                }
            }
            message = messages.next() => {
                let Some(message) = message else { return };
                let Incoming::Message(body) = channel.decode(&message.payload) else { continue };
                if let Ok((node, message)) = serde_json::from_str::<(u32, PeerMessage)>(body.get())
                    && node != cluster.node()
                {
                    server.receive(message);
                }
            }
        }
    }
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
