//! Superseded records leave the log, and nobody misses them. `tests/drills/compaction.rs` has the faults.

pub(crate) mod random_work;
mod responses;

use alphorn_tests::Server;
use alphorn_tests::alerts::until;
use alphorn_tests::working_day::Ward;
use serde_json::json;

use crate::back_up_continuously::{now, result_of, start_backups};

pub(crate) async fn compact(server: &mut Server) -> u64 {
    server.stop().await;
    let result = result_of(server, "store compact --keep-hours 0").await;
    result_of(server, "store check").await;
    server.start_again().await;
    result["removed"].as_u64().unwrap()
}

#[tokio::test]
async fn responses_backups_and_exports_are_the_same_afterwards() {
    let mut server = Server::builder().standalone().start().await;
    let ward = Ward::open(server.register("anna").await, server.register("ben").await).await;
    let (_folder, path) = start_backups(&server).await;
    ward.work(20).await;
    let (earlier, time) = (ward.view(&server).await, now().await);
    ward.work(20).await;
    let before = ward.view(&server).await;
    result_of(&server, "backup status --wait").await;
    assert!(compact(&mut server).await >= 76);
    assert_eq!(ward.view(&server).await, before);

    result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key --at {time}")).await;
    let verdict = async || result_of(&server, "backup status").await["rehearsals"][0].clone();
    until("the result", async || verdict().await.is_object()).await;
    assert!(verdict().await["problem"].is_null());
    result_of(&server, &format!("log export {path}/log")).await;
    result_of(&server, &format!("backup {path}/copy")).await;
    for (command, expected) in [
        (format!("restore --key {path}/recovery.key --at {time}"), &earlier),
        (format!("restore {path}/copy"), &before),
        (format!("log import {path}/log"), &before),
    ] {
        let mut copy = Server::builder().standalone().prepare().unwrap();
        result_of(&copy, &command).await;
        copy.start_again().await;
        assert_eq!(ward.view(&copy).await, *expected, "{command}");
    }
}

#[tokio::test]
async fn a_backup_that_lacks_compacted_records_begins_again() {
    let mut server = Server::builder().standalone().start().await;
    let ward = Ward::open(server.register("anna").await, server.register("ben").await).await;
    let (folder, path) = start_backups(&server).await;
    let (target, away) = (folder.path().join("target"), folder.path().join("away"));
    std::fs::rename(&target, &away).unwrap();
    ward.work(5).await;
    server.stop().await;
    result_of(&server, "store compact --keep-hours 0").await;
    std::fs::rename(&away, &target).unwrap();
    server.start_again().await;
    until("the backup", async || server.run_async(&["backup", "status", "--wait"]).await.status.success())
        .await;
    let mut copy = Server::builder().standalone().prepare().unwrap();
    result_of(&copy, &format!("restore --key {path}/recovery.key --at latest")).await;
    copy.start_again().await;
    assert_eq!(ward.view(&copy).await, ward.view(&server).await);
}

#[tokio::test]
async fn an_erasure_removes_read_marks() {
    let mut server = Server::builder().standalone().start().await;
    let ward = Ward::open(server.register("anna").await, server.register("ben").await).await;
    ward.work(3).await;
    let has_receipt = async || ward.author.sync(None).await["rooms"].to_string().contains("m.receipt");
    assert!(has_receipt().await);
    result_of(&server, "user deactivate ben").await;
    result_of(&server, "person erase ben --reason Request --yes").await;
    let sql = "SELECT count(*) FROM log WHERE instr(body, CAST('receipt_moved' AS BLOB))";
    let count = |server: &Server, sql: &str| -> u64 {
        crate::handle_personal_data::database(server).query_row(sql, [], |row| row.get(0)).unwrap()
    };
    until("the erasure", async || count(&server, "SELECT count(completed_at) FROM erasures") == 1).await;
    assert!(!has_receipt().await);
    assert_eq!(
        count(&server, &format!("{sql} AND instr(body, '$erased') AND NOT instr(body, 'event_id')")),
        3
    );
    compact(&mut server).await;
    let file = server.data_dir().join("export");
    result_of(&server, &format!("log export {}", file.display())).await;
    assert!(!String::from_utf8_lossy(&std::fs::read(file).unwrap()).contains("receipt_moved"));
}

#[tokio::test]
async fn the_keys_of_a_usual_upload_are_stored_once() {
    const KEYS: &str = "/_matrix/client/v3/room_keys";
    let server = Server::builder().standalone().start().await;
    let anna = server.register("anna").await;
    anna.post(&format!("{KEYS}/version"), json!({ "algorithm": "a", "auth_data": {} })).await.expect_ok();
    let key = |number: usize| json!({ "first_message_index": 0, "forwarded_count": 0, "is_verified": false, "session_data": { "n": number } });
    let (path, mut rooms) = (format!("{KEYS}/keys?version=1"), json!({}));
    for (room, count, copies) in [("!a:b.c", 100, 0), ("!b:b.c", 1_200, 1_200), ("!c:b.c", 1, 1_200)] {
        rooms[room]["sessions"] = (0..count).map(|number| (number.to_string(), key(number))).collect();
        anna.put(&path, json!({ "rooms": { room: rooms[room] } })).await.expect_ok();
        let database = crate::handle_personal_data::database(&server);
        assert_eq!(
            database.query_row("SELECT count(*) FROM backup_copies", [], |row| row.get(0)),
            Ok(copies)
        );
    }
    assert_eq!(anna.get(&path).await.expect_ok()["rooms"], rooms);
}
