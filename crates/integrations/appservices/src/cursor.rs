//! How far a service has received the log. The end of a transaction is saved before it is sent, so that a node that takes
//! over repeats the same transaction with the same id.

use alphorn_engine::token_hash;
use alphorn_model::{Seq, TimestampMs};
use alphorn_worker::{CursorError, Cursors};
use serde::{Deserialize, Serialize};

use crate::service::Failure;

/// A place in the log: before an item of a record. Each to-device message is an item, and so is each other fact.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Mark {
    pub(crate) seq: Seq,
    pub(crate) item: usize,
}

impl Mark {
    pub(crate) const fn after(seq: Seq) -> Self {
        Self { seq: seq + 1, item: 0 }
    }

    /// The last record with an item before this place.
    pub(crate) const fn last_seq(self) -> Seq {
        if self.item == 0 { self.seq.saturating_sub(1) } else { self.seq }
    }
}

/// The cursor of a service.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// The epoch of the log, and the `since` of the service, for which the places are valid.
    pub(crate) epoch: u32,
    pub(crate) since: Seq,
    /// The service has confirmed everything before this place.
    pub(crate) confirmed: Mark,
    /// The end of a transaction that the service may have received.
    pub(crate) pending: Option<Mark>,
    /// When the service last confirmed a transaction.
    pub(crate) contact_ms: Option<TimestampMs>,
    /// Why the last attempt failed.
    pub(crate) failure: Option<Failure>,
}

impl Progress {
    pub(crate) fn key(service: &str) -> String {
        format!("appservice-{}", token_hash(service))
    }

    /// Returns the saved cursor of a service, and its revision.
    pub(crate) async fn load(
        cursors: &dyn Cursors,
        service: &str,
    ) -> Result<(Option<Self>, u64), CursorError> {
        let saved = cursors.load(&Self::key(service)).await?;
        Ok(saved.map_or((None, 0), |(json, revision)| (serde_json::from_str(&json).ok(), revision)))
    }
}
