//! The names of objects. The server may have no key for its backups, so the names say all that it needs to delete them.
//!
//! A chain is the snapshots and segments of one history of the log. Its name starts with the id of its keys.

use alphorn_model::{Seq, TimestampMs};

use crate::time::DAY_MS;

pub(crate) const SNAPSHOTS: &str = "snapshots";
pub(crate) const PARTS: &str = "parts";
pub(crate) const SEGMENTS: &str = "segments";
pub(crate) const FILES: &str = "files";
/// Notes of files that the server has deleted.
pub(crate) const REMOVED: &str = "removed";
pub(crate) const PROBES: &str = "probes";
pub(crate) const RESULTS: &str = "results";

/// Sorted by time.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SnapshotName {
    /// The snapshot has no record that was written later.
    pub(crate) at_ms: TimestampMs,
    pub(crate) chain: String,
    pub(crate) records: Seq,
}

impl SnapshotName {
    /// Parses the name of a manifest, or of the folder with its parts.
    pub(crate) fn parse(name: &str) -> Option<Self> {
        let [at_ms, chain, records] = fields(name)?;
        Some(Self { at_ms: at_ms.parse().ok()?, chain: chain.to_owned(), records: records.parse().ok()? })
    }

    fn stem(&self) -> String {
        format!("{:013}-{}-{}", self.at_ms, self.chain, self.records)
    }

    pub(crate) fn manifest(&self) -> String {
        format!("{SNAPSHOTS}/{}.age", self.stem())
    }

    pub(crate) fn part(&self, number: u64) -> String {
        format!("{PARTS}/{}/{number:06}.age", self.stem())
    }

    /// Returns true if a restore from this snapshot reads a segment.
    pub(crate) fn needs(&self, segment: &SegmentName) -> bool {
        segment.chain == self.chain && (segment.last, segment.at_ms) >= (self.records, self.at_ms)
    }
}

/// Sorted by records. After a crash or a change of the lease, segments can overlap; they never replace each other.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SegmentName {
    pub(crate) chain: String,
    /// The record before the first one.
    pub(crate) after: Seq,
    pub(crate) last: Seq,
    /// With this segment, the backup has all records up to this time.
    pub(crate) at_ms: TimestampMs,
}

impl SegmentName {
    pub(crate) fn parse(name: &str) -> Option<Self> {
        let [at_ms, chain, after, last] = fields(name)?;
        let (at_ms, after, last) = (at_ms.parse().ok()?, after.parse().ok()?, last.parse().ok()?);
        Some(Self { chain: chain.to_owned(), after, last, at_ms })
    }

    /// Each day has a folder, named by the days since 1970.
    pub(crate) fn path(&self) -> String {
        let Self { chain, after, last, at_ms } = self;
        format!("{SEGMENTS}/{}/{at_ms:013}-{chain}-{after}-{last}.age", at_ms / DAY_MS)
    }
}

fn fields<const N: usize>(name: &str) -> Option<[&str; N]> {
    name.strip_suffix(".age").unwrap_or(name).split('-').collect::<Vec<_>>().try_into().ok()
}

/// Returns the path of an object whose name starts with a key of the media storage.
pub(crate) fn file_path(name: &str) -> String {
    format!("{FILES}/{}/{name}", name.get(..2).unwrap_or_default())
}

/// A part of an uploaded file.
pub(crate) fn file_part(object: &str, key_id: &str, number: u64) -> String {
    file_path(&format!("{object}-{key_id}-{number}.age"))
}

/// States that the server no longer had a file when its turn came.
pub(crate) fn file_gone(object: &str, key_id: &str) -> String {
    file_path(&format!("{object}-{key_id}-gone.age"))
}

/// Returns the key in the media storage and the id of the keys, from the name of a part.
pub(crate) fn parse_file(name: &str) -> Option<(&str, &str)> {
    fields(name).map(|[object, key_id, _]| (object, key_id))
}

/// Returns the time with which a name starts.
pub(crate) fn time_of(name: &str) -> Option<TimestampMs> {
    name.split(['-', '.']).next()?.parse().ok()
}
