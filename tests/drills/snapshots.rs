//! Snapshots: a new node, a node with a damaged store, and a node that was stopped for too long copy the
//! store of another node. Also exporting and importing the log.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use alphorn_tests::nodes::Nodes;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User};
use serde_json::json;

use crate::nats::client::NatsClient;

/// A snapshot is used even if only a few records are missing.
const CONFIG: &str = "[cluster]\ncopy_from_records = 50\nleave_seconds = 0\n";
const MESSAGES: usize = 60;

fn success(output: &std::process::Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

async fn bodies(user: &User, room: &str) -> Vec<String> {
    let messages = user.messages(room).await;
    messages.iter().filter_map(|event| event["content"]["body"].as_str().map(str::to_owned)).collect()
}

async fn send_messages(user: &User, room: &str, text: &str, count: usize) -> String {
    let mut last = String::new();
    for number in 0..count {
        last = user.send_text(room, &format!("{text} {number}")).await;
    }
    last
}

fn quarantined_stores(server: &Server) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(server.data_dir()).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|path| path.to_string_lossy().contains(".aside-")).collect()
}

/// Checks that all nodes have the same messages and valid stores.
async fn check_all_nodes_agree(nodes: &Nodes, user: &User, room: &str, last: &str) {
    nodes
        .wait_for_all_nodes(user, &room_path(room, &format!("event/{}", alphorn_tests::segment(last))))
        .await;
    let expected = bodies(&user.with_client(nodes.client(0)), room).await;
    for node in 0..nodes.size() {
        assert_eq!(bodies(&user.with_client(nodes.client(node)), room).await, expected, "node {node}");
        assert_eq!(nodes.check_store(node), Ok(()));
    }
}

