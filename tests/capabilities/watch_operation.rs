//! Operators see how the server is doing, plan its disks, and ask for help.

mod load;
pub(crate) mod metrics;
mod support;

use std::time::Duration;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::nodes::Nodes;
use alphorn_tests::user::room_path;
use alphorn_tests::wait;
use alphorn_tests::{Server, User};
use serde_json::{Map, Value, json};

use crate::admin_api::administrator;

const API: &str = "/_alphorn/v1/operation";
const DAY_MS: u64 = 86_400_000;
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

async fn report(root: &User) -> Value {
    root.get(&format!("{API}/report")).await.expect_ok()
}

fn figure<'a>(report: &'a Value, id: &str) -> &'a Value {
    report["figures"].as_array().unwrap().iter().find(|figure| figure["id"] == id).unwrap()
}

async fn wait_for_report(root: &User, is_expected: impl Fn(&Value) -> bool) -> Value {
    wait::for_value("the report", async || report(root).await, is_expected).await
}

async fn run(server: &Server, arguments: &[&str]) -> String {
    let output = server.run_async(arguments).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn log_lines_name_their_request_without_its_path() {
    let server = Server::builder().config("[log]\nlevel = 'info,alphorn_host=debug'").start().await;
    let anna = server.register("anna").await;
    let path = "/_matrix/client/v3/devices/A-PRIVATE-NAME";
    anna.get(path).await.expect_error(404, "M_NOT_FOUND");
    anna.get(path).await.expect_error(404, "M_NOT_FOUND");

    let log = server.log_text();
    let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let spans: Vec<_> = lines
        .map(|line| line["spans"][0].clone())
        .filter(|span| span["route"].as_str().is_some_and(|route| route.contains("/devices/")))
        .collect();

    assert_eq!(spans.len(), 2, "{log}");
    assert_eq!(spans[0]["method"], "GET");
    assert_ne!(spans[0]["id"], spans[1]["id"]);
    assert!(!log.contains("A-PRIVATE-NAME"));
}

#[tokio::test]
async fn figures_are_unknown_until_they_are_measured_and_survive_a_restart() {
    let mut server = Server::start().await;
    let (root, anna) = (administrator(&server).await, server.register("anna").await);
    anna.get(&format!("{API}/report")).await.expect_error(403, "M_FORBIDDEN");
    let first = wait_for_report(&root, |report| figure(report, "disk")["value"].is_f64()).await;
    assert_eq!(first["figures"].as_array().unwrap().len(), 12);
    for id in ["writes", "deliveries", "certificate"] {
        assert_eq!(
            (&figure(&first, id)["value"], &figure(&first, id)["grade"]),
            (&json!(null), &json!("unknown"))
        );
    }
    assert_eq!(figure(&first, "backup")["grade"], "warning");
    assert_eq!(figure(&first, "messages")["hours"][0], json!(null));

    let room = anna.create_room(json!({})).await;
    for text in ["one", "two", "three"] {
        anna.send_text(&room, text).await;
    }
    // A refusal is no failure of the server.
    root.put(&room_path(&room, "send/m.room.message/1"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    let folder = tempfile::tempdir().unwrap();
    run(&server, &["backup", folder.path().to_str().unwrap()]).await;
    wait_for_report(&root, |report| figure(report, "messages")["value"] == 3.0).await;
    server.stop().await;
    server.start_again().await;
    // The restart is an outage.
    let has_outage =
        |report: &Value| figure(report, "readable")["value"].as_f64().is_some_and(|share| share < 1.0);
    let second = wait_for_report(&server.login("root").await, has_outage).await;
    assert_eq!(figure(&second, "messages")["value"], 3.0);
    assert!(figure(&second, "writes")["value"].is_f64() && figure(&second, "deliveries")["value"].is_f64());
    assert_eq!(figure(&second, "backup")["grade"], "good");

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/operation-api.openapi.json");
    let stored: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    assert!(
        document == stored,
        "docs/openapi/operation-api.openapi.json is outdated: copy it from {API}/openapi.json"
    );
}

#[tokio::test]
async fn the_plan_names_a_date_only_with_enough_history_also_while_the_server_is_down() {
    let mut server = Server::start().await;
    assert!(run(&server, &["plan"]).await.contains("has too little history for a date"));
    server.stop().await;
    // Twenty days with 1 GB each, until 1 January 2026. Then 100 GB are left in addition to the reserve.
    let last_ms: u64 = 20_454 * DAY_MS;
    let day = |number: u64| {
        let at_ms = last_ms - number * DAY_MS;
        (at_ms.to_string(), json!({"used": {"data": [at_ms, (99 - number) * 1_000_000_000]}}))
    };
    let space = json!({"free": 101e9 as u64, "size": 200e9 as u64, "reserve": 1e9 as u64});
    let own = json!({
        "node": 1, "since_ms": 1, "updated_ms": last_ms, "levels": {"storages": {"data": space}},
        "days": (0..20).map(day).collect::<Map<_, _>>(),
    });
    let file = server.data_dir().join("history.json");
    std::fs::write(&file, json!({"own": own}).to_string()).unwrap();
    let text = run(&server, &["plan"]).await;
    assert!(text.contains("is full on 11 April 2026.") && text.contains("1.0 GB a day"), "{text}");
    assert_eq!(text.contains("not measured now"), SystemClock.now_ms() > last_ms);
    let plan: Value = serde_json::from_str(&run(&server, &["plan", "--json"]).await).unwrap();
    assert_eq!(plan["plan"][0]["outlook"], json!({"kind": "full_at", "at_ms": last_ms + 100 * DAY_MS}));

    std::fs::write(&file, "{\"own\": damaged").unwrap();
    server.start_again().await;
    assert!(run(&server, &["plan"]).await.contains("has too little history for a date"));
}

#[tokio::test]
async fn each_node_reports_the_whole_cluster() {
    let mut nodes = Nodes::builder().nodes(2).try_start().await.unwrap();
    let anna = nodes.register("anna").await;
    run(nodes.node(0), &["user", "admin", "anna"]).await;
    let [first, second] = [0, 1].map(|index| anna.with_client(nodes.client(index)));
    let room = first.create_room(json!({})).await;
    nodes.wait_for_all_nodes(&anna, &room_path(&room, "state")).await;
    first.send_text(&room, "one").await;
    second.send_text(&room, "two").await;
    // A report begins with a reading, which the node sends to the others.
    report(&second).await;
    let value = |report: &Value, id| figure(report, id)["value"].clone();
    let is_complete =
        |report: &Value| ["messages", "nodes", "replicas"].map(|id| value(report, id)) == [2.0, 2.0, 3.0];
    let both = wait_for_report(&first, is_complete).await;
    assert_eq!((&both["plan"][0]["node"], &both["plan"][1]["node"]), (&json!(1), &json!(2)));

    nodes.stop(1).await;
    let one = wait_for_report(&first, |report| value(report, "nodes") == 1.0).await;
    assert_eq!((&figure(&one, "nodes")["grade"], value(&one, "messages")), (&json!("warning"), json!(2.0)));
}
