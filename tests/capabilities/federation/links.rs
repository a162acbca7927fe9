//! What people and administrators see of the links between sites.

use alphorn_tests::wait;
use alphorn_tests::{Server, User, alerts::until, segment, sites::Sites};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

const API: &str = "/_alphorn/v1/federation";

/// Waits until the first other site in a list meets a condition, and returns it.
async fn wait_for_site(user: &User, list: &str, condition: impl Fn(&Value) -> bool) -> Value {
    let site = async || user.get(&format!("{API}/{list}")).await.expect_ok()["sites"][0].take();
    wait::for_value(list, site, condition).await
}

/// Repeats a command until it prints a text.
async fn wait_for_output(server: &Server, arguments: &[&str], text: &str) {
    until(text, async || {
        let output = server.run_async(arguments).await;
        String::from_utf8_lossy(&output.stdout).contains(text)
    })
    .await;
}

#[tokio::test]
async fn a_cut_is_noticed_without_traffic() {
    let sites = Sites::builder(2).labels(1, &["ch"]).config("metrics.enabled = true").start().await;
    let (alice, admin) = (sites[0].register("alice").await, administrator(&sites[0]).await);
    let is_up = |site: &Value| site["last_response_at"].is_u64() && site["unreachable_since"].is_null();
    let status = wait_for_site(&admin, "status", is_up).await;
    assert_eq!(status["clock_skew_ms"].as_i64().map(|skew| skew / 10_000), Some(0));
    alice.get(&format!("{API}/status")).await.expect_error(403, "M_FORBIDDEN");
    let expected = json!({
        "mode": "sites",
        "own": { "server": "site0.test", "name": "Site 0", "labels": [] },
        "sites": [{ "server": "site1.test", "name": "site1.test", "labels": ["ch"], "slow": false, "urls": [], "unreachable_since": null }],
    });
    assert_eq!(alice.get(&format!("{API}/sites")).await.expect_ok(), expected);

    sites.cut(0, 1);
    wait_for_site(&alice, "sites", |site| site["unreachable_since"].is_u64()).await;
    wait_for_site(&admin, "status", |site| site["last_error"].is_string()).await;
    let metrics = String::from_utf8(sites[0].get("/metrics").await.bytes.to_vec()).unwrap();
    assert!(metrics.contains("alphorn_federation_site_up{site=\"site1.test\"} 0"), "{metrics}");
    sites.heal(0, 1);
    wait_for_site(&alice, "sites", |site| site["unreachable_since"].is_null()).await;
}

#[tokio::test]
async fn the_command_line_shows_a_cut_and_the_waiting_events() {
    let mut sites = Sites::start(2).await;
    let (alice, bob) = (sites[0].register("alice").await, sites[1].register("bob").await);
    let room = alice.create_room(json!({ "invite": [bob.user_id] })).await;
    bob.join(&room).await;
    wait_for_output(&sites[0], &["federation", "status"], "site1.test  reachable").await;
    wait_for_output(&sites[0], &["doctor"], "the server reaches site1.test").await;
    wait_for_output(&sites[0], &["federation", "check"], "Restart a server").await;

    sites.cut(0, 1);
    alice.send_text(&room, "this waits").await;
    wait_for_output(&sites[0], &["federation", "status"], "site1.test  cut off since").await;
    wait_for_output(&sites[0], &["doctor"], "the server does not reach site1.test").await;
    until("the event is counted", async || {
        let status = alphorn_tests::archive::command(&sites[0], &["federation", "status"]).await;
        status["sites"][0]["backlog"]["events"].as_u64() > Some(0)
    })
    .await;

    sites[0].kill();
    let refusal = sites[0].run_async(&["federation", "status"]).await;
    assert!(String::from_utf8_lossy(&refusal.stderr).contains("start the server"), "{refusal:?}");
}

