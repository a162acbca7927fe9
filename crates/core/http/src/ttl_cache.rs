//! A bounded cache whose entries expire. If it is full, the least recently used entry is removed.

use std::num::NonZeroUsize;

use alphorn_model::TimestampMs;
use lru::LruCache;
use parking_lot::Mutex;

/// A cache of values by name.
pub struct TtlCache<V> {
    entries: Mutex<LruCache<String, (TimestampMs, V)>>,
    lifetime_ms: u64,
}

impl<V> TtlCache<V> {
    /// Creates a cache with at most `count_max` entries, each of which expires after `lifetime_ms`.
    #[must_use]
    pub fn new(count_max: NonZeroUsize, lifetime_ms: u64) -> Self {
        Self { entries: Mutex::new(LruCache::new(count_max)), lifetime_ms }
    }

    /// The lifetime of an entry.
    #[must_use]
    pub const fn lifetime_ms(&self) -> u64 {
        self.lifetime_ms
    }

    /// Adds an entry.
    pub fn put(&self, name: String, value: V, now_ms: TimestampMs) {
        self.entries.lock().put(name, (now_ms.saturating_add(self.lifetime_ms), value));
    }

    /// Passes a value to `access`, which can change it.
    pub fn with<T>(&self, name: &str, now_ms: TimestampMs, access: impl FnOnce(&mut V) -> T) -> Option<T> {
        let mut entries = self.entries.lock();
        match entries.get_mut(name) {
            Some((end, value)) if *end > now_ms => Some(access(value)),
            _ => None,
        }
    }

    /// Removes and returns a value.
    pub fn take(&self, name: &str, now_ms: TimestampMs) -> Option<V> {
        self.entries.lock().pop(name).filter(|(end, _)| *end > now_ms).map(|(_, value)| value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_expire_and_are_evicted() {
        let cache = TtlCache::new(NonZeroUsize::MIN.saturating_add(1), 10);
        cache.put("a".to_owned(), 1, 0);
        assert_eq!(cache.with("a", 9, |value| *value), Some(1));
        assert_eq!(cache.with("a", 10, |value| *value), None);
        cache.put("b".to_owned(), 2, 20);
        cache.put("c".to_owned(), 3, 20);
        assert_eq!(cache.take("a", 0), None, "the oldest entry was removed");
        assert_eq!(cache.take("b", 21), Some(2));
        assert_eq!(cache.take("b", 21), None, "a value can be taken once");
    }
}
