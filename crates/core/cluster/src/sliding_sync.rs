//! Replicates the state of sliding sync connections, so that clients can continue on another node.

use std::time::Duration;

use alphorn_log::jetstream::{ClusterHandle, Incoming};
use alphorn_model::RawJson;
use futures_util::StreamExt as _;
use tokio::time::{Instant, MissedTickBehavior};

/// How often changes are sent.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum number of connections in one interval.
const UPDATES_MAX: usize = 200;
/// How long after its start a node asks the others for their connections.
const STARTUP_PERIOD: Duration = Duration::from_secs(30);

/// The connections of this node's clients, and what other nodes have sent about theirs.
pub trait ReplicatedConnections: Send + Sync + 'static {
    /// The changes since the last call, in JSON, for at most `limit` connections.
    fn next_updates(&self, limit: usize) -> Vec<Vec<u8>>;
    /// Sends all connections again, because a node has started and has none.
    fn resend_all(&self);
    /// Stores an update from another node.
    fn receive(&self, update: &[u8]);
}

/// Sends this node's changes to the other nodes and receives theirs, until the server stops. A message is the state of one
/// connection, or `null` to ask for all of them.
pub async fn replicate_connections(cluster: ClusterHandle, connections: impl ReplicatedConnections) {
    let channel = cluster.channel(cluster.names().subject("connections"));
    let Ok(mut messages) = cluster.client().subscribe(channel.subject()).await else { return };
    let send = async |message: Option<Vec<u8>>| {
        let Some(message) = message else { return };
        if let Err(error) = cluster.client().publish(channel.subject(), message.into()).await {
            tracing::debug!(%error, "could not send a sliding sync connection to other nodes");
        }
    };
    let (start, mut new_peers) = (Instant::now(), channel.new_peers());
    let mut tick = tokio::time::interval(UPDATE_INTERVAL);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = tick.tick() => {
                for update in connections.next_updates(UPDATES_MAX) {
                    let update: Option<RawJson> = serde_json::from_slice(&update).ok();
                    send(update.and_then(|update| channel.encode(&update))).await;
                }
            }
            Ok(()) = new_peers.changed() => {
                if start.elapsed() < STARTUP_PERIOD {
                    send(channel.encode(&())).await;
                }
            }
            message = messages.next() => {
                let Some(message) = message else { return };
                match channel.decode(&message.payload) {
                    Incoming::Message(body) if body.get() == "null" => connections.resend_all(),
                    Incoming::Message(body) => connections.receive(body.get().as_bytes()),
                    Incoming::NewPeer | Incoming::Ignored => {}
                }
            }
        }
    }
}
