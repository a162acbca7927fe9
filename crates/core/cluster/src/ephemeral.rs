//! Replicates typing and presence between nodes. Best effort: a lost message does no harm.

use alphorn_engine::{Engine, EphemeralUpdate};
use alphorn_log::jetstream::{ClusterHandle, Incoming};
use futures_util::StreamExt as _;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

/// Maximum number of updates that wait to be sent.
const QUEUE_MAX: usize = 4_096;

#[derive(Serialize, Deserialize)]
struct EphemeralMessage {
    node: u32,
    #[serde(flatten)]
    update: EphemeralUpdate,
}

/// Sends this node's updates to the other nodes and receives theirs, until the server stops.
pub async fn replicate_ephemeral(cluster: ClusterHandle, engine: Engine) {
    let channel = cluster.channel(cluster.names().subject("moments"));
    let Ok(mut messages) = cluster.client().subscribe(channel.subject()).await else { return };
    let (sender, mut own_updates) = mpsc::channel(QUEUE_MAX);
    engine.ephemeral().connect_replication(sender);
    loop {
        tokio::select! {
            update = own_updates.recv() => {
                let Some(update) = update else { return };
                if let Some(bytes) = channel.encode(&EphemeralMessage { node: cluster.node(), update })
                    && let Err(error) = cluster.client().publish(channel.subject(), bytes.into()).await
                {
                    tracing::debug!(%error, "could not send typing or presence to other nodes");
                }
            }
            message = messages.next() => {
                let Some(message) = message else { return };
                let Incoming::Message(body) = channel.decode(&message.payload) else { continue };
                let Ok(message) = serde_json::from_str::<EphemeralMessage>(body.get()) else { continue };
                if message.node != cluster.node()
                    && let Some(user) = engine.ephemeral().receive(message.update, engine.now_ms())
                {
                    engine.notify_rooms_of(user).await;
                }
            }
        }
    }
}
