//! Remembers which member events a device has received, so that lazily loaded members are not sent again.
//! Specification: Client-Server API, "Lazy-loading room members".

use std::{collections::VecDeque, num::NonZeroUsize};

use alphorn_model::{Position, Seq};
use lru::LruCache;
use parking_lot::Mutex;

/// The maximum number of devices to remember.
const DEVICES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9_999);

/// The maximum number of member events to remember for each device.
const MEMBERS_MAX: usize = 200;

/// A member event that was sent, and the last record of that response. The position identifies the event, so that ten
/// thousand waiting devices need little memory.
struct SentMember {
    event: Position,
    response_seq: Seq,
}

/// The member events that were sent, by user and device. If an entry is evicted, the events are sent again.
pub(super) struct SentMembers(Mutex<LruCache<(String, String), VecDeque<SentMember>>>);

impl Default for SentMembers {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(DEVICES_MAX)))
    }
}

impl SentMembers {
    /// Returns true if the device has received a member event. The client's token must be at least as new as the
    /// response with the event, because that response may have been lost.
    pub(super) fn was_received(&self, device: &(String, String), event: Position, since: Seq) -> bool {
        let mut devices = self.0.lock();
        let sent = devices.get(device).and_then(|members| members.iter().find(|sent| sent.event == event));
        sent.is_some_and(|sent| sent.response_seq <= since)
    }

    /// Records that the response up to `response_seq` contains these member events.
    pub(super) fn record(&self, device: (String, String), events: &[Position], response_seq: Seq) {
        let mut devices = self.0.lock();
        let members = devices.get_or_insert_mut(device, VecDeque::new);
        for event in events.iter().copied().skip(events.len().saturating_sub(MEMBERS_MAX)) {
            members.retain(|sent| sent.event != event);
            if members.len() >= MEMBERS_MAX {
                members.pop_front();
            }
            members.push_back(SentMember { event, response_seq });
        }
    }
}
