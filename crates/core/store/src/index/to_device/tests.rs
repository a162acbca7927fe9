//! The limits of waiting to-device messages.

use rusqlite::Connection;

use super::*;
use crate::schema;

fn write(connection: &Connection, seq: Seq) -> Write<'_> {
    Write {
        transactions: None,
        connection,
        seq,
        node: 1,
        origin: crate::index::Origin::Log,
        pos: Position::new(seq, 0),
        time: 0,
        subject: "@alice:here.test",
    }
}

fn message(device: &str, n: u64) -> ToDeviceMessage {
    ToDeviceMessage {
        user: alphorn_model::UserId::parse("@bob:here.test").unwrap(),
        device: device.to_owned(),
        kind: "my.type".to_owned(),
        content: RawJson::of(&n).unwrap(),
    }
}

fn with_devices(devices: &[&str]) -> Connection {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    for device in devices {
        connection
            .execute("INSERT INTO devices VALUES ('@bob:here.test', ?1, NULL, 0, 0)", [device])
            .unwrap();
    }
    connection
}

fn waiting(connection: &Connection, device: &str) -> Vec<String> {
    let reader = Reader::new(connection, None);
    let found = reader.to_device("@bob:here.test", device, 0, 1_000, 1_000).unwrap();
    found.messages.iter().map(|message| message.content.get().to_owned()).collect()
}

fn from<'a>(connection: &'a Connection, seq: Seq, sender: &'a str) -> Write<'a> {
    Write { subject: sender, ..write(connection, seq) }
}

fn large(device: &str, bytes: usize) -> ToDeviceMessage {
    let content = RawJson::of(&"x".repeat(bytes)).unwrap();
    ToDeviceMessage { content, ..message(device, 0) }
}

fn totals(connection: &Connection) -> Vec<(String, u64, u64)> {
    let sql = "SELECT sender, messages, bytes FROM to_device_totals ORDER BY sender";
    let mut statement = connection.prepare(sql).unwrap();
    let rows = statement.query_map([], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?))).unwrap();
    rows.map(std::result::Result::unwrap).collect()
}

#[test]
fn only_the_sender_who_fills_an_inbox_loses_messages() {
    let connection = with_devices(&["A"]);
    send(&from(&connection, 1, "@friend:here.test"), None, &[message("A", 1)]).unwrap();
    let (flood, kilobytes) = (1_000, 50);
    for n in 2..flood {
        let sender = format!("@stranger{}:here.test", n % 8);
        send(&from(&connection, n, &sender), None, &[large("A", kilobytes << 10)]).unwrap();
    }
    assert_eq!(waiting(&connection, "A").iter().filter(|content| *content == "1").count(), 1);
    // The limits can be exceeded by what arrives between two checks.
    let soft = RECORDS_PER_TRIM * (kilobytes << 10) as u64;
    let bytes: Vec<_> = totals(&connection).into_iter().map(|(_, _, bytes)| bytes).collect();
    assert!(bytes.iter().sum::<u64>() <= INBOX_BYTES_MAX + soft, "{bytes:?}");
    assert!(bytes.iter().all(|bytes| *bytes <= SENDER_BYTES_MAX + soft));
    let owner = from(&connection, flood, "@bob:here.test");
    receive(&owner, "A", flood).unwrap();
    assert_eq!(totals(&connection), []);
}

#[test]
fn invented_senders_do_not_displace_the_messages_of_others() {
    let connection = with_devices(&["A"]);
    send(&from(&connection, 1, "@friend:here.test"), None, &[large("A", 60 << 10)]).unwrap();
    for n in 2..=11 * RECORDS_PER_TRIM {
        send(&from(&connection, n, &format!("@{n}:evil.test")), None, &[large("A", 50 << 10)]).unwrap();
    }
    let servers = Reader::new(&connection, None).inbox_by_server("@bob:here.test", "A").unwrap();
    assert!(servers.iter().any(|(server, ..)| server == "here.test"), "{servers:?}");
    assert!(servers.iter().map(|(.., bytes)| bytes).sum::<u64>() <= INBOX_BYTES_MAX, "{servers:?}");
}

#[test]
fn a_read_ends_between_records_and_within_its_limits() {
    let connection = with_devices(&["A"]);
    for n in 1..=5 {
        send(&write(&connection, n), None, &[message("A", n), message("A", n)]).unwrap();
    }
    let reader = Reader::new(&connection, None);
    let read = |after, limit| {
        let found = reader.to_device("@bob:here.test", "A", after, 9, limit).unwrap();
        (found.messages.len(), found.up_to)
    };
    assert_eq!(read(0, 100), (10, 9));
    assert_eq!(read(0, 10), (10, 9));
    assert_eq!(read(0, 9), (8, 4));
    assert_eq!(read(0, 4), (4, 2));
    assert_eq!(read(2, 3), (2, 3));
    assert_eq!(read(0, 1), (2, 1), "the first record is returned completely");
    assert_eq!(read(5, 1), (0, 9));
    for n in 11..=14 {
        send(&write(&connection, n), None, &[large("A", 400 << 10)]).unwrap();
    }
    let found = reader.to_device("@bob:here.test", "A", 10, 20, 100).unwrap();
    assert_eq!((found.messages.len(), found.up_to), (2, 12));
}

#[test]
fn acknowledged_messages_and_those_without_a_device_are_deleted() {
    let connection = with_devices(&["A"]);
    for n in 1..=4 {
        send(&write(&connection, n), None, &[message("A", n), message("GONE", n)]).unwrap();
    }
    let reader = Reader::new(&connection, None);
    assert!(reader.to_device("@bob:here.test", "GONE", 0, 1_000, 1_000).unwrap().messages.is_empty());
    let owner = Write { subject: "@bob:here.test", ..write(&connection, 5) };
    receive(&owner, "A", 2).unwrap();
    assert_eq!(waiting(&connection, "A"), ["3", "4"]);
}

#[test]
fn the_latest_transactions_of_each_device_are_stored() {
    let connection = with_devices(&[]);
    for n in 1..=10 {
        send(&write(&connection, n), Some(&("PHONE".to_owned(), format!("t{n}"))), &[]).unwrap();
    }
    let known = |device: &str, id: &str| {
        Reader::new(&connection, None).to_device_transaction("@alice:here.test", device, id).unwrap()
    };
    assert!(known("PHONE", "t1") && !known("LAPTOP", "t1"));
    trim(&write(&connection, 11), "to_device_transactions", ("@alice:here.test", "PHONE"), 3).unwrap();
    assert!(!known("PHONE", "t6") && known("PHONE", "t7") && known("PHONE", "t10"));
}
