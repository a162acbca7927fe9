//! Random faults in a cluster, selected by a seed. `cargo xtask drill` runs more rounds and single faults.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use alphorn_tests::binary::{self, environment};
use alphorn_tests::drill::{self, Drill, Settings};
use alphorn_tests::nodes::Nodes;
use alphorn_tests::user::room_path;
use alphorn_tests::{Client, User, segment};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

/// Default number of rounds.
const ROUNDS: u32 = 3;
/// Default seed. It selects a kill of the leader's machine, a paused node, and a rolling restart.
const SEED: u64 = 26;

#[tokio::test]
async fn random_faults_lose_duplicate_or_reorder_no_acknowledged_data() {
    let number = |name: &str| environment(name).map(|text| text.parse().expect("a number"));
    let rounds = number("ALPHORN_DRILL_ROUNDS").map_or(ROUNDS, |rounds: u64| u32::try_from(rounds).unwrap());
    let settings = Settings {
        drill: Drill::Random,
        seed: number("ALPHORN_DRILL_SEED").unwrap_or(SEED),
        rounds,
        rounds_per_cluster: 10,
        load_balancer: true,
        time_max: Duration::from_secs(600),
        binary: None,
        upgrade_from: None,
    };

    let summary = Box::pin(drill::run(&settings)).await;

    println!("{summary}");
    assert_eq!(summary.failed, 0, "{summary}");
    assert_eq!(summary.passed, rounds);
    let written: usize = summary.rounds.values().flatten().map(|round| round.measurements.writes).sum();
    assert!(written > 0, "no load: {summary}");
}

#[tokio::test]
async fn a_planned_site_change_loses_nothing_and_a_failover_lists_lost_records() {
    for drill in [Drill::SiteChange, Drill::SiteLoss] {
        let settings = Settings {
            drill,
            seed: SEED,
            rounds: 1,
            rounds_per_cluster: 1,
            load_balancer: true,
            time_max: Duration::from_secs(300),
            binary: None,
            upgrade_from: None,
        };

        let summary = Box::pin(drill::run(&settings)).await;

        println!("{summary}");
        assert_eq!((summary.passed, summary.failed), (1, 0), "{summary}");
    }
}

