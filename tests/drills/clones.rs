//! A second process with the number of a running node is refused, and the original continues.

use std::time::Duration;

use alphorn_tests::Server;
use alphorn_tests::alerts::until;
use alphorn_tests::nats::ClusterBuilder;
use alphorn_tests::nodes::Nodes;
use serde_json::json;

#[tokio::test]
async fn only_the_clone_of_a_node_is_fenced() {
    let builder = Nodes::builder().nats(ClusterBuilder::default().servers(1)).nodes(2);
    let mut nodes = builder.try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let mut config: toml::Table =
        std::fs::read_to_string(nodes.node(0).config_file()).unwrap().parse().unwrap();
    config.retain(|key, _| key == "cluster");
    let clone =
        Server::builder().config(&config.to_string()).config("cluster.node_url = 'http://127.0.0.1:9'");
    let mut clone = clone.prepare().unwrap();
    // Processes that start at the same moment may both be fenced.
    tokio::time::sleep(Duration::from_secs(1)).await;
    clone.spawn().unwrap();
    until("the clone is fenced", async || clone.log_text().contains("has the same number")).await;
    until("the clone listens", async || clone.client().get(None, "/ready").await.is_ok()).await;
    clone.get("/_matrix/client/versions").await.expect_status(503);

    // After its restart, the original is the younger process.
    for is_restarted in [false, true] {
        if is_restarted {
            nodes.restart(0).await;
        }
        // Nodes announce themselves every two seconds.
        tokio::time::sleep(Duration::from_millis(2_500)).await;
        assert!(!nodes.node(0).log_text().contains("node fenced"), "the original is fenced");
        alice.with_client(nodes.client(0)).send_text(&room, "still here").await;
        let (other, url) =
            (alice.with_client(nodes.client(1)), format!("http://{}", nodes.node(0).address()));
        until("the other node lists the original", async || {
            let node = other.get("/_alphorn/v1/nodes").await.expect_ok()["nodes"][0].take();
            node["url"] == url && node["ready"] == true
        })
        .await;
    }
}
