//! Facts about the erasure of a person's data (`docs/decisions/0085`).

use serde::{Deserialize, Serialize};

use crate::Position;

/// A step of an erasure. The aggregate is the user, whose account is deactivated.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PrivacyFact {
    /// The erasure was requested. It also applies to data that arrives later.
    ErasureRequested {},
    /// The personal content of facts was removed from their records and from the tables. Each store leaves out those
    /// that must be kept at this point of the log.
    ContentErased {
        /// The positions of the facts.
        positions: Vec<Position>,
    },
    /// A part of the search index was written again, without the words of erased messages.
    SearchCompacted {},
    /// Everything that may be erased was erased.
    ErasureEnded {
        /// The last request or new fact that was considered.
        up_to: Position,
        /// The number of facts that must still be kept. If there are none, the erasure is complete.
        deferred: u64,
    },
}
