//! The alert rules and the dashboard name only metrics that exist.

use std::collections::BTreeSet;

use alphorn_tests::Server;
use alphorn_tests::nats::ClusterBuilder;
use alphorn_tests::nodes::Nodes;
use serde_json::json;
use tokio::time::Instant;

use super::{TIMEOUT, run};

fn read(path: &str) -> String {
    std::fs::read_to_string(format!("{}/../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// The words of a text that are names of metrics, or of recording rules with their colons.
fn names(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != ':');
    words.filter(|word| word.starts_with("process_") || word.contains("alphorn_")).collect()
}

pub(crate) async fn series(server: &Server) -> String {
    // It makes the node measure itself now.
    run(server, &["plan"]).await;
    let page = String::from_utf8(server.get("/metrics").await.bytes.to_vec()).unwrap();
    page.lines().filter(|line| !line.starts_with('#')).map(|line| format!("{line}\n")).collect()
}

/// A server with everything that adds metrics.
pub(crate) async fn single_server() -> Server {
    let address = Server::builder().prepare().unwrap().address();
    let config = format!(
        "listeners = [{{ address = '{address}', tls = false }}, {{ address = '127.0.0.1:0', tls = true }}]\n\
         calls.listen = '127.0.0.1:0'\n[federation]\nenabled = true\nsite_listeners = []\n[federation.sites.'old.test']\n\
         addresses = ['127.0.0.1:9']\nmutual_tls = false\n\
         keys = {{ 'ed25519:a' = 'O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik' }}"
    );
    let server = Server::builder().address(address).config(&config).start().await;
    let anna = server.register("anna").await;
    anna.send_text(&anna.create_room(json!({})).await, "one").await;
    server
}

/// A cluster with a standby site.
pub(crate) async fn sites() -> [Nodes; 2] {
    let (nodes, nats) = (Nodes::builder().nodes(1), ClusterBuilder::default().servers(1));
    let first = nodes.clone().nats(nats.clone().domain("first")).try_start().await.unwrap();
    let nats = nats.name("second").domain("second").leaf_of(first.nats.leaf_address(0));
    let second = nodes.nats(nats).mirrors("second", "first", 1).try_start().await.unwrap();
    [first, second]
}

#[tokio::test]
async fn every_metric_of_the_rules_and_the_dashboard_exists() {
    let (rules, dashboard) =
        (read("packaging/monitoring/alerts.yml"), read("packaging/monitoring/dashboard.json"));
    let (single, [first, second]) = tokio::join!(Box::pin(single_server()), Box::pin(sites()));
    let mut missing: BTreeSet<_> = names(&rules).into_iter().chain(names(&dashboard)).collect();
    assert!(missing.len() > 40, "{missing:?}");
    missing.retain(|name| !rules.contains(&format!("- record: {name}\n")));
    // Some metrics appear only after a task in the background has run.
    let end = Instant::now() + TIMEOUT;
    while !missing.is_empty() {
        assert!(Instant::now() < end, "no server has {missing:?}");
        for server in [&single, first.node(0), second.node(0)] {
            let series = series(server).await;
            let existing = names(&series);
            missing.retain(|name| !existing.contains(name));
        }
    }
}

#[test]
fn every_alert_has_a_runbook_and_a_test() {
    let rules = read("packaging/monitoring/alerts.yml");
    let index = read("docs/operate/runbooks/index.md");
    let tests = read("tests/clients/monitoring/rules.yml");
    let alerts: Vec<_> =
        rules.split("- alert: ").skip(1).map(|rule| rule.split_once('\n').unwrap()).collect();
    assert_eq!(alerts.len(), index.matches("\n- [Alphorn").count());

    for (name, rule) in alerts {
        let (_, link) = rule.split_once("file:///usr/share/doc/alphorn/").expect(name);
        let (page, _) = link.split_once(&format!("#{}\n", name.to_lowercase())).expect(name);
        let runbook = read(&format!("docs/{page}"));

        assert!(runbook.contains(&format!("\n## {name}\n")), "{name} has no runbook");
        assert!(tests.contains(&format!("alertname=\"{name}\"")), "{name} has no test");
    }
}
