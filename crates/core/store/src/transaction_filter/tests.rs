//! The filter never hides a stored transaction, and forgets expired ones.

use std::sync::Arc;

use alphorn_model::{LogEntry, Record, RecordSink as _, UserId, fact::Transaction};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{Reader, Store, Writer};

const HOUR_MS: u64 = 3_600_000;

fn transaction(seq: u64) -> Transaction {
    Transaction {
        user: UserId::parse("@anna:here.test").unwrap(),
        device: "D".to_owned(),
        id: seq.to_string(),
    }
}

/// Writes a record in the way of a single server, or of a node in a cluster.
fn append(writer: &mut Writer, is_cluster: bool, time: TimestampMs, fact: &Value) {
    let (aggregate, facts) = (json!({"room": "!one:here.test"}), [json!({"room": fact})]);
    let body = json!({"v": 1, "id": "id", "aggregate": aggregate, "node": 1, "time": time, "facts": facts})
        .to_string();
    let (seq, record): (_, Arc<Record>) =
        (writer.applied() + 1, Arc::new(serde_json::from_str(&body).unwrap()));
    if is_cluster {
        writer.apply(&[LogEntry { seq, record, body: body.into() }]).unwrap();
    } else {
        writer.append_batch(vec![record]).unwrap();
    }
    assert_eq!(writer.applied(), seq);
}

fn message(seq: u64) -> Value {
    let pdu = json!({"type": "m.x", "sender": "@anna:here.test", "content": {}});
    json!({"event": {"event_id": format!("${seq}"), "pdu": pdu, "placement": "timeline", "transaction": transaction(seq)}})
}

/// Returns how many transactions a reader finds, and how many the table has.
fn count(reader: &Reader<'_>) -> Result<(usize, usize)> {
    let is_found = |seq: &u64| reader.transaction(&transaction(*seq), 1, "m.x").unwrap().is_some();
    let stored = reader.all("SELECT 1 FROM transactions", [], |_| Ok(()))?.len();
    Ok(((1..=reader.applied()?).filter(is_found).count(), stored))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn readers_find_all_stored_transactions_despite_restarts_and_wrong_clocks(
        is_cluster: bool,
        steps in prop::collection::vec((0..30_u8, -8..16_i64), 60),
    ) {
        let folder = tempfile::tempdir().unwrap();
        let open = || Store::open(&folder.path().join("store"), true, Arc::new(())).unwrap();
        let ((mut store, mut writer), mut hour) = (open(), 1_000_u64);
        append(&mut writer, is_cluster, 0, &json!({"opened": {"version": "11"}}));
        for (choice, hours) in steps {
            hour = hour.saturating_add_signed(hours);
            let fact = message(writer.applied() + 1);
            append(&mut writer, is_cluster, hour * HOUR_MS, &fact);
            if choice == 0 {
                drop((store, writer));
                (store, writer) = open();
            } else if choice == 1 {
                writer.rebuild(|_, _| ()).unwrap();
            }
            let (found, stored) = store.read(count).unwrap();
            prop_assert!(found == stored && found > 0, "{found} of {stored}");
        }
    }
}

#[test]
fn a_table_that_is_too_large_to_load_is_queried_until_its_keys_expire() {
    let (connection, filter) = (Connection::open_in_memory().unwrap(), TransactionFilter::default());
    crate::schema::create_derived(&connection).unwrap();
    for time in 0..=LOADED_MAX {
        connection.execute("INSERT INTO transactions VALUES (randomblob(12), 1, ?1)", [time]).unwrap();
    }
    filter.load(&connection).unwrap();
    for (deleted_up_to, needs_query) in [(LOADED_MAX - 1, true), (LOADED_MAX, false)] {
        connection.execute("DELETE FROM transactions WHERE time <= ?1", [deleted_up_to]).unwrap();
        (0..KEYS_PER_CHECK).for_each(|_| filter.add(b"a recent one", HOUR_MS));
        filter.drop_expired(&connection).unwrap();
        assert_eq!(filter.may_contain(b"an unknown key"), needs_query);
        assert!(filter.may_contain(b"a recent one"));
    }
}
