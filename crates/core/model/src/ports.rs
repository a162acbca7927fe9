//! Interfaces through which time, randomness and the destination of the log's records are passed in.

use std::sync::Arc;

use bytes::Bytes;

use crate::{Aggregate, Record, RecordId, Seq, TimestampMs};

/// A source of the current time.
pub trait Clock: Send + Sync + 'static {
    /// Milliseconds since the Unix epoch.
    fn now_ms(&self) -> TimestampMs;
}

/// A source of randomness that is suitable for secrets.
pub trait Entropy: Send + Sync + 'static {
    /// Fills `bytes` with random values.
    fn fill(&self, bytes: &mut [u8]);
}

/// The system clock.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now_ms(&self) -> TimestampMs {
        crate::cluster_time::corrected(crate::cluster_time::machine_ms())
    }
}

/// A per-thread generator that is seeded by the operating system.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemEntropy;

impl Entropy for SystemEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        rand::fill(bytes);
    }
}

/// Why a sink could not store records.
#[derive(Debug, Clone, thiserror::Error)]
pub enum SinkError {
    /// The disk is full. Nothing was changed, and later attempts may succeed.
    #[error("the disk is full")]
    Full,
    /// The storage failed, and must not be written any more.
    #[error("storage failed: {0}")]
    Broken(String),
}

/// The outcome for one record of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppendOutcome {
    /// The record is durable and applied, and has this sequence number.
    Committed(Seq),
    /// Another record was written first. Nothing was stored.
    Conflict,
    /// The tables cannot apply the record, which is a bug of this program. Nothing was stored.
    Rejected,
}

/// A digest of the log from its beginning: equal on nodes that have the same records in the same order.
pub type Digest = [u8; 32];

/// A record of a log that is stored elsewhere, with its position.
#[derive(Debug, Clone)]
pub struct LogEntry {
    /// Its sequence number.
    pub seq: Seq,
    /// The parsed record.
    pub record: Arc<Record>,
    /// The serialised record as it is on the log. The store keeps exactly these bytes.
    pub body: Bytes,
}

/// The outcome of applying a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ApplyOutcome {
    /// The record's sequence number.
    pub seq: Seq,
    /// Whether the record took effect. Records whose precondition failed, and duplicates, are void.
    pub accepted: bool,
    /// The digest of the log up to and including this record.
    pub digest: Digest,
}

/// The destination of the log's records: the store's writer. It is called by one thread, in log order.
pub trait RecordSink: Send + 'static {
    /// The sequence number of the last record that is durably applied.
    fn applied(&self) -> Seq;

    /// Used when this store is the log: checks the precondition of each record, assigns the next sequence numbers to
    /// those that pass, and applies them in one durable transaction. Returns one outcome per record.
    ///
    /// # Errors
    /// On an error, nothing of the batch is stored.
    fn append_batch(&mut self, records: Vec<Arc<Record>>) -> Result<Vec<AppendOutcome>, SinkError>;

    /// Used when the log is stored elsewhere: applies records that already have sequence numbers, without gaps. Records
    /// at or below [`RecordSink::applied`] are skipped and have no outcome.
    ///
    /// # Errors
    /// On an error, nothing of the batch is stored.
    fn apply(&mut self, records: &[LogEntry]) -> Result<Vec<ApplyOutcome>, SinkError>;

    /// Like [`RecordSink::apply`], when many more records follow immediately. The records are durable only when
    /// [`RecordSink::applied`] has reached them, at the latest after the next call of [`RecordSink::apply`].
    ///
    /// # Errors
    /// On an error, records beyond [`RecordSink::applied`] are not stored.
    fn apply_bulk(&mut self, records: &[LogEntry]) -> Result<Vec<ApplyOutcome>, SinkError> {
        self.apply(records)
    }

    /// Signals that the end of the log was reached. This completes the initial load of a new store.
    ///
    /// # Errors
    /// When the storage cannot be written.
    fn mark_caught_up(&mut self) -> Result<(), SinkError> {
        Ok(())
    }

    /// Checks that the storage is writable, without changing any data.
    ///
    /// # Errors
    /// Why the storage cannot be written.
    fn check(&mut self) -> Result<(), SinkError>;

    /// The sequence numbers and ids of the last `count` records, in order.
    ///
    /// # Errors
    /// When the storage cannot be read.
    fn recent_ids(&self, _count: u64) -> Result<Vec<(Seq, RecordId)>, SinkError> {
        Ok(Vec::new())
    }

    /// The last valid record of an aggregate; 0 if there is none.
    ///
    /// # Errors
    /// When the storage cannot be read.
    fn head(&self, aggregate: &Aggregate) -> Result<Seq, SinkError>;
}
