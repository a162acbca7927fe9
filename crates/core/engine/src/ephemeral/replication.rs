//! Replicates typing, presence and restarts of delayed events between nodes. Best effort: lost updates do no harm.

use std::{collections::HashMap, time::Duration};

use alphorn_model::{OwnedUserId, TimestampMs};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::{sync::mpsc, time::Instant};

use super::{EphemeralState, PresenceState};

/// How often the syncs of a device are published, so that other nodes do not consider it offline.
const SYNC_PUBLISH_INTERVAL: Duration = Duration::from_secs(15);

/// Most devices whose last publication is remembered. The syncs of further ones are not published.
const PUBLISHED_DEVICES_MAX: usize = 50_000;

/// The longest typing timeout that is accepted from other nodes.
const TYPING_MS_MAX: TimestampMs = 120_000;

/// An update for the other nodes. Its serialised form is the format between nodes, also of other versions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "moment", rename_all = "snake_case")]
pub enum EphemeralUpdate {
    /// A user is typing, or stopped typing.
    Typing {
        /// The room.
        room: String,
        /// The user.
        user: OwnedUserId,
        /// The timeout in milliseconds; `None` if the user stopped.
        for_ms: Option<TimestampMs>,
    },
    /// A device syncs.
    Attended {
        /// The user.
        user: String,
        /// The device.
        device: String,
        /// The presence that the device sets.
        state: PresenceState,
    },
    /// A user set their presence.
    Said {
        /// The user.
        user: String,
        /// The presence.
        state: PresenceState,
        /// The status message.
        status_msg: Option<String>,
    },
    /// A user is active.
    Acted {
        /// The user.
        user: String,
        /// The device.
        device: String,
    },
    /// Another server reported the presence of its user.
    Reported {
        /// The user.
        user: String,
        /// The presence.
        state: PresenceState,
        /// The status message.
        status_msg: Option<String>,
        /// The milliseconds since the user was last active.
        last_active_ago_ms: Option<TimestampMs>,
    },
    /// A client restarted the delay of a delayed event.
    DelayRestarted {
        /// The id of the delayed event.
        id: String,
        /// Its delay in milliseconds.
        delay_ms: TimestampMs,
    },
}

/// Updates of this node for the others.
#[derive(Default)]
pub(super) struct Outbox {
    /// `None` on a single server.
    sender: Mutex<Option<mpsc::Sender<EphemeralUpdate>>>,
    /// When the sync of a device was last published, by user and device.
    published_syncs: Mutex<HashMap<(String, String), (PresenceState, Instant)>>,
}

impl Outbox {
    /// Publishes an update to the other nodes. If the queue is full, it is dropped.
    pub(super) fn publish(&self, update: impl FnOnce() -> EphemeralUpdate) {
        if let Some(sender) = &*self.sender.lock() {
            let _full = sender.try_send(update());
        }
    }

    /// Publishes that a device syncs, unless the other nodes were told recently.
    pub(super) fn publish_sync(&self, user: &str, device: &str, state: PresenceState) {
        if self.sender.lock().is_none() {
            return;
        }
        let mut published = self.published_syncs.lock();
        let now = Instant::now();
        let is_recent = |at: Instant| now < at + SYNC_PUBLISH_INTERVAL;
        let key = (user.to_owned(), device.to_owned());
        if published.get(&key).is_some_and(|(known, at)| *known == state && is_recent(*at)) {
            return;
        }
        if published.len() >= PUBLISHED_DEVICES_MAX {
            published.retain(|_, (_, at)| is_recent(*at));
        }
        if published.len() < PUBLISHED_DEVICES_MAX {
            published.insert(key, (state, now));
        }
        drop(published);
        self.publish(|| EphemeralUpdate::Attended {
            user: user.to_owned(),
            device: device.to_owned(),
            state,
        });
    }
}

impl EphemeralState {
    /// Sends the updates of this node to `sender` from now on, for the other nodes.
    pub fn connect_replication(&self, sender: mpsc::Sender<EphemeralUpdate>) {
        *self.outbox.sender.lock() = Some(sender);
    }

    /// Applies an update on this node and on the others. Returns the user whose rooms must be notified, if any.
    pub fn apply(&self, update: EphemeralUpdate, now_ms: TimestampMs) -> Option<String> {
        self.outbox.publish(|| update.clone());
        self.receive(update, now_ms)
    }

    /// Applies an update of another node. Returns the user whose rooms must be notified, if any.
    pub fn receive(&self, update: EphemeralUpdate, now_ms: TimestampMs) -> Option<String> {
        let (user, changed) = match update {
            EphemeralUpdate::Typing { room, user, for_ms } => {
                self.set_typing_until(&room, user, for_ms.map(|for_ms| now_ms + for_ms.min(TYPING_MS_MAX)));
                return None;
            }
            EphemeralUpdate::DelayRestarted { id, delay_ms } => {
                self.delays.restart(&id, delay_ms, now_ms);
                return None;
            }
            EphemeralUpdate::Attended { user, device, state } => {
                let changed =
                    self.change_presence(&user, |presence| presence.record_sync(&device, state, now_ms));
                (user, changed)
            }
            EphemeralUpdate::Said { user, state, status_msg } => {
                let changed =
                    self.change_presence(&user, |presence| presence.set_status(state, status_msg, now_ms));
                (user, changed)
            }
            EphemeralUpdate::Reported { user, state, status_msg, last_active_ago_ms: ago_ms } => {
                let changed = self.has_space_for_remote(&user)
                    && self
                        .change_presence(&user, |known| known.set_remote(state, status_msg, ago_ms, now_ms));
                (user, changed)
            }
            EphemeralUpdate::Acted { user, device } => {
                let changed =
                    self.change_presence(&user, |presence| presence.record_activity(&device, now_ms));
                (user, changed)
            }
        };
        changed.then_some(user)
    }
}
