//! Tests of lost, repeated and evicted responses.

use std::sync::Arc;

use super::{
    BYTES_MAX, CONNECTIONS_OF_USER_MAX, ConnectionDelta, ConnectionKey, ConnectionState, ConnectionTable,
    SentRoom,
};
use crate::sliding::required_state::RequiredState;

fn key(user: &str, conn_id: &str) -> ConnectionKey {
    ConnectionKey { user: user.to_owned(), device: "D".to_owned(), conn_id: conn_id.to_owned() }
}

fn sent(members: usize) -> SentRoom {
    SentRoom {
        sent_until: None,
        timeline_limit: 1,
        required_state: Arc::new(RequiredState::default()),
        members: vec![0; members].into(),
    }
}

fn changes(seq: u64, rooms: &[i64]) -> ConnectionDelta {
    let rooms = rooms.iter().map(|room| (*room, Some(sent(1)))).collect();
    ConnectionDelta { seq, rooms, ..ConnectionDelta::default() }
}

fn store_response(
    connections: &ConnectionTable,
    key: &ConnectionKey,
    from: u64,
    state: &Arc<ConnectionState>,
    changes: ConnectionDelta,
) -> Option<u64> {
    connections.store_response(key, from, state, changes).map(|state_ref| state_ref.number)
}

fn resume(connections: &ConnectionTable, key: &ConnectionKey, pos: u64) -> Option<Arc<ConnectionState>> {
    connections.resume(key, pos).map(|resumed| resumed.state)
}

fn rooms(state: &ConnectionState) -> Vec<i64> {
    let mut rooms: Vec<_> = state.rooms.keys().copied().collect();
    rooms.sort_unstable();
    rooms
}

#[test]
fn a_pos_can_be_repeated_until_the_next_one_is_used() {
    let connections = ConnectionTable::default();
    let (key, start) = (key("@a:x", "c"), Arc::default());
    let one = store_response(&connections, &key, 0, &start, changes(1, &[1])).unwrap();
    let state = resume(&connections, &key, one).unwrap();
    assert_eq!((state.seq, rooms(&state)), (1, vec![1]));
    // The response to this request is lost, and the client repeats it.
    let lost = store_response(&connections, &key, one, &state, changes(2, &[2])).unwrap();
    let repeated = resume(&connections, &key, one).unwrap();
    assert_eq!((repeated.seq, rooms(&repeated)), (1, vec![1]));
    let received = store_response(&connections, &key, one, &repeated, changes(3, &[2, 3])).unwrap();
    let state = resume(&connections, &key, received).unwrap();
    assert_eq!((state.seq, rooms(&state)), (3, vec![1, 2, 3]));
    assert!(resume(&connections, &key, one).is_none());
    assert!(resume(&connections, &key, lost).is_none());
    // A response that was built from an outdated state is discarded.
    assert!(store_response(&connections, &key, one, &repeated, changes(4, &[])).is_none());
}

#[test]
fn the_client_can_continue_with_any_response_to_a_request() {
    let connections = ConnectionTable::default();
    let (key, start) = (key("@a:x", "c"), Arc::default());
    let first = store_response(&connections, &key, 0, &start, changes(1, &[1])).unwrap();
    let second = store_response(&connections, &key, 0, &start, changes(2, &[2])).unwrap();
    let state = resume(&connections, &key, first).unwrap();
    assert_eq!(rooms(&state), [1]);
    assert!(resume(&connections, &key, second).is_none());
}

#[test]
fn a_new_connection_replaces_the_old_one() {
    let connections = ConnectionTable::default();
    let (key, start) = (key("@a:x", "c"), Arc::default());
    let one = store_response(&connections, &key, 0, &start, changes(1, &[1])).unwrap();
    resume(&connections, &key, one).unwrap();
    let new = store_response(&connections, &key, 0, &start, changes(2, &[2])).unwrap();
    assert!(resume(&connections, &key, one).is_none());
    assert_eq!(rooms(&resume(&connections, &key, new).unwrap()), [2]);
    assert_eq!(connections.size().0, 1);
}

