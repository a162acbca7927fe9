//! The recent receipts of large rooms, serialised once for all members.

use std::{
    hash::{DefaultHasher, Hash, Hasher as _},
    num::NonZeroUsize,
    sync::Arc,
};

use alphorn_model::Position;
use alphorn_store::StoredReceipt;
use lru::LruCache;
use parking_lot::Mutex;
use serde_json::json;

use crate::feed::{Change, Feed};

/// The maximum number of rooms with a feed.
const FEEDS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(511);

/// A receipt with its JSON.
pub(crate) struct Receipt {
    pub(crate) stored: StoredReceipt,
    /// The user and the data, as a member of an object.
    pub(crate) json: String,
    pub(crate) is_private: bool,
    /// Stands for the user in comparisons, which every response makes for each receipt.
    user_hash: u64,
}

impl Receipt {
    pub(crate) fn new(stored: StoredReceipt) -> Self {
        let thread = match stored.thread.as_str() {
            "" => String::new(),
            thread => format!(",\"thread_id\":{}", json!(thread)),
        };
        let json = format!("{}:{{\"ts\":{}{thread}}}", json!(stored.user), stored.ts);

        let mut hasher = DefaultHasher::new();
        stored.user.hash(&mut hasher);
        Self { is_private: stored.kind == "m.read.private", user_hash: hasher.finish(), stored, json }
    }

    /// Its place in `m.receipt`: the event, the type and the user.
    pub(crate) const fn place(&self) -> (Position, bool, u64) {
        (self.stored.position, self.is_private, self.user_hash)
    }
}

impl Change for Receipt {
    fn position(&self) -> u64 {
        self.stored.seq
    }

    fn key(&self) -> impl Hash + Eq {
        (self.user_hash, self.is_private, &self.stored.thread)
    }
}

/// The feeds of the rooms with the most recent receipts.
pub(crate) struct ReceiptFeeds(Mutex<LruCache<i64, Arc<Feed<Receipt>>>>);

impl Default for ReceiptFeeds {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(FEEDS_MAX)))
    }
}

impl ReceiptFeeds {
    pub(crate) fn of_room(&self, room: i64) -> Arc<Feed<Receipt>> {
        Arc::clone(self.0.lock().get_or_insert(room, Arc::default))
    }
}
