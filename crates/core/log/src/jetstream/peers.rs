//! What the leader of a stream knows about its replicas.

use std::time::Duration;

use async_nats::jetstream::stream::PeerInfo;

/// Returns for how long the leader has not heard from a replica. NATS reports zero for one that this leader has never heard
/// from, such as its failed predecessor.
#[must_use]
pub const fn silence(peer: &PeerInfo) -> Duration {
    if peer.active.is_zero() && !peer.current { Duration::MAX } else { peer.active }
}
