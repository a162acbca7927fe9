//! Encrypted transfer of store snapshots between nodes, over NATS. A node without a store, or whose store lacks too many
//! records, starts from one. See `docs/decisions/0014`.

mod encryption;
mod fetch;
mod serve;

use alphorn_log::jetstream::Names;
use alphorn_model::{Digest, Seq};
use alphorn_store::StoreError;
use serde::{Deserialize, Serialize};

pub(crate) use fetch::{FetchedSnapshot, fetch};
pub use serve::serve_snapshots;

/// Bytes of a chunk. With encryption, it is well below the default message limit of NATS.
const CHUNK_BYTES: u64 = 512 * 1024;

/// The refusal of a node that can be asked again later.
const BUSY: &str = "it is serving another node";

/// Why a snapshot cannot be transferred.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// The cluster's secret cannot be used.
    #[error("cannot derive a key from cluster.secret")]
    Key,
    /// A message cannot be encrypted.
    #[error("cannot encrypt a message")]
    Encryption,
    /// A message has another key or was modified.
    #[error("a message is not encrypted with this cluster's secret")]
    Decryption,
    /// The other node refused.
    #[error("the node refused: {0}")]
    Refused(String),
    /// The other node did not respond as expected.
    #[error("unexpected response")]
    UnexpectedResponse,
    /// The other node did not respond in time.
    #[error("timed out")]
    Timeout,
    /// The snapshot that was received is not the one that was created.
    #[error("the snapshot is damaged: {0}")]
    Damaged(String),
    /// The snapshot contradicts the log of another node.
    #[error("node {0} has a different log")]
    Diverged(u32),
    /// There is too little disk space for a snapshot.
    #[error("a snapshot needs {needed} bytes of disk space, and {free} are free")]
    DiskSpace {
        /// The required space.
        needed: u64,
        /// The available space.
        free: u64,
    },
    /// A file cannot be read or written.
    #[error(transparent)]
    File(#[from] std::io::Error),
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A message is not valid.
    #[error("invalid message: {0}")]
    Json(#[from] serde_json::Error),
    /// NATS cannot be reached.
    #[error("NATS: {0}")]
    Nats(Box<dyn std::error::Error + Send + Sync>),
}

fn nats(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> SnapshotError {
    SnapshotError::Nats(error.into())
}

/// A request to other nodes.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct SnapshotRequest {
    /// A random value for each transfer, so that responses to an earlier one are rejected.
    run: String,
    #[serde(rename = "what")]
    kind: RequestKind,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
enum RequestKind {
    /// Asks which nodes can create a snapshot.
    Offer,
    /// Creates a snapshot. It is repeated until the snapshot is complete.
    #[serde(rename = "Make")]
    Create,
    /// Requests a chunk of the snapshot, by its offset.
    #[serde(rename = "Piece")]
    Chunk(u64),
    /// Requests the digest of the log up to a record.
    Digest(Seq),
    /// Asks how far the creation is. Version 1.0.0 does not respond.
    Progress,
    /// Says that the snapshot has arrived, so that another node can have one. There is no response.
    Release,
}

/// The response to a request, except for chunks.
#[derive(Debug, Clone, Serialize, Deserialize)]
enum SnapshotResponse {
    Offer {
        node: u32,
        applied: Seq,
        format: u32,
    },
    /// The snapshot is being created.
    #[serde(rename = "Wait")]
    Pending,
    Progress {
        bytes: u64,
        all: u64,
    },
    #[serde(rename = "Made")]
    Created {
        bytes: u64,
        applied: Seq,
        digest: Digest,
    },
    Digest {
        node: u32,
        digest: Digest,
    },
    #[serde(rename = "No")]
    Refused(String),
}

/// The subject on which all nodes receive requests.
fn broadcast_subject(names: &Names) -> String {
    names.subject("copies")
}

/// The subject on which one node receives requests.
fn node_subject(names: &Names, node: u32) -> String {
    names.subject(&format!("copies.{node}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_keep_their_format() {
        let request = SnapshotRequest { run: "a".to_owned(), kind: RequestKind::Chunk(7) };
        assert_eq!(serde_json::to_string(&request).unwrap(), r#"{"run":"a","what":{"Piece":7}}"#);
        let request = SnapshotRequest { run: "a".to_owned(), kind: RequestKind::Create };
        assert_eq!(serde_json::to_string(&request).unwrap(), r#"{"run":"a","what":"Make"}"#);
        assert_eq!(serde_json::to_string(&SnapshotResponse::Pending).unwrap(), r#""Wait""#);
        let refused = SnapshotResponse::Refused("busy".to_owned());
        assert_eq!(serde_json::to_string(&refused).unwrap(), r#"{"No":"busy"}"#);
    }
}
