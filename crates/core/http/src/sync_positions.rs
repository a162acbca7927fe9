//! Where devices last synced, for the compatibility setting `events_follow_sync`. In memory only.

use alphorn_engine::Requester;
use alphorn_model::{OwnedUserId, Seq};
use lru::LruCache;
use parking_lot::Mutex;

/// The maximum number of devices to remember.
const DEVICES_MAX: usize = 50_000;

/// The last record that each device has received from `/sync` on this node.
pub struct SyncPositions(Mutex<LruCache<(OwnedUserId, String), Seq>>);

impl Default for SyncPositions {
    fn default() -> Self {
        Self(Mutex::new(LruCache::unbounded()))
    }
}

impl SyncPositions {
    /// Records the last record in a response to a device.
    pub fn record(&self, requester: &Requester, seq: Seq) {
        let mut positions = self.0.lock();
        positions.put((requester.user.clone(), requester.device.clone()), seq);
        if positions.len() > DEVICES_MAX {
            positions.pop_lru();
        }
    }

    /// Returns and forgets the position of a device, so that it does not receive the same events again and again.
    #[must_use]
    pub fn take(&self, requester: &Requester) -> Option<Seq> {
        self.0.lock().pop(&(requester.user.clone(), requester.device.clone()))
    }
}