#[tokio::test]
async fn a_missing_or_damaged_store_is_replaced_with_a_snapshot() {
    let mut nodes = Nodes::builder().config(CONFIG).try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    let last = send_messages(&alice, &room, "before", MESSAGES).await;
    nodes
        .wait_for_all_nodes(&alice, &room_path(&room, &format!("event/{}", alphorn_tests::segment(&last))))
        .await;

    // The store is missing.
    nodes.stop(2).await;
    for suffix in ["", "-wal", "-shm"] {
        let _absent = std::fs::remove_file(nodes.node(2).data_dir().join(format!("alphorn.db{suffix}")));
    }
    nodes.restart(2).await;
    assert!(nodes.node(2).log_text().contains("starting with a snapshot"), "{}", nodes.node(2).log_tail());
    assert!(quarantined_stores(nodes.node(2)).is_empty());
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;

    // The store is damaged.
    nodes.stop(1).await;
    let database = nodes.node(1).data_dir().join("alphorn.db");
    let mut bytes = std::fs::read(&database).unwrap();
    bytes.iter_mut().take(4_096).for_each(|byte| *byte = 0x5A);
    std::fs::write(&database, &bytes).unwrap();
    nodes.restart(1).await;
    let quarantined = quarantined_stores(nodes.node(1));
    assert!(quarantined.iter().any(|path| std::fs::read(path).unwrap() == bytes), "{quarantined:?}");
    let last = send_messages(&alice, &room, "between", 3).await;
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;

    // The store is marked as distrusted, because the node was fenced.
    nodes.stop(1).await;
    std::fs::write(nodes.node(1).data_dir().join("store-distrusted"), "other nodes knew another log")
        .unwrap();
    nodes.restart(1).await;
    assert!(quarantined_stores(nodes.node(1)).len() > quarantined.len());
    assert!(!nodes.node(1).data_dir().join("store-distrusted").exists());
    let last = send_messages(&alice, &room, "after", 3).await;
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;

    // The log digest differs from that of the other nodes, which is detected while the node runs.
    nodes.stop(2).await;
    forge_digest(nodes.node(2)).unwrap();
    let before = quarantined_stores(nodes.node(2)).len();
    nodes.restart(2).await;
    let last = send_messages(&alice, &room, "divergence", 3).await;
    let started = Instant::now();
    while quarantined_stores(nodes.node(2)).len() == before {
        assert!(started.elapsed() < Duration::from_secs(60), "{}", nodes.node(2).log_tail());
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    nodes.try_wait_ready(2).await.unwrap();
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;
}

#[tokio::test]
async fn a_node_finds_a_changed_bit_and_repairs_itself_from_the_others() {
    let mut nodes = Nodes::builder().config(CONFIG).try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    alice.send_text(&room, "Give 10 mg").await;
    let last = send_messages(&alice, &room, "later", MESSAGES).await;
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;

    nodes.stop(2).await;
    let database = nodes.node(2).data_dir().join("alphorn.db");
    let mut bytes = std::fs::read(&database).unwrap();
    let places: Vec<_> = memchr::memmem::find_iter(&bytes, "10 mg").collect();
    for place in places {
        bytes[place] = b'9';
    }
    std::fs::write(&database, bytes).unwrap();
    nodes.restart(2).await;

    alphorn_tests::alerts::until("the node replaces its database", async || {
        !quarantined_stores(nodes.node(2)).is_empty()
    })
    .await;
    nodes.try_wait_ready(2).await.unwrap();
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;
}

/// Changes the log digest in a store.
fn forge_digest(server: &Server) -> rusqlite::Result<()> {
    let database = rusqlite::Connection::open(server.data_dir().join("alphorn.db"))?;
    let digest = "ab".repeat(32);
    let changed = database.execute("UPDATE meta SET value = ?1 WHERE key = 'digest_of_hashes'", [digest])?;
    assert_eq!(changed, 1);
    Ok(())
}

#[tokio::test]
async fn expired_messages_are_deleted_on_all_nodes_and_in_snapshots() {
    let mut nodes = Nodes::builder().config(CONFIG).try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    send_messages(&alice, &room, "too old", MESSAGES).await;
    tokio::time::sleep(Duration::from_millis(1_100)).await;
    alice.send_state(&room, "m.room.retention", "", json!({ "max_lifetime": 1_000 })).await;
    // Stopping the node overwrites deleted content in the database file.
    let contains_message = |node: &Server| {
        let bytes = std::fs::read(node.data_dir().join("alphorn.db")).unwrap();
        bytes.windows(7).any(|window| window == b"too old")
    };
    let divergence_reported = |nodes: &Nodes| {
        (0..nodes.size()).any(|node| nodes.node(node).log_text().contains("log digest differs"))
    };
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        nodes.stop(2).await;
        let deleted = !contains_message(nodes.node(2));
        if deleted {
            break;
        }
        assert!(Instant::now() < deadline, "the messages are still in the store of node 2");
        nodes.restart(2).await;
        tokio::time::sleep(Duration::from_secs(3)).await;
    }
    // A node that replays the log, or starts from a snapshot, has the same content.
    for suffix in ["", "-wal", "-shm"] {
        let _absent = std::fs::remove_file(nodes.node(2).data_dir().join(format!("alphorn.db{suffix}")));
    }
    nodes.restart(2).await;
    alice.send_state(&room, "m.room.retention", "", json!({})).await;
    let last = send_messages(&alice, &room, "after", 3).await;
    check_all_nodes_agree(&nodes, &alice, &room, &last).await;
    let remaining = bodies(&alice.with_client(nodes.client(2)), &room).await;
    assert_eq!(remaining, ["after 2", "after 1", "after 0"]);
    // The nodes exchange log digests every ten seconds.
    tokio::time::sleep(Duration::from_secs(12)).await;
    assert!(!divergence_reported(&nodes));
    for node in 0..nodes.size() {
        nodes.stop(node).await;
        assert!(!contains_message(nodes.node(node)), "node {node}");
    }
}

