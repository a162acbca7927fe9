//! The presence that results from the syncs and activity of devices.

use super::PresenceState::{Offline, Online, Unavailable};
use super::*;

const START: TimestampMs = 1_000_000_000;
const MINUTE: TimestampMs = 60_000;

/// A presence that others have received.
fn announced() -> Presence {
    Presence { version: 1, ..Presence::default() }
}

/// Syncs every half minute for some minutes.
fn sync(presence: &mut Presence, device: &str, state: PresenceState, from: u64, minutes: u64) {
    for step in 0..minutes * 2 {
        let now = START + from * MINUTE + step * MINUTE / 2;
        presence.record_sync(device, state, now);
        presence.update(now);
    }
}

#[test]
fn a_user_who_only_syncs_becomes_idle() {
    let mut presence = announced();
    sync(&mut presence, "A", Online, 0, 4);
    assert_eq!((presence.state, presence.last_active_ms), (Online, START));
    sync(&mut presence, "A", Online, 4, 3);
    assert_eq!(presence.state, Unavailable);
    assert!(presence.record_activity("A", START + 7 * MINUTE), "activity ends being idle");
    assert_eq!((presence.state, presence.last_active_ms), (Online, START + 7 * MINUTE));
}

#[test]
fn a_user_without_syncs_goes_offline() {
    let mut presence = announced();
    presence.record_sync("A", Online, START);
    assert!(!presence.update(START + 2 * MINUTE));
    assert!(presence.update(START + 3 * MINUTE));
    assert_eq!(presence.state, Offline);
    assert!(presence.record_sync("A", Online, START + 20 * MINUTE));
    assert_eq!((presence.state, presence.last_active_ms), (Online, START + 20 * MINUTE));
}

#[test]
fn a_user_is_online_if_any_device_is() {
    let mut presence = announced();
    presence.record_sync("DESK", Online, START);
    assert!(!presence.record_sync("PHONE", Unavailable, START + 1));
    assert_eq!(presence.state, Online);
    assert!(presence.record_sync("DESK", Unavailable, START + 2));
    assert_eq!(presence.state, Unavailable);
    assert!(presence.record_sync("PHONE", Online, START + 3));
    assert_eq!((presence.state, presence.last_active_ms), (Online, START + 3));
}

#[test]
fn activity_does_not_reveal_users_who_set_themselves_offline() {
    let mut presence = announced();
    presence.record_sync("A", Online, START);
    assert!(presence.set_status(Offline, Some("away".to_owned()), START + 1));
    assert!(!presence.record_activity("A", START + 2));
    assert!(!presence.record_activity("B", START + 3));
    assert_eq!((presence.state, presence.last_active_ms), (Offline, START + 3));
    assert!(presence.set_status(Offline, None, START + 4), "a new status message is a change");
    assert!(presence.set_status(Online, None, START + 5));
    assert_eq!(presence.state, Online);
}

#[test]
fn the_latest_state_of_a_device_is_effective_immediately() {
    let mut presence = announced();
    assert!(presence.set_status(Online, None, START));
    assert!(presence.record_sync("A", Unavailable, START + 1));
    assert_eq!(presence.state, Unavailable);
    assert!(presence.set_status(Online, None, START + 2));
    assert!(presence.record_sync("A", Offline, START + 3));
    assert_eq!(presence.state, Offline);
    presence.record_sync("B", Online, START + 4);
    assert!(!presence.record_sync("A", Offline, START + 5), "the user is online on another device");
    assert!(!Presence::default().record_sync("A", Offline, START));
    let mut presence = announced();
    presence.set_status(Online, None, START);
    assert!(!presence.record_sync("A", Offline, START + 1), "a background sync does not change the status");
}

#[test]
fn users_who_never_synced_are_not_announced() {
    let mut presence = Presence::default();
    assert!(!presence.record_activity("A", START));
    assert!(!presence.update(START + 1), "an unknown user stays offline");
    assert!(presence.record_sync("A", Unavailable, START + 2));
    assert!(Presence::default().set_status(Offline, None, START));
}

#[test]
fn the_number_of_devices_is_limited() {
    let mut presence = announced();
    for number in 0..100 {
        presence.record_sync(&format!("D{number}"), Online, START + number);
    }
    assert_eq!(presence.devices.len(), DEVICES_MAX);
    assert_eq!(presence.state, Online);
}
