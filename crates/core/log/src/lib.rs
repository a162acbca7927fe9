//! Layer 1: the log, where records are committed. [`Log`] is the interface. [`EmbeddedLog`] is the log of a single
//! server, which is stored in the same database as the tables. [`JetStreamLog`] is the log of a cluster.
//! [`SimulatedLog`] injects faults in tests.

mod embedded;
pub mod jetstream;
mod linger;
mod simulated;

use std::sync::Arc;

use alphorn_model::{Record, Seq, feature_level::Feature};
use futures_util::future::BoxFuture;

pub use embedded::EmbeddedLog;
pub use jetstream::JetStreamLog;
pub use simulated::{Faults, SimulatedLog};

/// The outcome of appending a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The record is durable, and this node's store has applied it.
    Committed(Seq),
    /// Another record of the aggregate was appended first. This one is not on the log, and never will be: load the
    /// state again, and decide again.
    Conflict,
    /// The record is not on the log, and never will be.
    NotCommitted(LogError),
    /// The record may or may not be on the log. Append it again with the same id until the outcome is known.
    Unknown,
}

/// Why the log cannot be written or read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogError {
    /// The disk is full.
    DiskFull,
    /// The log or the store failed.
    Broken(String),
    /// Too many records are waiting.
    Overloaded,
    /// The record exceeds the maximum size.
    TooLarge,
    /// The cluster's log does not respond, because too few of its servers are reachable.
    NoQuorum,
    /// This node has not caught up with the cluster's log.
    Behind,
    /// This site is a standby site.
    Standby,
    /// The store cannot apply this record. Other records can be written.
    Rejected,
    /// The record contains a feature of a higher level than the log has.
    Unavailable(Feature),
    /// The server is stopping.
    Stopping,
}

impl std::fmt::Display for LogError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::DiskFull => f.write_str("the disk is full"),
            Self::Broken(reason) => write!(f, "the log failed ({reason})"),
            Self::Overloaded => f.write_str("too many writes are waiting"),
            Self::TooLarge => f.write_str("the record is too large"),
            Self::NoQuorum => f.write_str("the cluster's log does not respond"),
            Self::Behind => f.write_str("this node is catching up with the cluster's log"),
            Self::Standby => f.write_str("this standby site is read-only until it is promoted"),
            Self::Rejected => f.write_str("the store cannot apply the record"),
            Self::Unavailable(feature) => write!(f, "{feature}"),
            Self::Stopping => f.write_str("the server is stopping"),
        }
    }
}

/// A log. [`Outcome::Committed`] means that the record is durable, and that the local store has applied it, so the data
/// can be read.
pub trait Log: Send + Sync + 'static {
    /// Appends a record. Records that wait at the same time may be committed together.
    fn append(&self, record: Arc<Record>) -> BoxFuture<'static, Outcome>;

    /// Read barrier: waits until the local store has applied everything that was on the log when this was called.
    ///
    /// # Errors
    /// When the end of the log is unknown, or catching up takes too long.
    fn barrier(&self) -> BoxFuture<'static, Result<(), LogError>> {
        Box::pin(std::future::ready(Ok(())))
    }

    /// Checks that the local storage is writable, if it is the log.
    ///
    /// # Errors
    /// Why it is not writable.
    fn check(&self) -> BoxFuture<'static, Result<(), LogError>> {
        Box::pin(std::future::ready(Ok(())))
    }

    /// Whether the log may have records that the local store has not applied yet.
    fn is_behind(&self) -> bool {
        false
    }
}
