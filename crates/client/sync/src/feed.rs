//! Recent changes that many clients receive, such as the receipts of a large room. Each is read and serialised once.
//!
//! Clients ask for different ranges, which all end at about the present. A feed covers one range, and reads only what a client
//! needs beyond it. Like the tables, it keeps just the last change of each key. A client whose snapshot is older than that change
//! receives it with its next response.

use std::{
    collections::HashSet,
    hash::Hash,
    sync::Arc,
    time::{Duration, Instant},
};

use alphorn_engine::ReadError;
use parking_lot::Mutex;

/// A feed starts again after this time, which limits its size and how long it has rows that were deleted.
const LIFETIME: Duration = Duration::from_secs(30);

/// An entry of a feed.
pub(crate) trait Change {
    /// When it happened.
    fn position(&self) -> u64;

    /// What has changed.
    fn key(&self) -> impl Hash + Eq;
}

/// The changes in `(after, up_to]`, oldest first.
struct Range<T> {
    after: u64,
    up_to: u64,
    changes: Vec<Arc<T>>,
    created_at: Instant,
}

/// A part of a feed.
pub(crate) struct Changes<T> {
    range: Arc<Range<T>>,
    after: u64,
    up_to: u64,
}

impl<T: Change> Changes<T> {
    pub(crate) fn newest_first(&self) -> impl Iterator<Item = &T> {
        let changes = self.range.changes.iter().rev().map(|change| &**change);
        changes
            .skip_while(|change| change.position() > self.up_to)
            .take_while(|change| change.position() > self.after)
    }
}

pub(crate) struct Feed<T>(Mutex<Option<Arc<Range<T>>>>);

impl<T> Default for Feed<T> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<T: Change> Feed<T> {
    /// Returns the changes in `(after, up_to]`. `read` returns those after a position and up to `up_to`, newest first.
    pub(crate) fn changes(
        &self,
        after: u64,
        up_to: u64,
        read: impl FnOnce(u64) -> Result<Vec<T>, ReadError>,
    ) -> Result<Changes<T>, ReadError> {
        let known = self.0.lock().clone();
        let range = match known.filter(|known| known.after <= after && known.created_at.elapsed() < LIFETIME)
        {
            Some(range) if range.up_to >= up_to => return Ok(Changes { range, after, up_to }),
            Some(known) => known.extended(up_to, read(known.up_to)?),
            None => {
                let empty = Range { after, up_to: after, changes: Vec::new(), created_at: Instant::now() };
                empty.extended(up_to, read(after)?)
            }
        };

        let range = Arc::new(range);
        *self.0.lock() = Some(Arc::clone(&range));
        Ok(Changes { range, after, up_to })
    }
}

impl<T: Change> Range<T> {
    fn extended(&self, up_to: u64, newer: Vec<T>) -> Self {
        let replaced: HashSet<_> = newer.iter().map(Change::key).collect();
        let mut changes: Vec<_> =
            self.changes.iter().filter(|old| !replaced.contains(&old.key())).cloned().collect();
        drop(replaced);

        changes.extend(newer.into_iter().rev().map(Arc::new));
        Self { after: self.after, up_to, changes, created_at: self.created_at }
    }
}

#[cfg(test)]
mod tests;
