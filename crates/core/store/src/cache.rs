//! What the writer and all readers share in memory. Decoded records are cached, because many clients read the latest
//! events of busy rooms.

use std::{
    num::NonZeroUsize,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::SeqCst},
    },
};

use alphorn_model::{Aggregate, Record, Seq};
use lru::LruCache;
use parking_lot::Mutex;

use crate::{
    damage::KnownDamage, markers::Markers, outlier_cache::OutlierCache, query_cache::QueryCache,
    transaction_filter::TransactionFilter, turn::Turn,
};

/// Most records in the cache. Together with [`BYTES_MAX`] this limits its memory.
const RECORDS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(16_383);

/// Most bytes of record bodies in the cache.
const BYTES_MAX: usize = 24 << 20;

/// The caches of a store, and the markers that show which cached results are valid.
pub(crate) struct Caches {
    pub(crate) records: RecordCache,
    pub(crate) queries: QueryCache,
    pub(crate) markers: Arc<Markers>,
    pub(crate) transactions: TransactionFilter,
    pub(crate) turn: Arc<Turn>,
    pub(crate) damage: KnownDamage,
}

impl Caches {
    /// Creates empty caches for a store whose last record is `applied`.
    pub(crate) fn new(applied: Seq) -> Self {
        Self {
            records: RecordCache::new(),
            queries: QueryCache::new(),
            markers: Arc::new(Markers::new(applied)),
            transactions: TransactionFilter::default(),
            turn: Arc::default(),
            damage: KnownDamage::default(),
        }
    }
}

struct Inner {
    records: LruCache<Seq, (Arc<Record>, usize)>,
    bytes: usize,
}

/// A bounded cache of records by sequence number. Records change only when their contents expire, and are removed then.
pub(crate) struct RecordCache {
    inner: Mutex<Inner>,
    /// Single events of these and other records.
    pub(crate) outliers: OutlierCache,
    /// Counts the removals. It changes only while `inner` is locked, and before outliers are removed.
    removals: AtomicU64,
}

impl RecordCache {
    fn new() -> Self {
        Self {
            inner: Mutex::new(Inner { records: LruCache::new(RECORDS_MAX), bytes: 0 }),
            outliers: OutlierCache::new(),
            removals: AtomicU64::new(0),
        }
    }

    /// Returns how often records were removed. A read that began before a removal may have the old content.
    pub(crate) fn removals(&self) -> u64 {
        self.removals.load(SeqCst)
    }

    pub(crate) fn get(&self, seq: Seq) -> Option<Arc<Record>> {
        self.inner.lock().records.get(&seq).map(|(record, _)| Arc::clone(record))
    }

    /// Stores a record that was just written.
    pub(crate) fn put(&self, seq: Seq, record: Arc<Record>, bytes: usize) {
        self.put_read(seq, record, bytes, self.removals());
    }

    /// Stores a record from a read, unless anything was removed since that began with this number of `removals`.
    pub(crate) fn put_read(&self, seq: Seq, record: Arc<Record>, bytes: usize, removals: u64) {
        let mut inner = self.inner.lock();
        if bytes > BYTES_MAX / 16 || removals != self.removals() {
            return;
        }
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
        let mut inner = self.inner.lock();
        if let Some((_, bytes)) = inner.records.pop(&seq) {
            inner.bytes = inner.bytes.saturating_sub(bytes);
        }
        self.removals.fetch_add(1, SeqCst);
        drop(inner);
        self.outliers.remove(|other, _| other == seq);
    }

    /// Removes the records of an aggregate up to and including `up_to`, because their contents expired.
    pub(crate) fn remove_up_to(&self, aggregate: &Aggregate, up_to: Seq) {
        let is_changed = |seq: Seq, other: &Aggregate| seq <= up_to && other == aggregate;
        let mut inner = self.inner.lock();
        let changed = inner.records.iter().filter(|(seq, (record, _))| is_changed(**seq, &record.aggregate));
        let gone: Vec<Seq> = changed.map(|(seq, _)| *seq).collect();
        for seq in gone {
            if let Some((_, bytes)) = inner.records.pop(&seq) {
                inner.bytes = inner.bytes.saturating_sub(bytes);
            }
        }
        self.removals.fetch_add(1, SeqCst);
        drop(inner);
        self.outliers.remove(is_changed);
    }
}
