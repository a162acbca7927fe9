//! Typing and presence: in-memory state of this node, never written to the log. Each node counts its changes, and the
//! ephemeral part of a sync token is such a number.

mod delays;
mod presence;
mod replication;

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use alphorn_model::{OwnedUserId, TimestampMs};
use parking_lot::RwLock;
use tokio::sync::Notify;

use crate::{
    Notifier, Priority, Topic,
    notifier::{Kind, Urgency},
};

pub use presence::{Presence, PresenceState};
pub use replication::EphemeralUpdate;

/// Most users who are shown as typing in one room.
const TYPING_USERS_MAX: usize = 200;

/// Most rooms with typing state, and most users with presence.
const ENTRIES_MAX: usize = 100_000;

/// The users who are typing in one room.
#[derive(Default)]
struct Typing {
    until_ms: HashMap<OwnedUserId, TimestampMs>,
    /// The number of the last change.
    version: u64,
}

/// Typing and presence, as known to this node.
pub struct EphemeralState {
    node_run: u32,
    notifier: Arc<Notifier>,
    changes: AtomicU64,
    followers: Notify,
    typing_by_room: RwLock<HashMap<String, Typing>>,
    presence_by_user: RwLock<HashMap<String, Presence>>,
    /// Users by the number of their last presence change, to find recent changes quickly.
    presence_order: RwLock<BTreeMap<u64, String>>,
    outbox: replication::Outbox,
    delays: delays::Delays,
}

impl EphemeralState {
    pub(crate) fn new(node_run: u32, notifier: Arc<Notifier>) -> Self {
        Self {
            node_run,
            notifier,
            changes: AtomicU64::new(1),
            followers: Notify::new(),
            typing_by_room: RwLock::default(),
            presence_by_user: RwLock::default(),
            presence_order: RwLock::default(),
            outbox: replication::Outbox::default(),
            delays: delays::Delays::default(),
        }
    }

    /// Identifies this run of this node. Change numbers of another run have no meaning here.
    #[must_use]
    pub const fn node_run(&self) -> u32 {
        self.node_run
    }

