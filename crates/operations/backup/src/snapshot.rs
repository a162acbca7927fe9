//! The manifest of a snapshot. It is written after the parts, so a snapshot without one is incomplete.

use alphorn_model::Seq;
use serde::{Deserialize, Serialize};

use crate::{hash::Hex, segment::IdentityFiles};

/// The size of the parts of snapshots and files, and of full segments. It limits memory, and the time of a request.
pub(crate) const PART_BYTES: usize = 4 << 20;

#[derive(Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// The last record.
    pub(crate) records: Seq,
    /// The digest of the log up to that record.
    pub(crate) digest: Hex,
    pub(crate) parts: u64,
    pub(crate) identity: IdentityFiles,
    /// Whether its log was verified, and its tables were derived from that. Version 1.0 copied the database as it was.
    #[serde(default)]
    pub(crate) is_verified: bool,
}

/// Returns the number of parts of a file. An empty file has one.
pub(crate) fn parts_of(size_bytes: u64) -> u64 {
    size_bytes.div_ceil(PART_BYTES as u64).max(1)
}
