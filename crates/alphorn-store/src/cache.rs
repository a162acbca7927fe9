//! What the writer and all readers share in memory. Decoded records are cached, because many clients read the latest
//! events of busy rooms.

use std::{num::NonZeroUsize, sync::Arc};

use alphorn_model::{Aggregate, Record, Seq};
use lru::LruCache;
use parking_lot::Mutex;

use crate::{markers::Markers, query_cache::QueryCache};

/// Most records in the cache. Together with [`BYTES_MAX`] this limits its memory.
const RECORDS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(4095);

/// Most bytes of record bodies in the cache.
const BYTES_MAX: usize = 6 << 20;

/// The caches of a store, and the markers that show which cached results are valid.
pub(crate) struct Caches {
    pub(crate) records: RecordCache,
    pub(crate) queries: QueryCache,
    pub(crate) markers: Arc<Markers>,
}

impl Caches {
    /// Creates empty caches for a store whose last record is `applied`.
    pub(crate) fn new(applied: Seq) -> Self {
        Self {
            records: RecordCache::new(),
            queries: QueryCache::new(),
            markers: Arc::new(Markers::new(applied)),
        }
    }
}

struct Inner {
    records: LruCache<Seq, (Arc<Record>, usize)>,
    bytes: usize,
}

/// A bounded cache of records by sequence number. Records change only when their contents expire, and are removed then.
pub(crate) struct RecordCache(Mutex<Inner>);

impl RecordCache {
    fn new() -> Self {
        Self(Mutex::new(Inner { records: LruCache::new(RECORDS_MAX), bytes: 0 }))
    }

    pub(crate) fn get(&self, seq: Seq) -> Option<Arc<Record>> {
        self.0.lock().records.get(&seq).map(|(record, _)| Arc::clone(record))
    }

    pub(crate) fn put(&self, seq: Seq, record: Arc<Record>, bytes: usize) {
        if bytes > BYTES_MAX / 16 {
            return;
        }
        let mut inner = self.0.lock();
        if let Some((_, (_, evicted))) = inner.records.push(seq, (record, bytes)) {
            inner.bytes = inner.bytes.saturating_sub(evicted);
        }
        inner.bytes += bytes;
        while inner.bytes > BYTES_MAX {
            let Some((_, (_, evicted))) = inner.records.pop_lru() else { break };
            inner.bytes = inner.bytes.saturating_sub(evicted);
        }
    }

    /// Removes a record, because content was erased from it.
    pub(crate) fn remove(&self, seq: Seq) {
        let mut inner = self.0.lock();
        if let Some((_, bytes)) = inner.records.pop(&seq) {
            inner.bytes = inner.bytes.saturating_sub(bytes);
        }
    }

    /// Removes the records of an aggregate up to and including `up_to`, because their contents expired.
    pub(crate) fn remove_up_to(&self, aggregate: &Aggregate, up_to: Seq) {
        let mut inner = self.0.lock();
        let of = |(seq, (record, _)): &(&Seq, &(Arc<Record>, usize))| {
            **seq <= up_to && record.aggregate == *aggregate
        };
        let gone: Vec<Seq> = inner.records.iter().filter(of).map(|(seq, _)| *seq).collect();
        for seq in gone {
            if let Some((_, bytes)) = inner.records.pop(&seq) {
                inner.bytes = inner.bytes.saturating_sub(bytes);
            }
        }
    }
}
