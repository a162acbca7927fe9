//! Read barrier: asks the log's leader for the last record, and waits until it is applied on this node. Concurrent
//! callers share one request.

use std::{sync::Arc, time::Duration};

use async_nats::jetstream::{self, stream::ClusterInfo};
use tokio::{
    sync::Mutex,
    time::{Instant, sleep},
};

use super::{SharedState, health::State, silence};
use crate::LogError;

/// Maximum duration of a barrier.
const BARRIER_TIMEOUT: Duration = Duration::from_secs(3);

/// How recently a leader must have heard from a majority. NATS servers elect another one at the earliest 4 s after the
/// last heartbeat, but a leader that is cut off believes for 10 s and more that it still is the leader.
const LEASE: Duration = Duration::from_secs(3);

/// Pause before the log is asked again.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// When the last successful request was sent.
#[derive(Default)]
pub(super) struct Barriers(Mutex<Option<Instant>>);

/// Waits until everything is applied that was on the log when this function was called.
pub(super) async fn barrier(shared: Arc<SharedState>) -> Result<(), LogError> {
    let called_at = Instant::now();
    let mut last_success = shared.barriers.0.lock().await;
    if last_success.is_some_and(|started| started > called_at) {
        return Ok(());
    }
    if *shared.health.state().borrow() != State::Live {
        return Err(LogError::Behind);
    }
    let started = Instant::now();
    tokio::time::timeout(BARRIER_TIMEOUT, wait_until_caught_up(&shared))
        .await
        .map_err(|_| LogError::Behind)??;
    *last_success = Some(started);
    Ok(())
}

async fn wait_until_caught_up(shared: &SharedState) -> Result<(), LogError> {
    let context = jetstream::new(shared.client.clone());
    let last = loop {
        let stream = context.get_stream(shared.names.stream()).await.map_err(|_| LogError::NoQuorum)?;
        let info = stream.cached_info();
        if info.cluster.as_ref().is_none_or(has_majority) {
            break info.state.last_sequence;
        }
        sleep(RETRY_PAUSE).await;
    };
    let mut applied = shared.applied.clone();
    applied.wait_for(|applied| *applied >= last).await.map_err(|_| LogError::Stopping)?;
    Ok(())
}

/// Whether the leader that sent this information was certainly the only one. Otherwise another leader may have accepted
/// records that it does not know.
fn has_majority(cluster: &ClusterInfo) -> bool {
    let others = cluster.replicas.len();
    let heard = cluster.replicas.iter().filter(|replica| silence(replica) < LEASE).count();
    // The leader itself is not among the replicas.
    2 * (heard + 1) > others + 1
}

#[cfg(test)]
mod tests {
    use async_nats::jetstream::stream::PeerInfo;

    use super::*;

    fn leader(heard_ms_ago: &[u64]) -> ClusterInfo {
        let replica = |ms: &u64| PeerInfo {
            name: "nats".to_owned(),
            current: true,
            active: Duration::from_millis(*ms),
            offline: false,
            lag: None,
        };
        let replicas = heard_ms_ago.iter().map(replica).collect();
        ClusterInfo {
            name: None,
            raft_group: None,
            leader: None,
            leader_since: None,
            system_account: false,
            traffic_account: None,
            replicas,
        }
    }

    #[test]
    fn a_replica_that_was_never_heard_does_not_count() {
        let mut cluster = leader(&[0, 9_000]);
        cluster.replicas[0].current = false;
        assert!(!has_majority(&cluster));
    }

    #[test]
    fn a_leader_without_a_majority_is_not_believed() {
        for (heard_ms_ago, expected) in [
            (&[][..], true),
            (&[0, 900], true),
            (&[1_900, 60_000], true),
            (&[3_500, 3_600], false),
            (&[500], true),
            (&[5_000], false),
            (&[100, 200, 9_000, 9_000], true),
            (&[100, 9_000, 9_000, 9_000], false),
        ] {
            assert_eq!(has_majority(&leader(heard_ms_ago)), expected, "{heard_ms_ago:?}");
        }
    }
}