#[tokio::test]
async fn trimming_the_log_loses_no_data() {
    let mut nodes = Nodes::builder().config(CONFIG).try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    let old = send_messages(&alice, &room, "before", MESSAGES).await;
    nodes
        .wait_for_all_nodes(&alice, &room_path(&room, &format!("event/{}", alphorn_tests::segment(&old))))
        .await;
    let trim = |nodes: &Nodes| success(&nodes.node(0).run(&["cluster", "trim", "--keep-days", "0"]));
    assert!(trim(&nodes).contains("Nothing was deleted"), "without a backup");

    // Node 2 is stopped from here on. Its last position is known, so later records must not be trimmed.
    nodes.stop(2).await;
    let folder = tempfile::tempdir().unwrap();
    success(&nodes.node(0).run(&["backup", folder.path().join("backup").to_str().unwrap()]));
    let first = |nodes: &Nodes| {
        let status = success(&nodes.node(0).run(&["--json", "cluster", "status"]));
        serde_json::from_str::<serde_json::Value>(&status).unwrap()["first"].as_u64().unwrap()
    };
    trim(&nodes);
    let first_kept = first(&nodes);
    assert!(first_kept < 30, "node 2 needs the records after {first_kept}");
    send_messages(&alice, &room, "without node 2", 5).await;

    // An administrator deletes records that node 2 needs, directly in NATS.
    let status = success(&nodes.node(0).run(&["--json", "cluster", "status"]));
    let last = serde_json::from_str::<serde_json::Value>(&status).unwrap()["last"].as_u64().unwrap();
    purge_stream(&nodes, last).await;
    assert_eq!(first(&nodes), last);

    // NATS no longer has the latest record of the room, but the nodes' stores do.
    let second = alice.with_client(nodes.client(1));
    let (one, other) =
        tokio::join!(send_messages(&alice, &room, "one", 10), send_messages(&second, &room, "other", 10));
    for event in [&one, &other] {
        let path = room_path(&room, &format!("event/{}", alphorn_tests::segment(event)));
        for node in [0, 1] {
            wait_until_found(&alice.with_client(nodes.client(node)), &path).await;
        }
    }
    let status = nodes.node(0).run(&["--json", "cluster", "status"]);
    success(&status);
    check_nodes_agree(&nodes, &alice, &room, &[0, 1]).await;
    let account = json!({
        "username": "alice", "password": "any password", "auth": {"type": "m.login.dummy"},
    });
    let duplicate =
        nodes.client(1).json(http::Method::POST, None, "/_matrix/client/v3/register", &account).await;
    duplicate.unwrap().expect_error(400, "M_USER_IN_USE");

    // Node 2 starts again, with a snapshot.
    nodes.restart(2).await;
    assert!(nodes.node(2).log_text().contains("starting with a snapshot"), "{}", nodes.node(2).log_tail());
    assert!(!quarantined_stores(nodes.node(2)).is_empty());
    check_all_nodes_agree(&nodes, &alice, &room, &one).await;
    assert_eq!(bodies(&alice.with_client(nodes.client(2)), &room).await.len(), MESSAGES + 25);
}

async fn check_nodes_agree(nodes: &Nodes, user: &User, room: &str, selected: &[usize]) {
    let mut all = Vec::new();
    for node in selected {
        all.push(bodies(&user.with_client(nodes.client(*node)), room).await);
    }
    assert!(all.windows(2).all(|pair| pair[0] == pair[1]), "{all:?}");
}

async fn wait_until_found(user: &User, path: &str) {
    let deadline = Instant::now() + Duration::from_secs(20);
    while user.get(path).await.status != 200 {
        assert!(Instant::now() < deadline, "{path} was not found in time");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn purge_stream(nodes: &Nodes, seq: u64) {
    let subject = format!("$JS.API.STREAM.PURGE.{}", alphorn_tests::nodes::STREAM);
    let purged = async {
        let mut client = NatsClient::connect(nodes.nats.address(0), nodes.nats.credentials(), None).await?;
        client.request(&subject, None, &json!({ "seq": seq }).to_string()).await
    };
    let response = purged.await.unwrap_or_else(serde_json::Value::String);
    assert_eq!(response["success"], true, "{response}");
}

#[tokio::test]
async fn the_log_can_be_exported_and_imported() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({"name": "ward"})).await;
    send_messages(&anna, &room, "exported", 20).await;
    // User content may contain line breaks.
    let path = "/_matrix/client/v3/user/@anna:test.localhost/account_data/x.notes";
    anna.put(path, json!({ "text": "one\ntwo" })).await.expect_ok();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("log");
    let name = file.to_str().unwrap();
    assert!(success(&server.run(&["log", "export", name])).contains("records"));
    assert!(!server.run(&["log", "export", name]).status.success(), "existing files must not be overwritten");

    let other = Server::builder().prepare().unwrap();
    assert!(
        success(&other.run(&["log", "import", name])).contains("new one"),
        "a new signing key must be created"
    );
    assert!(!other.run(&["log", "import", name]).status.success(), "existing stores must not be overwritten");
    success(&other.run(&["store", "check"]));
    let mut other = other;
    other.start_again().await;
    let anna_on_other = anna.with_client(other.client().clone());
    assert_eq!(bodies(&anna_on_other, &room).await, bodies(&anna, &room).await);
    anna_on_other.send_text(&room, "after the import").await;

    // A single changed byte must be detected.
    let mut bytes = std::fs::read(&file).unwrap();
    let at = bytes.len() / 2;
    bytes[at] ^= 1;
    std::fs::write(&file, bytes).unwrap();
    let third = Server::builder().prepare().unwrap();
    assert!(!third.run(&["log", "import", name]).status.success());
    assert!(!third.data_dir().join("alphorn.db").exists());
    assert!(!third.data_dir().join("alphorn.db.import").exists());
}