    /// The number of the latest change.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.changes.load(Ordering::Acquire)
    }

    fn next_change(&self) -> u64 {
        let change = self.changes.fetch_add(1, Ordering::AcqRel) + 1;
        self.followers.notify_waiters();
        change
    }

    /// Waits for a change after `position`.
    pub async fn wait_changed_after(&self, position: u64) {
        loop {
            let notified = self.followers.notified();
            if self.position() > position {
                return;
            }
            notified.await;
        }
    }

    /// At most `limit` rooms in which typing changed after the change `since`.
    #[must_use]
    pub fn typing_rooms_since(&self, since: u64, limit: usize) -> Vec<String> {
        let rooms = self.typing_by_room.read();
        let changed = rooms.iter().filter(|(_, typing)| typing.version > since);
        changed.map(|(room, _)| room.clone()).take(limit).collect()
    }

    /// Sets how long a user is shown as typing in a room; `None` if the user stopped typing.
    pub fn set_typing(
        &self,
        room: &str,
        user: OwnedUserId,
        for_ms: Option<TimestampMs>,
        now_ms: TimestampMs,
    ) {
        self.outbox.publish(|| EphemeralUpdate::Typing { room: room.to_owned(), user: user.clone(), for_ms });
        self.set_typing_until(room, user, for_ms.map(|for_ms| now_ms + for_ms));
    }

    /// Sends the users who are typing in a room again to the clients of this node, so that their next sync has the room.
    pub fn repeat_typing(&self, room: &str) {
        let mut rooms = self.typing_by_room.write();
        if rooms.contains_key(room) || rooms.len() < ENTRIES_MAX {
            rooms.entry(room.to_owned()).or_default().version = self.next_change();
            drop(rooms);
            self.notifier.notify(&Topic::room(room), Urgency::Now(Priority::Ordinary));
        }
    }

    fn set_typing_until(&self, room: &str, user: OwnedUserId, until_ms: Option<TimestampMs>) {
        let mut rooms = self.typing_by_room.write();
        if !rooms.contains_key(room) && (until_ms.is_none() || rooms.len() >= ENTRIES_MAX) {
            return;
        }
        let typing = rooms.entry(room.to_owned()).or_default();
        let changed = match until_ms {
            Some(until) if typing.until_ms.len() < TYPING_USERS_MAX => {
                typing.until_ms.insert(user.clone(), until).is_none()
            }
            Some(_) => false,
            None => typing.until_ms.remove(&user).is_some(),
        };
        if !changed {
            return;
        }
        typing.version = self.next_change();
        drop(rooms);

        if until_ms.is_some() {
            // The writer's client is about to encrypt, and must not wait for the members and devices that are gathered.
            self.notifier.notify(&Topic::user(user.as_str()), Urgency::Now(Priority::Conversation));
            self.notifier.notify(&Topic::room(room), Urgency::NowIfRare(Kind::Typing));
        } else {
            self.notifier.notify(&Topic::room(room), Urgency::Gathered);
        }
    }

    /// The users who are typing in a room, and the number of the last change; `None` if nobody has typed since the start.
    #[must_use]
    pub fn typing(&self, room: &str) -> Option<(Vec<OwnedUserId>, u64)> {
        let rooms = self.typing_by_room.read();
        let typing = rooms.get(room)?;
        let mut users: Vec<_> = typing.until_ms.keys().cloned().collect();
        users.sort_unstable();
        Some((users, typing.version))
    }

    /// Removes users whose typing timed out. Must be called about every second.
    pub(crate) fn expire_typing(&self, now_ms: TimestampMs) {
        let mut changed = Vec::new();
        for (room, typing) in self.typing_by_room.write().iter_mut() {
            let before = typing.until_ms.len();
            typing.until_ms.retain(|_, until| *until > now_ms);
            if typing.until_ms.len() != before {
                typing.version = self.next_change();
                changed.push(Topic::room(room));
            }
        }
        changed.iter().for_each(|room| self.notifier.notify(room, Urgency::Gathered));
    }

    pub(crate) fn is_anybody_typing(&self) -> bool {
        self.typing_by_room.read().values().any(|typing| !typing.until_ms.is_empty())
    }

    /// The presence of a user, as known to this node.
    #[must_use]
    pub fn presence(&self, user: &str) -> Option<Presence> {
        self.presence_by_user.read().get(user).cloned()
    }

    /// Presence that changed after the change `since`, latest first, at most `limit` users.
    #[must_use]
    pub fn presence_since(&self, since: u64, limit: usize) -> Vec<(String, Presence)> {
        let presence_by_user = self.presence_by_user.read();
        let changes = self.presence_order.read();
        changes
            .range(since.saturating_add(1)..)
            .rev()
            .filter_map(|(_, user)| Some((user.clone(), presence_by_user.get(user)?.clone())))
            .take(limit)
            .collect()
    }

    /// The number of the latest change of presence.
    #[must_use]
    pub fn last_presence_change(&self) -> u64 {
        self.presence_order.read().last_key_value().map_or(0, |(change, _)| *change)
    }

    /// Returns true if the presence of more than `count` users changed after the change `since`.
    #[must_use]
    pub fn has_more_presence_changes(&self, since: u64, count: usize) -> bool {
        self.presence_order.read().range(since.saturating_add(1)..).nth(count).is_some()
    }

    /// The presence of a user, if it changed after the change `since`.
    #[must_use]
    pub fn changed_presence(&self, user: &str, since: u64) -> Option<Presence> {
        self.presence_by_user.read().get(user).filter(|presence| presence.version > since).cloned()
    }

    /// Records that a device syncs, with the presence that it sets. Returns true if the user's presence changed; the
    /// caller then notifies the rooms.
    pub fn record_sync(&self, user: &str, device: &str, state: PresenceState, now_ms: TimestampMs) -> bool {
        self.outbox.publish_sync(user, device, state);
        self.change_presence(user, |presence| presence.record_sync(device, state, now_ms))
    }

    /// Sets the presence and status message of a user, for all devices. Returns true if the presence changed; the caller
    /// then notifies the rooms.
    pub fn set_status(
        &self,
        user: &str,
        state: PresenceState,
        status_msg: Option<String>,
        now_ms: TimestampMs,
    ) -> bool {
        self.outbox.publish(|| EphemeralUpdate::Said {
            user: user.to_owned(),
            state,
            status_msg: status_msg.clone(),
        });
        self.change_presence(user, |presence| presence.set_status(state, status_msg, now_ms))
    }

    /// Records that a user is active. Returns true if the user's presence changed; the caller then notifies the rooms.
    pub fn record_activity(&self, user: &str, device: &str, now_ms: TimestampMs) -> bool {
        let is_recent = |presence: &Presence| presence.is_recently_active(now_ms);
        if self.presence_by_user.read().get(user).is_some_and(is_recent) {
            return false;
        }
        self.outbox.publish(|| EphemeralUpdate::Acted { user: user.to_owned(), device: device.to_owned() });
        self.change_presence(user, |presence| presence.record_activity(device, now_ms))
    }

    /// Half of the entries are reserved for the users of this server.
    fn has_space_for_remote(&self, user: &str) -> bool {
        let presence_by_user = self.presence_by_user.read();
        presence_by_user.len() < ENTRIES_MAX / 2 || presence_by_user.contains_key(user)
    }

    fn change_presence(&self, user: &str, change: impl FnOnce(&mut Presence) -> bool) -> bool {
        let mut presence_by_user = self.presence_by_user.write();
        if !presence_by_user.contains_key(user) && presence_by_user.len() >= ENTRIES_MAX {
            return false;
        }
        let presence = presence_by_user.entry(user.to_owned()).or_default();
        let changed = change(presence);
        if changed {
            self.set_version(user, presence);
        }
        drop(presence_by_user);
        if changed {
            self.notifier.notify(&Topic::user(user), Urgency::Now(Priority::Background));
        }
        changed
    }

    fn set_version(&self, user: &str, presence: &mut Presence) {
        let mut order = self.presence_order.write();
        order.remove(&presence.version);
        presence.version = self.next_change();
        order.insert(presence.version, user.to_owned());
    }

    /// Finds users who have become idle or gone offline, and returns them. Must be called from time to time.
    pub(crate) fn update_presence(&self, now_ms: TimestampMs) -> Vec<String> {
        let mut changed = Vec::new();
        for (user, presence) in self.presence_by_user.write().iter_mut() {
            if presence.update(now_ms) {
                self.set_version(user, presence);
                changed.push(user.clone());
            }
        }
        changed
    }
}
