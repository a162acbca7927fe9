//! Administrators purge the oldest history of a room with the tools of Synapse.

use alphorn_tests::{Response, Server, User, alerts::until, segment};
use rusqlite::{Connection, OpenFlags};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

pub(crate) const SYNAPSE: &str = "/_synapse/admin";

pub(crate) async fn start(user: &User, room: &str, body: Value) -> Response {
    user.post(&format!("{SYNAPSE}/v1/purge_history/{}", segment(room)), body).await
}

fn status_path(started: &Value) -> String {
    format!("{SYNAPSE}/v1/purge_history_status/{}", started["purge_id"].as_str().unwrap())
}

pub(crate) async fn completes(root: &User, started: &Value) {
    let path = status_path(started);
    until("the purge is complete", async || root.get(&path).await.expect_ok()["status"] == "complete").await;
}

/// Purges the history before an event, and waits until that is complete.
pub(crate) async fn purge(root: &User, room: &str, event: &str, is_permanent: bool) {
    let body = json!({ "purge_up_to_event_id": event, "delete_local_events": is_permanent });
    completes(root, &start(root, room, body).await.expect_ok()).await;
}

pub(crate) fn log_contains(server: &Server, text: &str) -> bool {
    let path = server.data_dir().join("alphorn.db");
    let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY).unwrap();
    let sql = "SELECT count(*) > 0 FROM log WHERE instr(body, CAST(?1 AS BLOB))";
    connection.query_row(sql, [text], |row| row.get(0)).unwrap()
}

pub(crate) async fn check_store(server: &mut Server) {
    server.stop().await;
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
}

fn bodies(events: &[Value]) -> Vec<&str> {
    events.iter().filter_map(|event| event["content"]["body"].as_str()).collect()
}

#[tokio::test]
async fn only_administrators_purge_history_and_local_messages_stay() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let room = alice.create_room(json!({ "preset": "public_chat", "name": "Ward" })).await;
    ben.join(&room).await;
    alice.send_text(&room, "old").await;
    let last = alice.send_text(&room, "new").await;
    let path = format!("{SYNAPSE}/v1/purge_history/{}/{}", segment(&room), segment(&last));
    alice.post(&path, json!({})).await.expect_error(403, "M_FORBIDDEN");
    start(&root, &room, json!({})).await.expect_error(400, "M_BAD_JSON");
    start(&root, &room, json!({ "purge_up_to_event_id": "$unknown" })).await.expect_error(404, "M_NOT_FOUND");
    let other = alice.create_room(json!({})).await;
    start(&root, &other, json!({ "purge_up_to_event_id": last })).await.expect_error(400, "M_INVALID_PARAM");
    root.get(&status_path(&json!({ "purge_id": "unknown" }))).await.expect_error(404, "M_NOT_FOUND");

    let started = root.post(&path, json!({})).await.expect_ok();
    alice.get(&status_path(&started)).await.expect_error(403, "M_FORBIDDEN");
    completes(&root, &started).await;
    let synced = ben.sync(None).await["rooms"]["join"][&room].clone();
    assert_eq!(bodies(synced["timeline"]["events"].as_array().unwrap()), ["new"], "{synced}");
    assert!(
        synced["timeline"]["limited"] == true && synced["state"].to_string().contains("Ward"),
        "{synced}"
    );
    assert_eq!(synced["unread_notifications"]["notification_count"], 1);
    assert_eq!(bodies(&ben.messages(&room).await), ["new", "old"]);
    let audit = root.get(&format!("{ADMIN}/audit?area=rooms")).await.expect_ok();
    assert_eq!(audit["entries"][0]["action"], "rooms.purge_history", "{audit}");
    assert_eq!(audit["entries"][0]["details"]["purge_id"], started["purge_id"], "{audit}");
}

#[tokio::test]
async fn a_permanent_purge_continues_after_a_crash_and_ends_at_its_time() {
    let mut server = Server::start().await;
    let (root, alice) = (administrator(&server).await, server.register("alice").await);
    let room = alice.create_room(json!({ "name": "Ward" })).await;
    let file = alice.upload("text/plain", "scan").await;
    alice.send(&room, "m.room.message", json!({ "msgtype": "m.file", "body": "secret", "url": file })).await;
    // Enough messages for more than one step.
    for _ in 0..11 {
        futures_util::future::join_all((0..20).map(|_| alice.send_text(&room, "secret"))).await;
    }
    alice.send_text(&room, "last").await;
    let early = json!({ "purge_up_to_ts": 1, "delete_local_events": true });
    completes(&root, &start(&root, &room, early).await.expect_ok()).await;
    let files = format!("{ADMIN}/people/{}/media", segment(&alice.user_id));
    assert_eq!(root.get(&files).await.expect_ok()["entries"][0]["uri"], file);

    let all = json!({ "purge_up_to_ts": 1_u64 << 50, "delete_local_events": true });
    let started = start(&root, &room, all).await.expect_ok();
    server.kill();
    server.start_again().await;
    completes(&root, &started).await;
    assert_eq!(bodies(&alice.messages(&room).await), ["last"]);
    assert_eq!(alice.state(&room, "m.room.name", "").await["name"], "Ward");
    assert_eq!(root.get(&files).await.expect_ok()["entries"], json!([]));
    assert!(!log_contains(&server, "\"body\":\"secret\"") && log_contains(&server, "\"body\":\"last\""));
    check_store(&mut server).await;
}
