//! Tests what is replicated, and how another node uses it.

use super::*;
use crate::sliding::connection::{ConnectionDelta, ConnectionTable};

fn key(conn_id: &str) -> ConnectionKey {
    ConnectionKey { user: "@a:x".to_owned(), device: "D".to_owned(), conn_id: conn_id.to_owned() }
}

fn state(kind: &str) -> Arc<RequiredState> {
    Arc::new(RequiredState::new([(kind.to_owned(), String::new())], "@a:x"))
}

fn example_state() -> ConnectionState {
    let (name, topic) = (state("m.room.name"), state("m.room.topic"));
    let sent = |sent_until, timeline_limit, state: &Arc<_>| SentRoom {
        sent_until,
        timeline_limit,
        required_state: Arc::clone(state),
        members: [7, 8].into(),
    };
    let rooms = [(1, sent(None, 20, &name)), (2, sent(Some(30), 1, &topic)), (3, sent(None, 1, &name))];
    ConnectionState {
        seq: 40,
        ephemeral: 9,
        version: 17,
        rooms: rooms.into(),
        account_data: ExtensionCoverage::Everything,
        receipts: ExtensionCoverage::Rooms(HashSet::from([1, 3])),
        typing: ExtensionCoverage::Nothing,
        required_states: vec![name, topic],
    }
}

#[test]
fn clients_can_continue_on_another_node() {
    let (key, replication) = (key("rooms"), Replication::default());
    replication.receive(&serialize(&key, 5, &example_state()).unwrap());
    // The previous node has sent further events of the same rooms.
    let state = replication.resume(&key, 5, 17, 44).unwrap();
    assert_eq!((state.seq, state.version, state.ephemeral), (44, 17, 0));
    let sent_until: Vec<_> = (1..=4).map(|room| state.received_until(room)).collect();
    assert_eq!(sent_until, [Some(44), Some(30), Some(44), None]);
    for (room, before) in example_state().rooms {
        let sent = state.rooms.get(&room).unwrap();
        assert_eq!(
            (sent.timeline_limit, &sent.required_state),
            (before.timeline_limit, &before.required_state),
            "{room}"
        );
        assert!(sent.members.is_empty(), "received members are not replicated");
    }
    assert_eq!(state.account_data, ExtensionCoverage::Everything);
    assert_eq!(state.receipts, example_state().receipts);
    assert_eq!(state.typing, ExtensionCoverage::Nothing);
    assert_eq!(state.required_states.len(), 2, "equal configurations are shared");
    // A client that did not receive the response repeats the request.
    assert!(replication.resume(&key, 5, 17, 44).is_some());
}

#[test]
fn unknown_states_are_not_resumed() {
    let (rooms, replication) = (key("rooms"), Replication::default());
    replication.receive(&serialize(&rooms, 5, &example_state()).unwrap());
    assert!(replication.resume(&rooms, 5, 18, 44).is_none(), "a version that was not received");
    assert!(replication.resume(&rooms, 6, 17, 44).is_none(), "another start of the node");
    assert!(replication.resume(&key("others"), 5, 17, 44).is_none());
    let half = br#"{"user":"@a:x","device":"D","conn_id":"rooms","run":5,"version":17}"#;
    for nonsense in [&b""[..], b"{}", b"[]", half] {
        replication.receive(nonsense);
    }
    assert!(replication.resume(&rooms, 5, 17, 44).is_none(), "the last message is incomplete");
    assert!(replication.resume(&rooms, 0, 0, 44).is_none());
}

#[test]
fn replicated_data_is_limited() {
    let replication = Replication::default();
    let mut large_state = example_state();
    let one = large_state.rooms.get(&1).cloned().unwrap();
    large_state.rooms = (0..100_000).map(|room| (room, one.clone())).collect();
    assert!(serialize(&key("much"), 5, &large_state).is_none());
    large_state.rooms.retain(|room, _| *room < 40_000);
    for count in 0..200 {
        let state = serialize(&key(&count.to_string()), 5, &large_state).unwrap();
        replication.receive(&state);
        // Receiving the same message again uses no more memory.
        replication.receive(&state);
    }
    let remote = replication.remote.lock();
    let sum: usize = remote.connections.iter().map(|(_, connection)| connection.bytes.len()).sum();
    assert_eq!(remote.size_bytes, sum);
    assert!(sum <= BYTES_MAX && sum > BYTES_MAX / 2, "{sum}");
}

#[test]
fn connections_are_queued_once_and_receive_a_new_number() {
    let (connections, replication) = (ConnectionTable::default(), Replication::default());
    replication.enqueue(&key("a"));
    assert!(replication.dequeue(9).is_empty(), "a single server does not queue connections");
    for conn_id in ["a", "b", "a"] {
        replication.enqueue(&key(conn_id));
    }
    assert_eq!(replication.dequeue(1), [key("a")]);
    replication.enqueue(&key("a"));
    assert_eq!(replication.dequeue(9), [key("b"), key("a")]);
    assert!(replication.dequeue(9).is_empty());

    let (number, imported) = connections.import(&key("a"), example_state());
    assert_eq!(imported.version, number);
    let changes = ConnectionDelta {
        seq: 50,
        account_data: imported.account_data.clone(),
        receipts: imported.receipts.clone(),
        ..ConnectionDelta::default()
    };
    let state_ref = connections.store_response(&key("a"), number, &imported, changes).unwrap();
    assert_eq!(state_ref.version, number);
    let resumed = connections.resume(&key("a"), state_ref.number).unwrap();
    assert_eq!(resumed.state.received_until(1), Some(50));
    assert!(resumed.changed, "the client has used a response of this node");
    assert!(!connections.resume(&key("a"), state_ref.number).unwrap().changed);
}
