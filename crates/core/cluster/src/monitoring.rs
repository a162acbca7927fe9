//! What operators see of the whole cluster on every node: the replicas of the log, and the measurements of the others.

use std::time::Duration;

use alphorn_log::jetstream::{ClusterHandle, Incoming, silence};
use async_nats::jetstream::{self, stream::PeerInfo};
use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// The replicas of the log.
#[derive(Debug, Clone, Copy)]
pub struct ReplicaCount {
    /// How many there should be.
    pub all: usize,
    /// How many follow the leader, including the leader itself.
    pub current: usize,
}

/// Counts the replicas of the log. Returns `None` if it has no leader that responds.
pub async fn count_replicas(cluster: &ClusterHandle) -> Option<ReplicaCount> {
    let context = jetstream::new(cluster.client().clone());
    let request = Box::pin(context.get_stream(cluster.names().stream()));
    let stream = tokio::time::timeout(REQUEST_TIMEOUT, request).await.ok()?.ok()?;
    let info = stream.cached_info();
    let all = info.config.num_replicas;
    let Some(group) = info.cluster.as_ref().filter(|_| all > 1) else {
        return Some(ReplicaCount { all, current: all });
    };
    group.leader.as_ref().filter(|leader| !leader.is_empty())?;
    Some(ReplicaCount { all, current: 1 + group.replicas.iter().filter(|peer| follows(peer)).count() })
}

/// Returns the streams, such as that of the files, of which a replica does not follow. `None` if that is not known.
pub async fn incomplete_streams(cluster: &ClusterHandle) -> Option<Vec<String>> {
    let context = jetstream::new(cluster.client().clone());
    // The second list leaves out streams that do not respond.
    let (mut names, mut streams) =
        (context.stream_names().try_collect::<Vec<_>>().await.ok()?, context.streams());
    while let Some(info) = streams.try_next().await.ok()? {
        let followers =
            info.cluster.iter().flat_map(|group| &group.replicas).filter(|peer| follows(peer)).count();
        names.retain(|name| *name != info.config.name || followers + 1 < info.config.num_replicas);
    }
    Some(names)
}

/// Under load, the slower of two healthy followers is always a few records behind.
fn follows(peer: &PeerInfo) -> bool {
    let is_near =
        peer.lag.is_some_and(|lag| (1..1_000).contains(&lag)) && silence(peer) < Duration::from_secs(5);
    !peer.offline && (peer.current || is_near)
}

/// Sends each new value of `own` to the other nodes of all sites, and passes theirs to `receive`, until the server stops.
pub async fn exchange_measurements<T: Serialize + DeserializeOwned>(
    cluster: ClusterHandle,
    mut own: watch::Receiver<T>,
    receive: impl Fn(T),
) {
    let channel = cluster.channel(cluster.names().shared_subject("measurements"));
    let Ok(mut messages) = cluster.client().subscribe(channel.subject()).await else { return };
    let mut new_peers = channel.new_peers();
    loop {
        tokio::select! {
            Ok(()) = own.changed() => {}
            Ok(()) = new_peers.changed() => {}
            message = messages.next() => {
                let Some(message) = message else { return };
                if let Incoming::Message(body) = channel.decode(&message.payload)
                    && let Ok(measurements) = serde_json::from_str(body.get())
                {
                    receive(measurements);
                }
                continue;
            }
        }
        let message = channel.encode(&*own.borrow_and_update());
        if let Some(message) = message
            && let Err(error) = cluster.client().publish(channel.subject(), message.into()).await
        {
            tracing::debug!(%error, "could not send the measurements to other nodes");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_leader_is_no_follower_of_its_successor() {
        let peer = |active| PeerInfo { lag: Some(12), active, ..PeerInfo::default() };
        assert!(follows(&peer(Duration::from_millis(600))));
        assert!(!follows(&peer(Duration::ZERO)));
    }
}
