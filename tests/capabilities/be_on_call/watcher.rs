//! `alphorn watch`, as a process of its own with its own providers.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;

use alphorn_tests::Server;
use alphorn_tests::alerts::{ALERTS, Providers, number, officer, plan, until, wait_for_chat};
use alphorn_tests::nodes::Nodes;
use alphorn_tests::sms::Behaviour;
use alphorn_tests::tcp_proxy::TcpProxy;
use tokio::process::{Child, Command};

use super::{add_source, hospital, recipients};

const OPERATOR: &str = "+41795550100";

fn configure(home: &Path, own: &Providers, token: &str, nodes: &[SocketAddr], reference: SocketAddr) {
    let nodes: Vec<_> = nodes.iter().map(|node| format!("http://{node}")).collect();
    let config = format!(
        "data_dir = '{}'\n{}[watch]\nnodes = {nodes:?}\nreference_urls = ['http://{reference}']\ntoken = '{token}'\n\
         recipients = ['{OPERATOR}']\ninterval_seconds = 1\nalert_after_seconds = 1\n",
        home.display(),
        own.config
    );
    std::fs::write(home.join("watch.toml"), config).unwrap();
}

/// Starts a watcher, and waits until it has a call list.
async fn start(server: &Server, home: &Path) -> Child {
    let mut command = Command::new(server.binary());
    command.args(["watch", "--config"]).arg(home.join("watch.toml")).env_clear().stderr(Stdio::null());
    let child = command.kill_on_drop(true).spawn().unwrap();
    let has_list =
        || std::fs::read_to_string(home.join("watch.json")).is_ok_and(|text| text.contains("+41799999999"));
    until("the call list", async || has_list()).await;
    child
}

#[tokio::test]
async fn a_dead_server_is_reported_to_those_on_duty_even_after_a_restart_of_the_watcher() {
    let (mut server, _providers, _officer, [_anna, _ben]) = hospital("").await;
    let (own, home, neighbour) =
        (Providers::start().await, tempfile::tempdir().unwrap(), Server::start().await);
    let token = add_source(&server, "watcher", "--format watcher --heartbeat 600").await;
    configure(home.path(), &own, &token, &[server.address()], neighbour.address());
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
}

#[tokio::test]
async fn a_watcher_that_is_cut_off_says_so_and_the_server_misses_it() {
    let (server, _providers, _officer, [anna]) = hospital("").await;
    let (own, home) = (Providers::start().await, tempfile::tempdir().unwrap());
    let line = TcpProxy::start(server.address()).unwrap();
    let token = add_source(&server, "watcher", "--format watcher --heartbeat 600").await;
    configure(home.path(), &own, &token, &[line.address()], line.address());
    start(&server, home.path()).await.kill().await.unwrap();
    let before = own.sms.messages("DOWN").len();
    drop(line);
    let _watcher = start(&server, home.path()).await;
    add_source(&server, "watcher", "--format watcher --heartbeat 2").await;
    recipients(&own, "The watcher may itself be cut off", 3).await;
    wait_for_chat(&anna, "No heartbeat: watcher").await;
    assert_eq!(own.sms.messages("DOWN").len(), before);
}

#[tokio::test]
#[ignore = "takes three minutes, because it measures with the default times"]
async fn a_cluster_is_reported_when_it_has_no_majority_or_is_dead_and_not_before() {
    let (mut nodes, own) = (
        Nodes::builder().config("[alerts]\nsms_prefixes = ['+41']").try_start().await.unwrap(),
        Providers::start().await,
    );
    let (home, neighbour) = (tempfile::tempdir().unwrap(), Server::start().await);
    officer(nodes.node(0)).await.put(&format!("{ALERTS}/templates/it"), plan("IT")).await.expect_ok();
    let token = add_source(nodes.node(0), "watcher", "--format watcher --heartbeat 120").await;
    configure(
        home.path(),
        &own,
        &token,
        &[0, 1, 2].map(|index| nodes.node(index).address()),
        neighbour.address(),
    );
    let config = std::fs::read_to_string(home.path().join("watch.toml")).unwrap();
    std::fs::write(home.path().join("watch.toml"), config.split_once("interval_seconds").unwrap().0).unwrap();
    let mut watcher = start(&neighbour, home.path()).await;
    nodes.kill_machine(0);
    tokio::time::sleep(std::time::Duration::from_secs(70)).await;
    assert_eq!(own.sms.messages("").len(), 0);
    for (index, text) in [(1, "ALERTS AT RISK"), (2, "SERVER DOWN")] {
        let killed = std::time::Instant::now();
        nodes.kill_machine(index);
        recipients(&own, text, 2).await;
        println!("{text} after {:?}", killed.elapsed());
        watcher.kill().await.unwrap();
        watcher = start(&neighbour, home.path()).await;
    }
}
