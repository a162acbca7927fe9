//! If the disk is full, writes are refused with a clear error, reads continue, and no data is damaged. Writes
//! resume when space is available again. The test fills a small file system in memory, so it needs the right
//! to mount one (root, or a user namespace).

use alphorn_tests::Server;
use alphorn_tests::small_disk::SmallDisk;
use alphorn_tests::user::room_path;
use serde_json::json;

#[tokio::test]
async fn a_full_disk_refuses_writes_until_space_is_available() {
    let Some(disk) = SmallDisk::mount(24) else {
        return alphorn_tests::skip::needs("the right to mount a file system (root)");
    };
    // The log of a cluster would be on another disk.
    let mut server = Server::builder().standalone().home(&disk.path().join("home")).start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    let mut acknowledged = vec![alice.send_text(&room, "before").await];

    disk.fill().unwrap();
    let mut refused = None;
    for number in 0..3_000 {
        let path = room_path(&room, &format!("send/m.room.message/full{number}"));
        let body = json!({ "msgtype": "m.text", "body": "x".repeat(2_000) });
        let response = alice.put(&path, body).await;
        if response.status != 200 {
            refused = Some(response);
            break;
        }
        acknowledged.push(response.json()["event_id"].as_str().unwrap().to_owned());
    }
    let refused = refused.expect("writes must fail while the disk is full");
    let body = refused.expect_error(503, "IO.ALPHORN.WRITES_UNAVAILABLE");
    assert!(body["error"].as_str().unwrap().contains("disk is full"), "{body}");
    assert!(refused.header("retry-after").is_some());

    // Reads continue.
    let last = acknowledged.last().unwrap().clone();
    alice.get(&room_path(&room, &format!("event/{last}"))).await.expect_ok();
    let sync = alice.sync(None).await;
    assert!(sync["rooms"]["join"][&room].is_object());

    // Writes resume when space is available, and no acknowledged message is lost after a crash.
    disk.free().unwrap();
    acknowledged.push(alice.send_text(&room, "after").await);
    server.kill();
    server.start_again().await;
    for event in &acknowledged {
        alice.get(&room_path(&room, &format!("event/{event}"))).await.expect_ok();
    }
    server.stop().await;
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
}
