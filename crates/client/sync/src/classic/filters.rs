//! Parsed filters. All users of a client send the same one with every sync, so their requests share it.

use std::{num::NonZeroUsize, sync::Arc};

use alphorn_http::filter::Filter;
use alphorn_model::Refusal;
use lru::LruCache;
use parking_lot::Mutex;

/// Most filters in the cache.
const FILTERS_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(127);

/// Longer filters are not cached.
const FILTER_BYTES_MAX: usize = 2_048;

/// The filters that were used most recently, by their JSON.
pub(super) struct Filters(Mutex<LruCache<String, Arc<Filter>>>);

impl Default for Filters {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(FILTERS_CACHED)))
    }
}

impl Filters {
    /// Like [`Filter::parse`].
    pub(super) fn parse(&self, json: &str) -> Result<Arc<Filter>, Refusal> {
        if let Some(filter) = self.0.lock().get(json) {
            return Ok(Arc::clone(filter));
        }
        let filter = Arc::new(Filter::parse(json)?);
        if json.len() <= FILTER_BYTES_MAX {
            self.0.lock().put(json.to_owned(), Arc::clone(&filter));
        }
        Ok(filter)
    }
}