#[tokio::test]
async fn clients_can_continue_on_another_node() {
    let mut nodes = Nodes::start().await;
    let alice = nodes.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    let token = alice.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    let quiet = alice.create_room(json!({ "name": "quiet room" })).await;
    let initial = sliding_sync(&alice, None).await.unwrap();
    assert!(
        initial["rooms"][&room]["initial"] == true && initial["rooms"][&quiet]["initial"] == true,
        "{initial}"
    );
    let current = sliding_sync(&alice, initial["pos"].as_str()).await.unwrap();
    let pos = current["pos"].as_str().unwrap();
    // The connection is replicated to the other nodes shortly afterwards.
    let elsewhere = alice.with_client(nodes.client(1));
    let deadline = Instant::now() + Duration::from_secs(30);
    while sliding_sync(&elsewhere, Some(pos)).await.is_none() {
        assert!(Instant::now() < deadline, "the connection was not replicated in time");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    nodes.kill_machine(0);

    // Her node is down. The same access token and sync token are valid on the others, and her message
    // arrives.
    let mut failover_client = nodes.failover_client(0);
    let path = format!("/_matrix/client/v3/rooms/{room}/send/m.room.message/m1");
    let body = json!({ "msgtype": "m.text", "body": "after the failure" });
    let timeout = Duration::from_secs(30);
    let sent =
        failover_client.send(http::Method::PUT, &path, Some(&alice.access_token), Some(&body), timeout).await;
    let event = sent.unwrap().response.expect_ok()["event_id"].clone();
    let alice = alice.with_client(nodes.client(2));
    let at = |response: &Value| {
        let events = response["rooms"]["join"][&room]["timeline"]["events"].as_array().cloned();
        events.unwrap_or_default().into_iter().find(|one| one["event_id"] == event)
    };
    alice.sync_until(Some(&token), at).await;
    let response =
        sliding_sync(&alice, Some(pos)).await.expect("the connection must continue on a third node");
    let rooms = response["rooms"].as_object().unwrap();
    assert_eq!(
        rooms.keys().collect::<Vec<_>>(),
        [&room],
        "only rooms with changes must be included: {response}"
    );
    let details = &rooms[&room];
    assert!(
        details["initial"].is_null() && details["limited"] == false && details["num_live"] == 1,
        "{response}"
    );
    let timeline = details["timeline"].as_array().unwrap();
    assert!(timeline.len() == 1 && timeline[0]["event_id"] == event, "{response}");
    // The connection continues from there.
    let pos = response["pos"].as_str();
    assert_eq!(sliding_sync(&alice, pos).await.unwrap()["rooms"], json!({}));

    // The failed node starts again and catches up.
    nodes.restart_machine(0).await;
    alice.with_client(nodes.client(0)).sync_until(Some(&token), at).await;
}

/// The web client can only fail over to nodes that its page names. A starting node must therefore learn about
/// the others immediately, and not only with their next announcement up to two seconds later.
#[tokio::test]
async fn a_starting_node_immediately_knows_the_others() {
    const STARTS: u32 = 4;
    let mut nodes = Nodes::start().await;
    let mut duration = Duration::ZERO;
    for _ in 0..STARTS {
        nodes.restart(2).await;
        let (ready, client) = (Instant::now(), nodes.client(2));
        loop {
            let known = client.get(None, "/_alphorn/v1/nodes").await.unwrap().json();
            if known["nodes"].as_array().map(Vec::len) == Some(3) {
                assert_eq!(known["probe_interval_ms"], 0, "{known}");
                break;
            }
            assert!(ready.elapsed() < Duration::from_secs(30), "{known}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        duration += ready.elapsed();
    }
    // Periodic announcements alone would take two seconds for each start.
    assert!(duration < Duration::from_secs(u64::from(STARTS)), "{STARTS} starts took {duration:?}");
}

#[tokio::test]
async fn permissions_granted_on_one_node_apply_on_all_nodes() {
    let nodes = Nodes::start().await;
    let (alice, ben) = (nodes.register("alice").await, nodes.register("ben").await);
    let ben = ben.with_client(nodes.client(1));
    let room = alice.create_room(json!({ "preset": "private_chat" })).await;
    nodes.wait_for_all_nodes(&alice, &format!("/_matrix/client/v3/rooms/{room}/state/m.room.create")).await;
    let join = format!("/_matrix/client/v3/rooms/{room}/join");
    let state = |event_type: &str| format!("/_matrix/client/v3/rooms/{room}/state/{event_type}");

    // Ben's node has the room in memory when Alice's node changes it.
    ben.post(&join, json!({})).await.expect_error(403, "M_FORBIDDEN");
    alice
        .post(&format!("/_matrix/client/v3/rooms/{room}/invite"), json!({"user_id": ben.user_id}))
        .await
        .expect_ok();
    ben.post(&join, json!({})).await.expect_ok();

    let topic = json!({ "topic": "beds" });
    ben.put(&state("m.room.topic"), topic.clone()).await.expect_error(403, "M_FORBIDDEN");
    let mut levels = alice.get(&state("m.room.power_levels")).await.expect_ok();
    levels["users"][&ben.user_id] = json!(50);
    alice.put(&state("m.room.power_levels"), levels).await.expect_ok();
    ben.put(&state("m.room.topic"), topic.clone()).await.expect_ok();

    // Sending unchanged state writes no event, but only if the state is still the same.
    alice.put(&state("m.room.topic"), json!({ "topic": "visitors" })).await.expect_ok();
    ben.put(&state("m.room.topic"), topic.clone()).await.expect_ok();
    assert_eq!(ben.get(&state("m.room.topic")).await.expect_ok(), topic);
    alice
        .post(&format!("/_matrix/client/v3/rooms/{room}/kick"), json!({"user_id": ben.user_id}))
        .await
        .expect_ok();
    ben.post(&join, json!({})).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn a_node_that_lags_knows_the_files_that_another_has_just_accepted() {
    const LAG: Duration = Duration::from_millis(300);
    let nodes = Nodes::builder().proxies().try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let elsewhere = alice.with_client(nodes.client(1));

    nodes.block(1);
    let uploaded = alice.upload("text/plain", "the plan").await;
    let reserved = alice.post("/_matrix/media/v1/create", json!({})).await.expect_ok();
    let download = uploaded.replace("mxc://", "/_matrix/client/v1/media/download/");
    let upload = reserved["content_uri"].as_str().unwrap().replace("mxc://", "/_matrix/media/v3/upload/");

    let (file, stored, ()) = tokio::join!(
        elsewhere.get(&download),
        elsewhere.raw(http::Method::PUT, &upload, &[], "the map".into()),
        async {
            tokio::time::sleep(LAG).await;
            nodes.unblock(1);
        }
    );

    // On a very slow machine, the node gives up and sends the client to another.
    assert!(file.bytes == "the plan" || file.status == 503, "{}", file.summary());
    assert!(stored.status == 200 || stored.status == 503, "{}", stored.summary());
}

#[tokio::test]
async fn a_node_that_lags_skips_no_messages_before_the_token_of_another() {
    const LAG: Duration = Duration::from_millis(300);
    let nodes = Nodes::builder().proxies().try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    let elsewhere = alice.with_client(nodes.client(1));
    let room = alice.create_room(json!({})).await;
    let root = alice.send_text(&room, "Who checks the trolley?").await;
    nodes.wait_for_all_nodes(&alice, &room_path(&room, &format!("event/{}", segment(&root)))).await;

    nodes.block(1);
    let relation = json!({ "rel_type": "m.thread", "event_id": root });
    let content = json!({ "msgtype": "m.text", "body": "I do", "m.relates_to": relation });
    let reply = alice.send(&room, "m.room.message", content).await;
    let query = format!("dir=b&from={}", segment(alice.sync(None).await["next_batch"].as_str().unwrap()));
    let history = room_path(&room, &format!("messages?{query}"));
    let thread = format!("/_matrix/client/v1/rooms/{room}/relations/{}?{query}", segment(&root));

    let (history, thread, ()) = tokio::join!(elsewhere.get(&history), elsewhere.get(&thread), async {
        tokio::time::sleep(LAG).await;
        nodes.unblock(1);
    });

    // On a very slow machine, the node gives up and sends the client to another.
    for page in [history, thread].into_iter().filter(|page| page.status != 503) {
        assert_eq!(page.expect_ok()["chunk"][0]["event_id"], reply);
    }
}

/// Returns the immediate sliding sync response, or `None` if the node does not know the connection.
async fn sliding_sync(user: &User, pos: Option<&str>) -> Option<Value> {
    let pos = pos.map_or_else(String::new, |pos| format!("&pos={}", segment(pos)));
    let path = format!("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync?timeout=0{pos}");
    let list =
        json!({ "ranges": [[0, 19]], "timeline_limit": 5, "required_state": [["m.room.member", "$LAZY"]] });
    let extensions = json!({ "receipts": { "enabled": true }, "account_data": { "enabled": true } });
    let body = json!({ "conn_id": "rooms", "lists": { "all": list }, "extensions": extensions });
    let response = user.post(&path, body).await;
    if response.status == 400 {
        response.expect_error(400, "M_UNKNOWN_POS");
        return None;
    }
    Some(response.expect_ok())
}

/// `cargo xtask cluster --json --open` executes this program.
#[tokio::test]
async fn the_cluster_program_prints_its_nodes_and_stops_all_processes() {
    let mut cluster = Command::new(env!("CARGO_BIN_EXE_cluster"))
        .args(["--json", "--open", "--server-name", "hand.example"])
        .env("ALPHORN_BIN", binary::alphorn().unwrap())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(cluster.stdout.take().unwrap()).lines();
    let first: Value = serde_json::from_str(&lines.next().unwrap().unwrap()).unwrap();
    let nodes = first["nodes"].as_array().unwrap();
    assert_eq!(nodes.len(), 3, "{first}");
    let mut processes = Vec::new();
    for (number, node) in nodes.iter().enumerate() {
        assert_eq!(node["name"], format!("node{}", number + 1));
        let address = node["url"].as_str().unwrap().strip_prefix("http://").unwrap().parse().unwrap();
        let client = Client::new(address);
        assert_eq!(client.get(None, "/ready").await.unwrap().status, 200);
        let account = json!({
            "username": format!("user{number}"), "password": "any password", "auth": {"type": "m.login.dummy"},
        });
        let registered =
            client.json(http::Method::POST, None, "/_matrix/client/v3/register", &account).await.unwrap();
        assert_eq!(registered.expect_ok()["user_id"], format!("@user{number}:hand.example"));
        processes.extend(["pid", "nats_pid"].map(|key| node[key].as_u64().unwrap()));
    }
    assert!(processes.iter().all(|pid| Path::new(&format!("/proc/{pid}")).exists()));

    kill_process(Pid::from_child(&cluster), Signal::TERM).unwrap();
    let deadline = Instant::now() + Duration::from_secs(60);
    while cluster.try_wait().unwrap().is_none() {
        assert!(Instant::now() < deadline, "the program did not stop in time");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert!(cluster.wait().unwrap().success());
    assert!(lines.next().is_none(), "only one line must be printed");
    assert!(!processes.iter().any(|pid| Path::new(&format!("/proc/{pid}")).exists()));
}
