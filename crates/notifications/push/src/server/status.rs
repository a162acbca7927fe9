//! When devices were last connected, and when they last reacted to a notification. It is kept in memory.

use std::{collections::HashMap, num::NonZeroUsize};

use alphorn_engine::push::{Pusher, channel_of};
use alphorn_model::TimestampMs;
use lru::LruCache;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::server::message::MessageId;

const STATUSES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);
const RINGS_MAX: usize = 20_000;

/// What a node knows about the device of a pusher.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Status {
    pub(crate) is_connected: bool,
    /// When its last connection ended.
    pub(crate) connected_ms: Option<TimestampMs>,
    /// When it last reacted to a notification.
    pub(crate) confirmed_ms: Option<TimestampMs>,
    /// The last message that a browser has acknowledged.
    #[serde(skip)]
    pub(crate) acknowledged: Option<MessageId>,
}

impl Status {
    pub(crate) fn merge(&mut self, other: Self) {
        self.is_connected |= other.is_connected;
        self.connected_ms = self.connected_ms.max(other.connected_ms);
        self.confirmed_ms = self.confirmed_ms.max(other.confirmed_ms);
    }
}

/// A notification that was sent to a device.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Ring {
    channel: String,
    pub(crate) user: String,
    pub(crate) device: String,
    pub(crate) at_ms: TimestampMs,
    /// Whether the other nodes have yet to hear of it.
    #[serde(skip)]
    pub(crate) is_new: bool,
}

/// Returns the key of a pusher's status.
pub(crate) fn status_key(pusher: &Pusher) -> String {
    pusher
        .channel
        .clone()
        .unwrap_or_else(|| channel_of(&format!("{} {} {}", pusher.user, pusher.app_id, pusher.pushkey)))
}

/// The statuses of pushers. Strangers cannot add any.
pub(crate) struct Statuses {
    by_key: Mutex<LruCache<String, Status>>,
    /// The last unconfirmed notification of each channel.
    pub(crate) rings: Mutex<HashMap<String, Ring>>,
    pub(crate) rung: Notify,
}

impl Default for Statuses {
    fn default() -> Self {
        Self {
            by_key: Mutex::new(LruCache::sparse(STATUSES_MAX)),
            rings: Mutex::default(),
            rung: Notify::new(),
        }
    }
}

impl Statuses {
    pub(crate) fn get(&self, key: &str) -> Status {
        self.by_key.lock().peek(key).copied().unwrap_or_default()
    }

    pub(crate) fn change(&self, key: &str, change: impl FnOnce(&mut Status)) {
        change(self.by_key.lock().get_or_insert_mut(key.to_owned(), Status::default));
    }

    /// Notes that a device was notified.
    pub(crate) fn expect_activity(&self, channel: &str, user: &str, device: &str, at_ms: TimestampMs) {
        let (channel, user, device) = (channel.to_owned(), user.to_owned(), device.to_owned());
        self.watch([Ring { channel, user, device, at_ms, is_new: true }]);
    }

    pub(crate) fn watch(&self, new: impl IntoIterator<Item = Ring>) {
        let mut rings = self.rings.lock();
        let room = RINGS_MAX.saturating_sub(rings.len());
        rings.extend(new.into_iter().take(room).map(|ring| (ring.channel.clone(), ring)));
        self.rung.notify_one();
    }
}
