//! Trims the log: deletes records from the broker that every node and the last backup have, and that are older than a
//! configured time. The stores of the nodes keep them. A node that lacks them starts from a snapshot of another node.
//! Deletions are not mirrored, so a standby site trims its own log, but never further than the active site.
//!
//! If all records of a subject are deleted, the broker accepts a record that expects to be the first of its aggregate.
//! The stores then void it, and its writer receives a conflict as usual.

use std::time::Duration;

use alphorn_model::{Seq, TimestampMs};
use async_nats::{
    Client,
    jetstream::{
        self,
        stream::{Info, Stream},
    },
};
use futures_util::TryStreamExt as _;

use super::{
    Cluster, ClusterError, ClusterHandle, Names,
    keys::Keys,
    leases::{self, BrokerError, decode_number, encode_number},
    sites::{RemoteStream, has_gap},
};

/// The bucket with the positions of all nodes.
const POSITIONS_BUCKET: &str = "positions";

/// After this time without a message, the position of a node is ignored.
const NODE_EXPIRY: Duration = Duration::from_secs(30 * 24 * 3600);

/// The key for the last record of the newest backup.
const BACKUP_KEY: &str = "backup";

/// The result of trimming the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TrimOutcome {
    /// Records were deleted.
    Trimmed {
        /// The number of deleted records.
        records: u64,
        /// The first remaining record.
        first: Seq,
    },
    /// Nothing was deleted, for this reason.
    Skipped(String),
}

/// The last record that may be deleted, and why no later one may.
type Limit = (Seq, String);

fn position_key(node: u32) -> String {
    format!("node{node}")
}

/// The limit that the slowest node sets.
async fn node_limit(client: &Client, names: &Names, keys: &Keys) -> Result<Limit, BrokerError> {
    let store = leases::bucket(client, names, POSITIONS_BUCKET, NODE_EXPIRY).await?;
    let mut limits = Vec::new();
    let nodes: Vec<String> = store.keys().await?.try_collect().await?;
    for key in nodes {
        if let Some(bytes) = store.get(&key).await? {
            // An invalid position is treated as a node without any records.
            let position = decode_number(keys, &key, &bytes).unwrap_or(0);
            limits.push((
                position,
                format!("node {} lacks the oldest records", key.trim_start_matches("node")),
            ));
        }
    }
    Ok(limits.into_iter().min().unwrap_or_else(|| (0, "no node has reported its position yet".to_owned())))
}

async fn backup_limit(client: &Client, names: &Names, keys: &Keys) -> Result<Limit, BrokerError> {
    let cursors = leases::bucket(client, names, leases::CURSORS_BUCKET, Duration::ZERO).await?;
    Ok(match cursors.get(BACKUP_KEY).await?.and_then(|bytes| decode_number(keys, BACKUP_KEY, &bytes)) {
        Some(position) => (position, "the newest backup lacks the oldest records".to_owned()),
        None => (0, "the cluster has no backup".to_owned()),
    })
}

async fn find_limit(client: &Client, names: &Names, keys: &Keys, log: &Info) -> Result<Limit, BrokerError> {
    if log.config.sealed {
        return Ok((0, "the log is sealed, because another site was promoted".to_owned()));
    }
    let nodes = node_limit(client, names, keys).await?;
    let Some(mirror) = &log.config.mirror else {
        let backup = backup_limit(client, names, keys).await?;
        return Ok(if backup.0 <= nodes.0 { backup } else { nodes });
    };
    let source = RemoteStream::from_mirror(mirror).ok_or("the configuration of the mirror is invalid")?;
    let active_site = match source.info(client).await {
        Ok(info) => (
            info.state.first_sequence.saturating_sub(1),
            "the active site still has the oldest records".to_owned(),
        ),
        Err(_) => (0, "the active site does not respond".to_owned()),
    };
    // A site that was forgotten while it was cut off has a gap. Its nodes fetch snapshots only once the log begins after it.
    Ok(if has_gap(log) || active_site.0 <= nodes.0 { active_site } else { nodes })
}

