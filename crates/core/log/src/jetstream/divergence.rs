//! Detects divergence: nodes exchange digests of the log. A node that disagrees with two others has read different
//! data, and fences itself.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_model::{Digest, Seq};
use futures_util::StreamExt as _;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, MissedTickBehavior};

use super::{
    SharedState,
    channel::{Channel, Incoming},
};

/// How often a node publishes its digest.
const DIGEST_INTERVAL: Duration = Duration::from_secs(10);

/// How many other nodes must disagree before this one fences itself. If fewer disagree, it only logs an error.
const DISAGREEING_NODES_MIN: usize = 2;

/// Maximum number of nodes that are remembered.
const NODES_MAX: usize = 64;

#[derive(Debug, Clone, Serialize, Deserialize)]
struct DigestMessage {
    node: u32,
    seq: Seq,
    digest: Digest,
}

/// Compares digests until the node stops.
pub(super) async fn run(shared: Arc<SharedState>) {
    let subject = shared.names.subject("digest-of-hashes");
    let channel = Channel::new(subject, shared.settings.keys.clone(), shared.peers.clone());
    let Ok(mut messages) = shared.client.subscribe(channel.subject()).await else { return };
    let mut interval = tokio::time::interval(DIGEST_INTERVAL);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut disagreeing = HashMap::new();
    loop {
        tokio::select! {
            _ = interval.tick() => publish_digest(&shared, &channel).await,
            message = messages.next() => match message {
                Some(message) => {
                    if let Incoming::Message(message) = channel.decode(&message.payload) {
                        compare_digest(&shared, &mut disagreeing, message.get());
                    }
                }
                None => return,
            },
        }
    }
}

async fn publish_digest(shared: &SharedState, channel: &Channel) {
    let Some((seq, digest)) = shared.health.newest_digest() else { return };
    if shared.health.is_fenced() {
        return;
    }
    let message = DigestMessage { node: shared.settings.node, seq, digest };
    if let Some(message) = channel.encode(&message)
        && let Err(error) = shared.client.publish(channel.subject(), message.into()).await
    {
        tracing::debug!(%error, "could not publish the log digest");
    }
}

fn compare_digest(shared: &SharedState, disagreeing: &mut HashMap<u32, Instant>, message: &str) {
    let Ok(message) = serde_json::from_str::<DigestMessage>(message) else { return };
    if message.node == shared.settings.node {
        return;
    }
    // Digests of records that are not applied yet, or were applied long ago, cannot be compared.
    match shared.health.digest_at(message.seq) {
        None => {}
        Some(own) if own == message.digest => {
            disagreeing.remove(&message.node);
        }
        Some(_) => {
            tracing::error!(node = message.node, seq = message.seq, "log digest differs from another node's");
            if disagreeing.len() < NODES_MAX {
                disagreeing.insert(message.node, Instant::now());
            }
        }
    }
    disagreeing.retain(|_, since| since.elapsed() < DIGEST_INTERVAL * 4);
    if disagreeing.len() >= DISAGREEING_NODES_MIN {
        shared.health.quarantine_store(
            "several nodes have a different log digest: the disk of this node, or the NATS server that it reads from, \
             returned wrong data",
        );
    }
}
