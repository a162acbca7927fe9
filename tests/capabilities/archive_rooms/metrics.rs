//! Monitoring sees gaps and a silent archiver.

use alphorn_tests::Server;
use rusqlite::Connection;
use serde_json::{Value, json};

use super::{Bank, eventually};

/// Waits until some metrics of the archive have these values, and returns all of them.
async fn metrics_when(server: &Server, expected: Value) -> Value {
    let what = || format!("the metrics {expected}");
    eventually(what, async || {
        let page = String::from_utf8(server.get("/metrics").await.bytes.to_vec()).unwrap();
        let samples = page.lines().filter_map(|line| line.strip_prefix("alphorn_archive_")?.split_once(' '));
        let found: Value = samples.map(|(name, value)| (name, value.parse::<u64>().unwrap())).collect();
        let is_reached = expected.as_object().unwrap().iter().all(|(name, value)| found[name] == *value);
        if is_reached { Ok(found) } else { Err(found) }
    })
    .await
}

#[tokio::test]
async fn the_metrics_show_a_gap_until_its_key_arrives_and_an_archiver_until_it_returns() {
    let mut bank = Bank::open().await;
    let key = bank.anna.room_key(&bank.room);
    bank.anna.send_without_key(&bank.room, "m.room.message", json!({ "body": "first" })).await;
    let sent_at_ms = bank.counted(1, 1).await["gaps"][0]["last_sent_at_ms"].as_u64().unwrap();
    let gap =
        json!({ "enabled": 1, "messages": 1, "gaps": 1, "last_gap_timestamp_seconds": sent_at_ms / 1_000 });
    assert_eq!(metrics_when(&bank.server, gap).await["archiver_silent"], 0);
    bank.anna.send_to_archive("m.room_key", &key).await;
    bank.counted(1, 0).await;

    // The last request of the archiver was long ago.
    bank.archive.kill_archiver();
    bank.server.stop().await;
    let store = Connection::open(bank.server.data_dir().join("alphorn.db")).unwrap();
    assert_eq!(store.execute("UPDATE archivers SET seen_at = 7000", []), Ok(1));
    drop(store);
    bank.server.start_again().await;
    let silence = json!({ "archiver_silent": 1, "archiver_seen_timestamp_seconds": 7 });
    let found = metrics_when(&bank.server, silence).await;
    assert_eq!(["messages", "gaps", "last_gap_timestamp_seconds"].map(|name| &found[name]), [1, 0, 0]);
    bank.archive.start_archiver(&bank.server);
    metrics_when(&bank.server, json!({ "archiver_silent": 0 })).await;
}