#[test]
fn each_connection_has_its_own_state() {
    let connections = ConnectionTable::default();
    let start = Arc::default();
    let one = store_response(&connections, &key("@a:x", "c"), 0, &start, changes(1, &[1])).unwrap();
    let two = store_response(&connections, &key("@a:x", "d"), 0, &start, changes(1, &[2])).unwrap();
    assert!(resume(&connections, &key("@a:x", "d"), one).is_none());
    assert!(resume(&connections, &key("@b:x", "c"), one).is_none());
    assert!(resume(&connections, &key("@a:x", "d"), two).is_some());
}

#[test]
fn users_evict_only_their_own_connections() {
    let connections = ConnectionTable::default();
    let start = Arc::default();
    let other = store_response(&connections, &key("@b:x", "c"), 0, &start, changes(1, &[])).unwrap();
    let first = store_response(&connections, &key("@a:x", "first"), 0, &start, changes(1, &[])).unwrap();
    for count in 0..CONNECTIONS_OF_USER_MAX {
        store_response(&connections, &key("@a:x", &count.to_string()), 0, &start, changes(1, &[])).unwrap();
    }
    assert!(resume(&connections, &key("@a:x", "first"), first).is_none());
    assert!(resume(&connections, &key("@b:x", "c"), other).is_some());
    assert_eq!(connections.size().0, CONNECTIONS_OF_USER_MAX + 1);
}

#[test]
fn the_total_size_is_limited() {
    let connections = ConnectionTable::default();
    let start = Arc::default();
    let large =
        || ConnectionDelta { rooms: vec![(1, Some(sent(BYTES_MAX / 8 / 3)))], ..ConnectionDelta::default() };
    let first = store_response(&connections, &key("@a:x", "c"), 0, &start, large()).unwrap();
    for user in ["@b:x", "@c:x", "@d:x"] {
        store_response(&connections, &key(user, "c"), 0, &start, large()).unwrap();
    }
    let (count, bytes) = connections.size();
    assert!(count < 4 && bytes <= BYTES_MAX, "{count} connections have {bytes} bytes");
    assert!(resume(&connections, &key("@a:x", "c"), first).is_none());
}

#[test]
fn the_version_changes_with_everything_except_the_position() {
    let connections = ConnectionTable::default();
    let (key, start) = (key("@a:x", "c"), Arc::default());
    let first = connections.store_response(&key, 0, &start, changes(1, &[1])).unwrap();
    let resumed = connections.resume(&key, first.number).unwrap();
    assert!(resumed.changed && resumed.state.version == first.version);
    // More of the same room, with new members, and then no changes.
    for seq in [2, 3] {
        let state = connections.state(&key).unwrap();
        let more = ConnectionDelta { rooms: vec![(1, Some(sent(9)))], ..changes(seq, &[]) };
        let state_ref =
            connections.store_response(&key, last_number(&connections, &key), &state, more).unwrap();
        assert_eq!(state_ref.version, first.version);
        assert!(!connections.resume(&key, state_ref.number).unwrap().changed);
    }
    for (seq, change) in [
        (4, vec![(2, Some(sent(1)))]),
        (5, vec![(1, Some(SentRoom { sent_until: Some(3), ..sent(1) }))]),
        (6, vec![(1, Some(SentRoom { timeline_limit: 20, ..sent(1) }))]),
        (7, vec![(2, None)]),
    ] {
        let state = connections.state(&key).unwrap();
        let changes = ConnectionDelta { rooms: change, ..changes(seq, &[]) };
        let state_ref =
            connections.store_response(&key, last_number(&connections, &key), &state, changes).unwrap();
        assert_eq!(state_ref.version, state_ref.number);
        assert!(connections.resume(&key, state_ref.number).unwrap().changed);
    }
}

/// Returns the number that the client has sent last.
fn last_number(connections: &ConnectionTable, key: &ConnectionKey) -> u64 {
    connections.0.lock().connections.peek(key).unwrap().number
}