async fn trim(
    client: &Client,
    names: &Names,
    keys: &Keys,
    keep: Duration,
    now: TimestampMs,
) -> Result<TrimOutcome, BrokerError> {
    let stream = jetstream::new(client.clone()).get_stream(names.stream()).await?;
    let info = stream.cached_info();
    let (first, last) = (info.state.first_sequence, info.state.last_sequence);
    let time = now.saturating_sub(u64::try_from(keep.as_millis()).unwrap_or(u64::MAX));
    // One record must remain, so that the broker still knows the position of the log.
    let Some(last_due) = newest_before(&stream, first.max(1), last.saturating_sub(1), time).await? else {
        return Ok(TrimOutcome::Skipped("no record is old enough".to_owned()));
    };
    let (limit, reason) = Box::pin(find_limit(client, names, keys, info)).await?;
    if limit < first {
        return Ok(TrimOutcome::Skipped(reason));
    }
    let first = limit.min(last_due) + 1;
    let response = stream.purge().sequence(first).await?;
    Ok(TrimOutcome::Trimmed { records: response.purged, first })
}

/// Returns the newest record between `first` and `limit` that was stored at or before `time`.
async fn newest_before(
    stream: &Stream,
    first: Seq,
    limit: Seq,
    time: TimestampMs,
) -> Result<Option<Seq>, BrokerError> {
    let (mut low, mut high) = (first, limit + 1);
    while low < high {
        let middle = low + (high - low) / 2;
        // The record may be in a gap, or another node may just have deleted it.
        let next = stream.direct_get_next_for_subject(">", Some(middle)).await?;
        let stored = next.time.unix_timestamp_nanos() / 1_000_000;
        if next.sequence > middle || stored <= i128::from(time) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    Ok((low > first).then(|| low - 1))
}

impl ClusterHandle {
    /// Publishes the positions of nodes, so that records that they still need are not deleted.
    ///
    /// # Errors
    /// When the broker does not accept it.
    pub async fn publish_positions(&self, positions: &[(u32, Seq)]) -> Result<(), BrokerError> {
        let store = leases::bucket(&self.client, &self.names, POSITIONS_BUCKET, NODE_EXPIRY).await?;
        for (node, applied) in positions {
            let key = position_key(*node);
            let text = encode_number(&self.keys, &key, *applied);
            store.put(key, text.into()).await?;
        }
        Ok(())
    }

    /// Deletes records that nobody needs and that are older than `keep`.
    ///
    /// # Errors
    /// When the broker refuses, or does not respond.
    pub async fn trim(&self, keep: Duration, now: TimestampMs) -> Result<TrimOutcome, BrokerError> {
        trim(&self.client, &self.names, &self.keys, keep, now).await
    }
}

impl Cluster {
    /// Stores the last record of a new backup.
    ///
    /// # Errors
    /// When the broker does not accept it.
    pub async fn record_backup(&self, records: Seq) -> Result<(), ClusterError> {
        let result = async {
            let store =
                leases::bucket(self.client(), self.names(), leases::CURSORS_BUCKET, Duration::ZERO).await?;
            store.put(BACKUP_KEY, encode_number(&self.settings().keys, BACKUP_KEY, records).into()).await?;
            Ok::<_, BrokerError>(())
        };
        result.await.map_err(|error| ClusterError::Refused(error.to_string()))
    }

    /// Returns the last record that a node has reported to have on its disk.
    pub async fn position_of(&self, node: u32) -> Option<Seq> {
        let store = leases::bucket(self.client(), self.names(), POSITIONS_BUCKET, NODE_EXPIRY).await.ok()?;
        let key = position_key(node);
        decode_number(&self.settings().keys, &key, &store.get(&key).await.ok()??)
    }

    /// Stops keeping records for a node, until it reports its position again.
    ///
    /// # Errors
    /// When the broker does not accept it.
    pub async fn forget_position(&self, node: u32) -> Result<(), ClusterError> {
        let store = leases::bucket(self.client(), self.names(), POSITIONS_BUCKET, NODE_EXPIRY).await;
        let store = store.map_err(|error| ClusterError::Refused(error.to_string()))?;
        store.delete(position_key(node)).await.map_err(|error| ClusterError::Refused(error.to_string()))
    }

    /// See [`ClusterHandle::trim`].
    ///
    /// # Errors
    /// When the broker refuses, or does not respond.
    pub async fn trim(&self, keep: Duration, now: TimestampMs) -> Result<TrimOutcome, ClusterError> {
        let trimmed = trim(self.client(), self.names(), &self.settings().keys, keep, now).await;
        trimmed.map_err(|error| ClusterError::Refused(error.to_string()))
    }
}
