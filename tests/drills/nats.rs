//! Tests of the NATS servers that cluster tests use: what they acknowledged survives kills, pauses and
//! restarts. These tests do not involve Alphorn itself.

pub(crate) mod client;
mod documented;

use std::time::{Duration, Instant};

use alphorn_tests::nats::{Cluster, PASSWORD, SYSTEM_PASSWORD, SYSTEM_USER, USER};
use serde_json::{Value, json};

use self::client::NatsClient;

const STREAM: &str = "LOG";
/// Longest time for a write, which may include a leader election.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

async fn request(cluster: &Cluster, index: usize, subject: &str, body: &Value) -> Result<Value, String> {
    let mut client =
        NatsClient::connect(cluster.address(index), cluster.credentials(), cluster.ca_file()).await?;
    client.request(subject, None, &body.to_string()).await
}

async fn create_stream(cluster: &Cluster) {
    let stream = json!({
        "name": STREAM, "subjects": ["log.>"], "num_replicas": cluster.size(), "storage": "file",
        "retention": "limits", "discard": "new", "deny_delete": true,
    });
    request(cluster, 0, &format!("$JS.API.STREAM.CREATE.{STREAM}"), &stream).await.unwrap();
}

/// Publishes messages through one server, and repeats each with the same id until it is acknowledged.
async fn write(cluster: &Cluster, index: usize, numbers: std::ops::Range<u32>) {
    let mut client = None;
    let deadline = Instant::now() + WRITE_TIMEOUT;
    for number in numbers {
        loop {
            let id = format!("message-{number}");
            let attempt = match &mut client {
                None => NatsClient::connect(cluster.address(index), cluster.credentials(), cluster.ca_file())
                    .await
                    .map(|connected| client = Some(connected)),
                Some(connected) => {
                    let acknowledged = connected.request("log.room", Some(&id), &number.to_string()).await;
                    if acknowledged.as_ref().is_ok_and(|response| response["seq"].is_u64()) {
                        break;
                    }
                    client = None;
                    acknowledged.map(drop)
                }
            };
            assert!(Instant::now() < deadline, "message {number} was not acknowledged: {attempt:?}");
            if attempt.is_err() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

/// Returns the number of messages in the stream according to one server.
async fn count(cluster: &Cluster, index: usize) -> u64 {
    let deadline = Instant::now() + WRITE_TIMEOUT;
    let info = loop {
        // Requests fail while a leader is elected.
        match request(cluster, index, &format!("$JS.API.STREAM.INFO.{STREAM}"), &json!({})).await {
            Ok(info) => break info,
            Err(error) => assert!(Instant::now() < deadline, "no response: {error}"),
        }
    };
    let state = &info["state"];
    assert_eq!(state["first_seq"], 1, "{info}");
    assert_eq!(state["messages"], state["last_seq"], "records are missing: {info}");
    state["messages"].as_u64().unwrap()
}

#[tokio::test]
async fn acknowledged_messages_survive_the_loss_of_the_leader() {
    let mut cluster = Cluster::start(3).await;
    create_stream(&cluster).await;
    let leader = cluster.wait_stream_leader(STREAM).await;
    let (other, third) = ((leader + 1) % 3, (leader + 2) % 3);
    write(&cluster, other, 0..50).await;

    // After SIGKILL of the leader, another server takes over, and no acknowledged message is lost.
    let killed = Instant::now();
    cluster.kill(leader);
    write(&cluster, other, 50..51).await;
    println!("killed the leader: the next write took {:.2} s", killed.elapsed().as_secs_f64());
    assert_ne!(cluster.wait_stream_leader(STREAM).await, leader);
    write(&cluster, third, 51..100).await;
    cluster.restart(leader).await;
    assert!(cluster.meta_leader().await.is_some());
    assert_eq!(count(&cluster, leader).await, 100);

    // The stream accepts writes while a follower is paused. The follower catches up afterwards.
    let new_leader = cluster.wait_stream_leader(STREAM).await;
    let follower = (new_leader + 1) % 3;
    cluster.pause(follower);
    write(&cluster, new_leader, 100..110).await;
    cluster.resume(follower);
    cluster.wait_ready().await;

    // After SIGTERM, the leader hands over leadership.
    cluster.terminate(new_leader).await;
    assert_eq!(cluster.pid(new_leader), None);
    write(&cluster, follower, 110..120).await;
    assert_eq!(count(&cluster, follower).await, 120);

    // After SIGKILL of all servers, all acknowledged messages are on disk.
    cluster.kill_all();
    (0..cluster.size()).for_each(|index| cluster.spawn(index));
    cluster.wait_ready().await;
    cluster.wait_stream_leader(STREAM).await;
    assert_eq!(count(&cluster, new_leader).await, 120);
}

#[tokio::test]
async fn a_cluster_with_tls_requires_tls_and_a_password() {
    let cluster = Cluster::builder().tls().start().await;
    let authority = cluster.ca_file().unwrap();
    assert!(cluster.url(0).starts_with("tls://127.0.0.1:"));
    create_stream(&cluster).await;
    write(&cluster, 0, 0..3).await;

    let refused = |outcome: Result<NatsClient, String>| outcome.err().unwrap();
    let address = cluster.address(1);
    let wrong = refused(NatsClient::connect(address, (USER, "guessed"), Some(authority)).await);
    assert!(wrong.contains("Authorization Violation"), "{wrong}");
    assert_eq!(
        refused(NatsClient::connect(address, (USER, PASSWORD), None).await),
        "the server requires TLS"
    );
    // The system account can see the servers, but not the log.
    let mut operator =
        NatsClient::connect(address, (SYSTEM_USER, SYSTEM_PASSWORD), Some(authority)).await.unwrap();
    let servers = operator.request("$SYS.REQ.SERVER.PING", None, "").await.unwrap();
    assert!(servers["server"]["name"].is_string(), "{servers}");
    operator.request("log.room", None, "foreign").await.unwrap_err();
}

/// Returns the names of the servers with a complete replica of the stream.
async fn current_replicas(cluster: &Cluster, index: usize) -> Vec<String> {
    let info = request(cluster, index, &format!("$JS.API.STREAM.INFO.{STREAM}"), &json!({})).await;
    let Ok(info) = info else { return Vec::new() };
    let replicas = info["cluster"]["replicas"].as_array().cloned().unwrap_or_default();
    let current =
        replicas.iter().filter(|replica| replica["current"] == true).map(|replica| &replica["name"]);
    let mut names: Vec<String> = current
        .chain([&info["cluster"]["leader"]])
        .filter_map(|name| name.as_str().map(str::to_owned))
        .collect();
    names.sort();
    names
}

/// The procedure in docs/operate/own-nats.md: first add the new server with its own name, then remove the old one.
#[tokio::test]
async fn a_server_without_its_disk_can_be_replaced() {
    let mut cluster = Cluster::start(3).await;
    create_stream(&cluster).await;
    let leader = cluster.wait_stream_leader(STREAM).await;
    write(&cluster, leader, 0..20).await;
    let (lost, other) = ((leader + 1) % 3, (leader + 2) % 3);
    cluster.wipe(lost);
    let new = cluster.add_server().await;

    let operator = (SYSTEM_USER, SYSTEM_PASSWORD);
    let mut operator = NatsClient::connect(cluster.address(other), operator, None).await.unwrap();
    let removal = json!({"peer": cluster.name(lost)}).to_string();
    let removed = operator.request("$JS.API.SERVER.REMOVE", None, &removal).await.unwrap();
    assert_eq!(removed["success"], true, "{removed}");
    let mut expected = [leader, other, new].map(|index| cluster.name(index).to_owned());
    expected.sort();
    let deadline = Instant::now() + WRITE_TIMEOUT;
    while current_replicas(&cluster, other).await != expected {
        assert!(Instant::now() < deadline, "the replicas are {:?}", current_replicas(&cluster, other).await);
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    // The new server is a full member: with another one killed, every write needs it.
    cluster.kill(leader);
    write(&cluster, new, 20..30).await;
    assert_eq!(count(&cluster, new).await, 30);
}

#[tokio::test]
async fn a_single_server_keeps_its_stream_until_its_disk_is_lost() {
    let mut cluster = Cluster::start(1).await;
    create_stream(&cluster).await;
    write(&cluster, 0, 0..10).await;
    cluster.kill(0);
    cluster.restart(0).await;
    assert_eq!(count(&cluster, 0).await, 10);
    cluster.wipe(0);
    cluster.restart(0).await;
    request(&cluster, 0, &format!("$JS.API.STREAM.INFO.{STREAM}"), &json!({})).await.unwrap_err();
}

#[tokio::test]
async fn configuration_errors_of_nats_are_reported() {
    let settings = json!({"jetstream": {"sync_interval": "sometimes"}});
    let error = Cluster::builder().servers(1).settings(&settings).try_start().await.unwrap_err().to_string();
    assert!(error.contains("nats-0 exited with") && error.contains("sync_interval"), "{error}");
}
