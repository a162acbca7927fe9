//! What happens to a case after it was opened.

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::archive::create_archived_room;
use serde_json::json;

use super::bank::{Bank, result};
use super::opening::contains;

/// Opens a case in which the messages of two rooms name the same file of 1,000 bytes.
async fn open_case() -> Bank {
    let bank = Bank::open().await;
    let anna = bank.server.register("anna").await;
    let rooms = [create_archived_room(&anna, &[]).await, create_archived_room(&anna, &[]).await];
    let url = anna.upload("text/plain", vec![b'.'; 1_000]).await;
    for room in &rooms {
        anna.send(room, "m.room.message", json!({ "msgtype": "m.file", "body": "Zürich.txt", "url": url }))
            .await;
    }
    let now = SystemClock.now_ms();
    let bundle = bank.bundle("desk", &[&rooms[0], &rooms[1]], (now - 3_600_000, now)).await;
    result(&bank.open_case(&bundle, "desk.case", &[1, 2, 3]));
    bank
}

#[tokio::test]
async fn an_export_whose_files_exceed_the_limit_writes_nothing() {
    let bank = open_case().await;
    let export = |limit| bank.offline(&["export", "desk.case", "export", "--files-bytes-max", limit], "");
    let refused = export("1999");
    assert!(contains(&refused.stderr, "have 2000 bytes") && !bank.file("export").exists(), "{refused:?}");
    assert_eq!(result(&export("2000"))["contents"]["files"], 2);
}
