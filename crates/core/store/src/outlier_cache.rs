//! Outliers that were read recently. The state that a join brings lies in large records, and every later event names some of
//! it as auth events. Without this cache, each of them would decode hundreds of events to read one.

use alphorn_model::{Aggregate, Position, Seq, TimestampMs, fact::EventFact};
use lru::LruCache;
use parking_lot::Mutex;

/// Most bytes in the cache.
const BYTES_MAX: usize = 2 << 20;

/// What an entry needs in addition to the text of its event.
const ENTRY_BYTES: usize = 600;

/// An event with the time at which this server received it.
pub(crate) type TimedEvent = (EventFact, TimestampMs);

struct Entry {
    room: Aggregate,
    event: TimedEvent,
}

impl Entry {
    fn size_bytes(&self) -> usize {
        self.event.0.pdu.get().len() + ENTRY_BYTES
    }
}

struct Inner {
    entries: LruCache<Position, Entry>,
    bytes: usize,
}

/// A bounded cache of outliers by their position in the log.
pub(crate) struct OutlierCache(Mutex<Inner>);

impl OutlierCache {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(Inner { entries: LruCache::unbounded(), bytes: 0 }))
    }

    pub(crate) fn get(&self, position: Position) -> Option<TimedEvent> {
        self.0.lock().entries.get(&position).map(|entry| entry.event.clone())
    }

    /// Stores an event, unless its content may have been removed since it was read. `is_current` runs under the lock, so a
    /// removal either prevents the entry or finds it.
    pub(crate) fn put(
        &self,
        position: Position,
        room: Aggregate,
        event: TimedEvent,
        is_current: impl FnOnce() -> bool,
    ) {
        let (entry, mut inner) = (Entry { room, event }, self.0.lock());
        if !is_current() || inner.entries.contains(&position) {
            return;
        }
        inner.bytes += entry.size_bytes();
        inner.entries.put(position, entry);
        while inner.bytes > BYTES_MAX
            && let Some((_, evicted)) = inner.entries.pop_lru()
        {
            inner.bytes -= evicted.size_bytes();
        }
    }

    /// Removes the events of those records that `is_changed` selects by their number and aggregate.
    pub(crate) fn remove(&self, is_changed: impl Fn(Seq, &Aggregate) -> bool) {
        let mut inner = self.0.lock();
        let changed =
            inner.entries.iter().filter(|(position, entry)| is_changed(position.seq(), &entry.room));
        let changed: Vec<Position> = changed.map(|(position, _)| *position).collect();
        for position in changed {
            if let Some(entry) = inner.entries.pop(&position) {
                inner.bytes -= entry.size_bytes();
            }
        }
    }
}