#[tokio::test]
async fn a_wrong_key_in_the_table_is_explained_on_both_sides() {
    let wrong = format!("federation.sites.'site1.test'.keys.'ed25519:test' = '{}'", "A".repeat(43));
    let sites = Sites::builder(2).site_config(0, &wrong).start().await;
    let entry = sites[1].run_async(&["federation", "entry"]).await;
    let entry: toml::Value = toml::from_str(&String::from_utf8(entry.stdout).unwrap()).unwrap();
    let entry = &entry["federation"]["sites"]["site1.test"];
    assert_eq!(entry["addresses"][0].as_str().unwrap(), sites.listener(1).to_string());
    let key = entry["keys"]["ed25519:test"].as_str().unwrap();

    for (site, expected) in [(0, key), (1, "check the entry for site1.test")] {
        let check = sites[site].run_async(&["federation", "check"]).await;
        let text = String::from_utf8(check.stdout).unwrap();
        let failures: Vec<_> = text.lines().filter(|line| line.contains("FAILED")).collect();
        assert!(!check.status.success() && failures.len() == 1 && failures[0].contains(expected), "{text}");
        let admin = administrator(&sites[site]).await;
        wait_for_site(&admin, "status", |site| site["last_error"].to_string().contains(expected)).await;
    }
}

#[tokio::test]
async fn the_check_finds_labels_on_which_two_sites_disagree() {
    let sites =
        Sites::builder(2).site_config(0, "federation.sites.'site1.test'.labels = ['ch']").start().await;
    for (site, expected) in
        [(0, "but its entry here has [\"ch\"]"), (1, "its entry at site0.test has [\"ch\"]")]
    {
        let check = sites[site].run_async(&["federation", "check"]).await;
        let text = String::from_utf8(check.stdout).unwrap();
        assert!(!check.status.success() && text.contains(expected), "{text}");
    }
}

#[tokio::test]
async fn the_next_address_of_a_site_is_used_if_one_fails() {
    let sites = Sites::builder(2).slow_links().start().await;
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let mut config: toml::Value =
        toml::from_str(&std::fs::read_to_string(sites[0].config_file()).unwrap()).unwrap();
    let federation = &mut config["federation"];
    federation["site_listeners"] = toml::Value::Array(Vec::new());
    federation["sites"]["site1.test"]["addresses"] =
        [closed, sites.listener(0), sites.listener(1)].map(|address| address.to_string()).to_vec().into();
    let config = format!("{}", toml::Table::from_iter([("federation".to_owned(), federation.clone())]));
    let server = Server::builder().config("server_name = 'site0.test'").config(&config).start().await;
    // This server has another key than the site of its name, so that the response is a refusal.
    let admin = administrator(&server).await;
    wait_for_site(&admin, "status", |site| site["last_error"].to_string().contains("check the entry")).await;
    assert!(sites[0].run_async(&["federation", "check"]).await.status.success());
}

#[tokio::test]
async fn a_backlog_is_shown_and_passes_a_slow_link_compressed() {
    let sites = Sites::builder(2).slow_links().start().await;
    let (admin, bob) = (administrator(&sites[0]).await, sites[1].register("bob").await);
    let room = admin.create_room(json!({ "invite": [bob.user_id] })).await;
    bob.join(&room).await;
    sites.cut(0, 1);
    let text = "A long message. ".repeat(3_000);
    admin.send_text(&room, &text).await;
    wait_for_site(&admin, "status", |site| site["backlog"]["oldest_at"].is_u64()).await;
    let before = sites.link(0, 1).forwarded_bytes();
    sites.heal(0, 1);
    wait_for_site(&admin, "status", |site| site["backlog"]["events"] == 0).await;
    until("the message arrives", async || super::rooms::texts(&bob, &room).await == [text.as_str()]).await;
    let bytes = sites.link(0, 1).forwarded_bytes() - before;
    assert!(bytes < text.len() / 2, "{bytes}");

    let repair = format!("{API}/rooms/{}/repair", segment(&room));
    sites[0].register("alice").await.post(&repair, json!({})).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(admin.post(&repair, json!({})).await.expect_ok()["changed"], 0);
    assert!(sites[0].run_async(&["room", "repair", &room]).await.status.success());
    let audit = admin.get(&format!("{ADMIN}/audit")).await.expect_ok();
    assert_eq!(audit.to_string().matches("rooms.repair").count(), 2, "{audit}");
}

#[tokio::test]
async fn without_federation_only_the_api_and_its_document_exist() {
    let server = Server::start().await;
    server.get("/_matrix/key/v2/server").await.expect_error(404, "M_UNRECOGNIZED");
    let list = server.register("alice").await.get(&format!("{API}/sites")).await.expect_ok();
    assert_eq!((&list["mode"], &list["sites"]), (&Value::Null, &json!([])));

    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/federation-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
