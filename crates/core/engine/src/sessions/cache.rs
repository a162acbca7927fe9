//! Recently used sessions by the hash of their token.

use std::collections::BTreeSet;

use lru::LruCache;

/// The number of invalidations so far.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Generation(u64);

/// A cache from which the sessions of one user can be removed without a scan. It grows with its entries.
pub(super) struct TokenCache<T> {
    capacity: usize,
    /// The user id and the session for each hash.
    sessions: LruCache<Box<str>, (Box<str>, T)>,
    /// Pairs of user id and hash.
    by_user: BTreeSet<(Box<str>, Box<str>)>,
    generation: Generation,
}

impl<T> TokenCache<T> {
    pub(super) fn new(capacity: usize) -> Self {
        Self {
            capacity,
            sessions: LruCache::unbounded(),
            by_user: BTreeSet::new(),
            generation: Generation(0),
        }
    }

    pub(super) fn get(&mut self, hash: &str) -> Option<&T> {
        self.sessions.get(hash).map(|(_, session)| session)
    }

    pub(super) const fn generation(&self) -> Generation {
        self.generation
    }

    /// Adds a session, unless it may have ended since `before_read`.
    pub(super) fn insert(&mut self, user: &str, hash: &str, session: T, before_read: Generation) {
        if before_read != self.generation {
            return;
        }
        self.sessions.put(hash.into(), (user.into(), session));
        self.by_user.insert((user.into(), hash.into()));
        if self.sessions.len() > self.capacity
            && let Some((hash, (user, _))) = self.sessions.pop_lru()
        {
            self.by_user.remove(&(user, hash));
        }
    }

    /// Removes all sessions of a user.
    pub(super) fn invalidate(&mut self, user: &str) {
        self.generation.0 += 1;
        let first: (Box<str>, Box<str>) = (user.into(), Box::default());
        let entries = self.by_user.range(first..).take_while(|(owner, _)| **owner == *user);
        for entry in entries.cloned().collect::<Vec<_>>() {
            self.sessions.pop(&entry.1);
            self.by_user.remove(&entry);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalidation_removes_only_the_sessions_of_its_user() {
        let mut cache = TokenCache::new(10);
        let before_read = cache.generation();
        for (user, hash) in [("@a:x", "1"), ("@b:x", "2"), ("@b:x", "3"), ("@b:xy", "4")] {
            cache.insert(user, hash, (), before_read);
        }
        cache.invalidate("@b:x");
        cache.insert("@b:x", "5", (), before_read);
        let is_cached = ["1", "2", "3", "4", "5"].map(|hash| cache.get(hash).is_some());
        assert_eq!(is_cached, [true, false, false, true, false]);
    }

    #[test]
    fn an_evicted_session_leaves_the_index() {
        let mut cache = TokenCache::new(2);
        for hash in ["1", "2", "3"] {
            cache.insert("@a:x", hash, (), cache.generation());
        }
        assert!(cache.get("1").is_none());
        assert_eq!(cache.by_user.len(), 2);
    }
}
