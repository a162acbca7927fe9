//! How long transactions are stored.

use alphorn_model::{Position, UserId};
use rusqlite::Connection;

use super::*;
use crate::schema;

const HOUR_MS: u64 = 60 * 60_000;

fn transaction(id: &str) -> Transaction {
    let user = UserId::parse("@alice:here.test").unwrap();
    Transaction { user, device: "PHONE".to_owned(), id: id.to_owned() }
}

fn write(connection: &Connection, seq: u64, time: TimestampMs) -> Write<'_> {
    let (origin, pos) = (crate::index::Origin::Log, Position::new(seq, 0));
    Write { connection, seq, node: 1, origin, pos, time, subject: "@alice:here.test", transactions: None }
}

/// Sends a message in the record with the number `time`.
fn send(connection: &Connection, time: TimestampMs, id: &str) {
    store(&write(connection, time, time), 7, &transaction(id), "m.room.message").unwrap();
    delete_old(&write(connection, time, time)).unwrap();
}

fn find(connection: &Connection, transaction: &Transaction, room: i64, what: &str) -> Option<u64> {
    Reader::new(connection, None).transaction_position(transaction, room, what).unwrap().map(Position::seq)
}

/// Returns when a message was sent.
fn known(connection: &Connection, id: &str) -> Option<TimestampMs> {
    find(connection, &transaction(id), 7, "m.room.message")
}

fn count(connection: &Connection) -> usize {
    connection.query_row("SELECT count(*) FROM transactions", [], |row| row.get(0)).unwrap()
}

#[test]
fn a_transaction_is_known_for_two_days() {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    send(&connection, 100 * HOUR_MS, "a");
    send(&connection, 148 * HOUR_MS, "b");
    assert_eq!(known(&connection, "a"), Some(100 * HOUR_MS));
    send(&connection, 148 * HOUR_MS + 1, "c");
    assert_eq!(known(&connection, "a"), None);
    assert_eq!(known(&connection, "b"), Some(148 * HOUR_MS));
}

#[test]
fn different_requests_can_share_an_id() {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    let id = "an id that is longer than the start of the key 1";
    send(&connection, HOUR_MS, id);
    assert_eq!(known(&connection, &id.replace('1', "2")), None);
    assert_eq!(find(&connection, &transaction(id), 7, "$said"), None);
    assert_eq!(find(&connection, &transaction(id), 8, "m.room.message"), None);
    let on_laptop = Transaction { device: "LAPTOP".to_owned(), ..transaction(id) };
    let of_bob = Transaction { user: UserId::parse("@bob:here.test").unwrap(), ..transaction(id) };
    for other in [on_laptop, of_bob] {
        assert_eq!(find(&connection, &other, 7, "m.room.message"), None);
    }
    store(&write(&connection, 2 * HOUR_MS, HOUR_MS), 7, &transaction(id), "$said").unwrap();
    assert_eq!(known(&connection, id), Some(HOUR_MS));
}

#[test]
fn a_new_device_does_not_continue_the_transactions_of_a_deleted_one() {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    send(&connection, 1, "a");
    forget_device(&write(&connection, 2, 2), "LAPTOP").unwrap();
    assert_eq!(known(&connection, "a"), Some(1));
    forget_device(&write(&connection, 3, 3), "PHONE").unwrap();
    assert_eq!(known(&connection, "a"), None);
    send(&connection, 4, "a");
    assert_eq!(known(&connection, "a"), Some(4));
}

#[test]
fn old_transactions_are_deleted_a_few_at_a_time() {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    for number in 0..100 {
        send(&connection, HOUR_MS, &format!("old{number}"));
    }
    send(&connection, 100 * HOUR_MS, "new0");
    assert_eq!(count(&connection), 100 + 1 - DELETED_MAX);
    for number in 1..40 {
        send(&connection, 100 * HOUR_MS, &format!("new{number}"));
    }
    assert_eq!(count(&connection), 40);
    // A clock that was set back does no harm.
    send(&connection, 0, "early");
    assert_eq!(known(&connection, "early"), Some(0));
    assert_eq!(count(&connection), 41);
}

#[test]
fn finding_old_transactions_uses_the_index() {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    let mut statement = connection.prepare(&format!("EXPLAIN QUERY PLAN {DELETE_OLD}")).unwrap();
    let steps: Vec<String> =
        statement.query_map((0, 4), |row| row.get(3)).unwrap().collect::<rusqlite::Result<_>>().unwrap();
    assert!(steps.iter().any(|step| step.contains("transactions_by_time (time<?)")), "{steps:?}");
    let slow = |step: &String| step.contains("SCAN") || step.contains("TEMP B-TREE");
    assert!(!steps.iter().any(slow), "{steps:?}");
}
