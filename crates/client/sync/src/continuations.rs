//! Recognises a request that continues a client's last response.
//!
//! The notifier knows what has changed since that response, so such a request can wait without building an empty response
//! first. That also keeps it from returning at once with the changes that are being gathered. Any other request, such as one
//! from another node or with another filter, is answered from the store.

use std::{
    hash::{BuildHasher as _, Hash, RandomState},
    num::NonZeroUsize,
    time::{Duration, Instant},
};

use alphorn_engine::NotificationCount;
use lru::LruCache;
use parking_lot::Mutex;

/// Most responses whose next request has not arrived yet.
const RESPONSES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);

/// A client that stays away for longer was asleep, and gets all changes at once.
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// Identifies a device and all parameters of its request, except for the token.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct RequestKey(u64);

struct LastResponse {
    token_hash: u64,
    built_at: NotificationCount,
    sent_at: Instant,
}

pub(crate) struct Continuations {
    hasher: RandomState,
    responses: Mutex<LruCache<RequestKey, LastResponse>>,
}

impl Default for Continuations {
    fn default() -> Self {
        Self { hasher: RandomState::new(), responses: Mutex::new(LruCache::new(RESPONSES_MAX)) }
    }
}

impl Continuations {
    pub(crate) fn key(&self, parameters: impl Hash) -> RequestKey {
        RequestKey(self.hasher.hash_one(parameters))
    }

    /// Remembers a response that contains all changes up to a moment.
    pub(crate) fn record(&self, key: RequestKey, token: &str, built_at: NotificationCount) {
        let response =
            LastResponse { token_hash: self.hasher.hash_one(token), built_at, sent_at: Instant::now() };
        self.responses.lock().put(key, response);
    }

    /// Returns the moment up to which the client of a request has all changes, if that is known.
    pub(crate) fn take(&self, key: RequestKey, token: Option<&str>) -> Option<NotificationCount> {
        let last = self.responses.lock().pop(&key)?;
        let continues = last.token_hash == self.hasher.hash_one(token?) && last.sent_at.elapsed() < PAUSE_MAX;
        continues.then_some(last.built_at)
    }
}
