//! Facts about the log itself.

use serde::{Deserialize, Serialize};

use crate::Position;

/// A change of the log.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LogFact {
    /// A new epoch of the log began, because a backup was restored or another site was promoted. The log continues from
    /// an earlier record: records that the previous log has after that one are void, and so are the parts of sync
    /// tokens that refer to them.
    EpochBegan {
        /// The number of the epoch. The first one is 1.
        epoch: u32,
        /// The site that is active now.
        site: String,
        /// Whether such records may exist.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        records_lost: bool,
    },
    /// From this record on, a cluster's nodes ignore records that none of them authenticated.
    AuthenticationBegan {},
    /// Shared rooms no longer wait for other sites to say what was lost before an epoch.
    WritingResumed {
        /// The number of the epoch.
        epoch: u32,
    },
    /// The oldest entries of the index of what other servers receive were deleted.
    OutgoingTrimmed {
        /// The position of the last one.
        up_to: Position,
    },
    /// An upgrade was finalised. Later records can contain facts of this level, which older programs cannot read.
    FeatureLevelRaised {
        /// The new level.
        level: u32,
    },
}
