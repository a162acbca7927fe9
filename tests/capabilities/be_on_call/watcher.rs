//! `alphorn watch`, as a process of its own with its own providers.

use alphorn_tests::Server;
use alphorn_tests::alerts::watcher::{OPERATOR, configure, start};
use alphorn_tests::alerts::{ALERTS, Providers, number, officer, plan, until, wait_for_chat};
use alphorn_tests::nodes::Nodes;
use alphorn_tests::sms::Behaviour;
use serde_json::json;

use super::{add_source, hospital, recipients};

const FAST: &str = "interval_seconds = 1\nalert_after_seconds = 1";

#[tokio::test]
async fn a_dead_server_is_reported_to_those_on_duty_even_after_a_restart_of_the_watcher() {
    let (mut server, _providers, _officer, [_anna, _ben]) = hospital("").await;
    let (own, home, neighbour) =
        (Providers::start().await, tempfile::tempdir().unwrap(), Server::start().await);
    let token = add_source(&server, "watcher", "--format watcher --heartbeat 600").await;
    configure(home.path(), &own, &token, &[server.address()], neighbour.address(), FAST);
    start(&server, home.path()).await.kill().await.unwrap();

    server.kill();
    own.sms.set(Behaviour::Fail);
    own.second_sms.set(Behaviour::Fail);
    let _watcher = start(&server, home.path()).await;
    until("an e-mail", async || own.smtp.mails().iter().any(|mail| mail.recipient.contains("nurse0"))).await;
    own.sms.set(Behaviour::Accept);
    let expected = [number(0), OPERATOR.to_owned(), "+41799999999".to_owned()];
    assert_eq!(recipients(&own, "chat.example.org: SERVER DOWN", 3).await, expected);
    server.start_again().await;
    assert_eq!(recipients(&own, "ALL CLEAR", 3).await, expected);

    // A new problem does not wait for the reminder of the previous one.
    add_source(&server, "watcher", "--format watcher --heartbeat 600 --renew").await;
    recipients(&own, "NOT WATCHED", 3).await;
    server.kill();
    until("the second outage", async || own.sms.messages("SERVER DOWN").len() > 3).await;
}

#[tokio::test]
async fn a_watcher_that_is_cut_off_says_so_and_the_server_misses_it() {
    let (server, _providers, _officer, [anna]) = hospital("").await;
    let (own, home) = (Providers::start().await, tempfile::tempdir().unwrap());
    let token = add_source(&server, "watcher", "--format watcher --heartbeat 600").await;
    configure(home.path(), &own, &token, &[server.address()], server.address(), "interval_seconds = 1");
    start(&server, home.path()).await.kill().await.unwrap();
    // Nothing listens on this port.
    let nowhere = ([127, 0, 0, 1], 1).into();
    configure(home.path(), &own, &token, &[nowhere], nowhere, FAST);
    let _watcher = start(&server, home.path()).await;
    add_source(&server, "watcher", "--format watcher --heartbeat 2").await;
    recipients(&own, "The watcher may itself be cut off", 3).await;
    wait_for_chat(&anna, "No heartbeat: watcher").await;
    assert_eq!(own.sms.messages("DOWN").len(), 0);
}

#[tokio::test]
async fn a_heartbeat_that_a_node_cannot_store_warns_nobody_of_a_missing_alert() {
    let mut nodes = Nodes::builder().proxies().try_start().await.unwrap();
    let officer = officer(nodes.node(0)).await;
    officer.put(&format!("{ALERTS}/templates/it"), plan("IT")).await.expect_ok();
    let source = json!({ "name": "Watcher", "template": "it", "format": "watcher", "heartbeat_seconds": 600, "repeat_seconds": 3_600 });
    let saved = officer.put(&format!("{ALERTS}/sources/watcher"), source).await.expect_ok();
    nodes.block(0);
    let path = format!("{ALERTS}/sources/watcher/signals?access_token={}", saved["token"].as_str().unwrap());
    assert_eq!(nodes.node(0).get(&path).await.status, 503);
    nodes.unblock(0);
    nodes.wait_ready(0).await;
    let log = nodes.node(0).log_text();
    assert!(!log.contains("refused a request of a source"), "{log}");
}
