//! The presence of a user, computed from the syncs and activity of their devices.
//! Specification: Client-Server API, "Presence", "Last active ago", "Idle timeout".

use alphorn_model::TimestampMs;
use serde::{Deserialize, Serialize};

/// A device that has not synced for this long is offline. It is longer than the longest long poll.
const OFFLINE_AFTER_MS: TimestampMs = 150_000;

/// A user without activity for this long is idle.
const IDLE_AFTER_MS: TimestampMs = 5 * 60_000;

/// Activity within this time of the last one is ignored, because it makes no visible difference.
const ACTIVITY_INTERVAL_MS: TimestampMs = 20_000;

/// A user of another server is offline if that server says nothing for this long. Servers repeat presence before.
const REMOTE_OFFLINE_AFTER_MS: TimestampMs = 30 * 60_000;

/// Most devices of one user. A further one replaces the one that synced least recently.
const DEVICES_MAX: usize = 10;

/// A presence state. Specification: Client-Server API, "Presence".
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PresenceState {
    /// Online and active.
    Online,
    /// Online but idle.
    Unavailable,
    /// Offline.
    #[default]
    Offline,
}

impl PresenceState {
    /// The name in events.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Online => "online",
            Self::Unavailable => "unavailable",
            Self::Offline => "offline",
        }
    }

    /// Parses the name in events.
    #[must_use]
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Online, Self::Unavailable, Self::Offline].into_iter().find(|state| state.as_str() == name)
    }
}

#[derive(Debug, Clone)]
struct Device {
    /// Empty for the state that the user set for all devices.
    id: String,
    state: PresenceState,
    last_sync_ms: TimestampMs,
}

/// A user's presence.
#[derive(Debug, Clone, Default)]
pub struct Presence {
    /// The state.
    pub state: PresenceState,
    /// The status message.
    pub status_msg: Option<String>,
    /// When the user was last active, in milliseconds since the Unix epoch.
    pub last_active_ms: TimestampMs,
    /// The number of the last change on this node.
    pub version: u64,
    devices: Vec<Device>,
    /// For a user of another server, until when the state is valid.
    remote_until_ms: Option<TimestampMs>,
}

/// The functions that change a presence return true if others see a difference.
impl Presence {
    /// Records that a device syncs and sets a state. A sync is not activity, but coming online is.
    pub(super) fn record_sync(&mut self, device_id: &str, state: PresenceState, now: TimestampMs) -> bool {
        let is_known = self.devices.iter().any(|device| device.id == device_id);
        if state == PresenceState::Offline && !is_known {
            // The client only syncs in the background. The state that the user set for all devices stays.
            return self.update(now);
        }
        // The state for all devices is valid until a device sets another one.
        self.devices.retain(|device| !device.id.is_empty() || device.state == state);
        if state == PresenceState::Offline {
            self.devices.retain(|device| device.id != device_id);
            return self.update(now);
        }
        let device = self.touch_device(device_id, now);
        let came_online = device.state != PresenceState::Online && state == PresenceState::Online;
        device.state = state;
        if came_online || self.last_active_ms == 0 {
            self.last_active_ms = now;
        }
        self.update(now) | self.is_unannounced()
    }

    /// Sets the state for all devices, and the status message.
    pub(super) fn set_status(
        &mut self,
        state: PresenceState,
        status_msg: Option<String>,
        now: TimestampMs,
    ) -> bool {
        self.touch_device("", now);
        self.devices.iter_mut().for_each(|device| device.state = state);
        if state == PresenceState::Online || self.last_active_ms == 0 {
            self.last_active_ms = now;
        }
        let message_changed = self.status_msg != status_msg;
        self.status_msg = status_msg;
        self.update(now) | message_changed | self.is_unannounced()
    }

    /// Records that the user is active on a device, which ends being idle. Users who do not sync, or set themselves
    /// offline, stay offline.
    pub(super) fn record_activity(&mut self, device_id: &str, now: TimestampMs) -> bool {
        let device = self.devices.iter_mut().find(|device| device.id == device_id);
        if let Some(device) = device.filter(|device| device.state == PresenceState::Unavailable) {
            device.state = PresenceState::Online;
        }
        self.last_active_ms = now;
        self.update(now)
    }

    /// Sets the presence that another server reports for its user.
    pub(super) fn set_remote(
        &mut self,
        state: PresenceState,
        status_msg: Option<String>,
        last_active_ago_ms: Option<TimestampMs>,
        now: TimestampMs,
    ) -> bool {
        let changed = self.state != state || self.status_msg != status_msg || self.is_unannounced();
        (self.state, self.status_msg) = (state, status_msg);
        self.last_active_ms = last_active_ago_ms.map_or(self.last_active_ms, |ago| now.saturating_sub(ago));
        self.remote_until_ms = Some(now + REMOTE_OFFLINE_AFTER_MS);
        changed
    }

    /// Returns true if further activity would make no visible difference.
    pub(super) const fn is_recently_active(&self, now: TimestampMs) -> bool {
        !matches!(self.state, PresenceState::Unavailable) && now < self.last_active_ms + ACTIVITY_INTERVAL_MS
    }

    /// Returns true if others have not received this presence yet.
    const fn is_unannounced(&self) -> bool {
        self.version == 0
    }

    /// Computes the state from the devices.
    pub(super) fn update(&mut self, now: TimestampMs) -> bool {
        if let Some(until) = self.remote_until_ms {
            return now >= until && std::mem::take(&mut self.state) != PresenceState::Offline;
        }
        self.devices.retain(|device| now < device.last_sync_ms + OFFLINE_AFTER_MS);
        let any = |state| self.devices.iter().any(|device| device.state == state);
        let is_idle = now >= self.last_active_ms + IDLE_AFTER_MS;
        let state = match (any(PresenceState::Online), any(PresenceState::Unavailable)) {
            (true, _) if !is_idle => PresenceState::Online,
            (true, _) | (_, true) => PresenceState::Unavailable,
            _ => PresenceState::Offline,
        };
        std::mem::replace(&mut self.state, state) != state
    }

    /// Finds or adds a device, and sets the time of its last sync.
    fn touch_device(&mut self, device_id: &str, now: TimestampMs) -> &mut Device {
        let index = self.devices.iter().position(|device| device.id == device_id);
        let mut device = match index {
            Some(index) => self.devices.swap_remove(index),
            None => Device { id: device_id.to_owned(), state: PresenceState::Offline, last_sync_ms: now },
        };
        device.last_sync_ms = now;
        if self.devices.len() >= DEVICES_MAX {
            self.devices.sort_unstable_by_key(|device| std::cmp::Reverse(device.last_sync_ms));
            self.devices.truncate(DEVICES_MAX - 1);
        }
        // Most users have one device, and a vector would reserve space for four.
        self.devices.reserve_exact(1);
        self.devices.push_mut(device)
    }
}

#[cfg(test)]
mod tests;
