//! One lock per aggregate, so that concurrent commands on this node do not conflict. The task of a room takes
//! it only if events of other servers can arrive.

use std::{
    collections::HashMap,
    sync::{Arc, Weak},
};

use parking_lot::Mutex;
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard};

/// Locks by a key, such as that of an aggregate.
#[derive(Default)]
pub struct KeyedLocks(Mutex<HashMap<String, Weak<AsyncMutex<()>>>>);

/// From this number of entries on, those of unused locks are removed before the table grows.
const CLEANUP_THRESHOLD: usize = 1_024;

impl KeyedLocks {
    /// Locks a key until the guard is dropped.
    pub async fn lock(&self, key: &str) -> OwnedMutexGuard<()> {
        let lock = {
            let mut locks = self.0.lock();
            if locks.len() >= CLEANUP_THRESHOLD.max(locks.capacity()) {
                locks.retain(|_, lock| lock.strong_count() > 0);
                // Without free space, every further lock of a crowd would examine all others.
                let in_use = locks.len();
                locks.reserve(in_use);
            }
            match locks.get(key).and_then(Weak::upgrade) {
                Some(lock) => lock,
                None => {
                    let lock = Arc::new(AsyncMutex::new(()));
                    locks.insert(key.to_owned(), Arc::downgrade(&lock));
                    lock
                }
            }
        };
        lock.lock_owned().await
    }
}
