//! A standalone server becomes the first node of a cluster, and a node becomes a standalone server again.
//! Users stay signed in, and no data is lost.

use alphorn_tests::User;
use alphorn_tests::nats::{self, Cluster};
use alphorn_tests::server::Server;
use serde_json::json;

pub(crate) fn cluster(nats: &Cluster, node: u32) -> String {
    let nats: Vec<_> = nats.urls().iter().map(|url| format!("{url:?}")).collect();
    format!(
        "[cluster]\nnats = [{}]\nnode = {node}\nuser = {:?}\npassword = {:?}\nleave_seconds = 0\n\
         secret = \"the secret of a cluster for tests\"\n",
        nats.join(", "),
        nats::USER,
        nats::PASSWORD
    )
}

fn refusal(output: &std::process::Output) -> String {
    assert!(!output.status.success(), "the command must be refused");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

pub(crate) fn success(output: &std::process::Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

async fn file_size(user: &User, uri: &str) -> usize {
    let path = uri.replacen("mxc://", "/_matrix/client/v1/media/download/", 1);
    let response = user.get(&path).await;
    assert_eq!(response.status, 200, "{}", response.summary());
    response.bytes.len()
}

/// Waits until a record contains expired content.
async fn wait_for_expiry(server: &Server) {
    let end = std::time::Instant::now() + std::time::Duration::from_secs(60);
    let folder = tempfile::tempdir().unwrap();
    for number in 0.. {
        let file = folder.path().join(number.to_string());
        success(&server.run(&["log", "export", file.to_str().unwrap()]));
        if String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("\"expired\"") {
            return;
        }
        assert!(std::time::Instant::now() < end, "no message expired in time");
        tokio::time::sleep(std::time::Duration::from_millis(500)).await;
    }
}

#[tokio::test]
async fn a_server_can_become_a_cluster_and_a_standalone_server_again() {
    let nats = Cluster::start(1).await;
    let home = tempfile::tempdir().unwrap();
    // The standalone server.
    let mut standalone = Server::builder().standalone().home(home.path()).start().await;
    let address = standalone.address();
    let anna = standalone.register("anna").await;
    let room = anna.create_room(json!({"name": "ward"})).await;
    anna.send_text(&room, "too old").await;
    tokio::time::sleep(std::time::Duration::from_millis(1_100)).await;
    // Expired records have no hash of their original content. The log of the cluster must start without them.
    anna.send_state(&room, "m.room.retention", "", json!({"max_lifetime": 1_000})).await;
    wait_for_expiry(&standalone).await;
    anna.send_state(&room, "m.room.retention", "", json!({})).await;
    anna.send_text(&room, "alone").await;
    let old_file = anna.upload("application/octet-stream", vec![1_u8; 300_000]).await;
    let sync = anna.sync(None).await;
    let since = sync["next_batch"].as_str().unwrap().to_owned();
    standalone.stop().await;
    drop(standalone);

    // The first node, and a second one that joins.
    let first = || Server::builder().home(home.path()).address(address).config(&cluster(&nats, 1));
    let node = first().prepare().unwrap();
    assert!(refusal(&node.run(&["serve"])).contains("cluster init"));
    assert!(success(&node.run(&["cluster", "init", "--replicas", "1"])).contains("1 file of"));
    assert!(refusal(&node.run(&["cluster", "init", "--replicas", "1"])).contains("has a log already"));
    drop(node);
    let mut node = first().try_start().await.unwrap();
    let mut second = Server::builder().config(&cluster(&nats, 2)).try_start().await.unwrap();
    let there = anna.with_client(second.client().clone());
    there.send_text(&room, "from the second node").await;
    let new_file = there.upload("application/octet-stream", vec![2_u8; 200_000]).await;
    assert_eq!(file_size(&there, &old_file).await, 300_000);
    let here = anna.with_client(node.client().clone());
    here.sync_until(Some(&since), |sync| sync.to_string().contains("from the second node").then_some(()))
        .await;
    second.stop().await;
    node.stop().await;
    drop(node);

    // A standalone server again.
    let node = Server::builder().home(home.path()).address(address).prepare().unwrap();
    assert!(refusal(&node.run(&["serve"])).contains("cluster leave"));
    drop(node);
    let node = first().prepare().unwrap();
    success(&node.run(&["store", "check"]));
    assert!(success(&node.run(&["cluster", "leave"])).contains("1 file."));
    drop(node);
    let standalone = Server::builder().standalone().home(home.path()).address(address).start().await;
    success(&standalone.run(&["store", "check"]));
    let anna = anna.with_client(standalone.client().clone());
    assert_eq!(file_size(&anna, &new_file).await, 200_000);
    let messages = anna.messages(&room).await;
    let bodies: Vec<_> = messages.iter().filter_map(|event| event["content"]["body"].as_str()).collect();
    assert_eq!(bodies, ["from the second node", "alone"]);
    let sync = anna.sync(Some(&since)).await;
    assert!(sync.to_string().contains("from the second node"));
    anna.send_text(&room, "alone again").await;
}
