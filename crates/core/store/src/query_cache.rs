//! The results of small queries that every sync repeats. SQLite discards the page cache of a reading connection after each
//! commit, so on a busy server even the simplest query reads several pages again.

use std::{any::Any, sync::Arc};

use alphorn_model::Seq;
use lru::LruCache;
use parking_lot::Mutex;

/// Most rows in the cache. Each result counts as one more row. A row has a few identifiers and numbers.
const ROWS_MAX: usize = 262_144;

/// Results with more rows are not cached.
const RESULT_ROWS_MAX: usize = 2_048;

/// Results with longer keys are not cached, because clients choose the parameters.
const KEY_BYTES_MAX: usize = 512;

/// The name of a query, and its parameters.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct QueryKey(Vec<u8>);

impl QueryKey {
    /// A query with a room or position, and two texts as its parameters. Those that it does not have are 0 or empty.
    pub(crate) fn new(name: &'static str, room: i64, first: &str, second: &str) -> Self {
        // UTF-8 never contains this byte.
        const END: &[u8] = &[0xff];
        Self([&room.to_le_bytes(), name.as_bytes(), END, first.as_bytes(), END, second.as_bytes()].concat())
    }
}

struct Entry {
    /// The last record of the snapshot from which the rows were read.
    read_at: Seq,
    rows: Arc<dyn Any + Send + Sync>,
    weight: usize,
}

struct Inner {
    entries: LruCache<QueryKey, Entry>,
    weight: usize,
}

/// A bounded cache of query results. The reader decides whether a result is still valid.
pub(crate) struct QueryCache(Mutex<Inner>);

impl QueryCache {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(Inner { entries: LruCache::unbounded(), weight: 0 }))
    }

    /// Returns a result, if `is_valid` accepts the snapshot from which it was read.
    pub(crate) fn get<T: Send + Sync + 'static>(
        &self,
        key: &QueryKey,
        is_valid: impl FnOnce(Seq) -> bool,
    ) -> Option<Arc<Vec<T>>> {
        let mut inner = self.0.lock();
        let entry = inner.entries.get(key).filter(|entry| is_valid(entry.read_at))?;
        Arc::clone(&entry.rows).downcast().ok()
    }

    /// Stores a result that was read from the snapshot that ends with record `read_at`.
    pub(crate) fn put<T: Send + Sync + 'static>(&self, key: QueryKey, read_at: Seq, rows: &Arc<Vec<T>>) {
        if rows.len() > RESULT_ROWS_MAX || key.0.len() > KEY_BYTES_MAX {
            return;
        }
        let weight = rows.len() + 1;
        let rows = Arc::<Vec<T>>::clone(rows);
        let mut inner = self.0.lock();
        inner.weight += weight;
        if let Some(replaced) = inner.entries.put(key, Entry { read_at, rows, weight }) {
            inner.weight -= replaced.weight;
        }
        while inner.weight > ROWS_MAX
            && let Some((_, evicted)) = inner.entries.pop_lru()
        {
            inner.weight -= evicted.weight;
        }
    }
}
