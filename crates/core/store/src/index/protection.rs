//! What the tables of holds and classes share.

use super::Write;
use crate::Result;

/// Records that holds or classes protect more from this record on.
pub(super) fn extend_protection(write: &Write<'_>) -> Result<()> {
    write.run("INSERT OR REPLACE INTO protection VALUES (0, ?1)", [write.seq]).map(drop)
}
