//! `alphorn watch` as a process of its own, and the drill that measures it.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use tokio::process::{Child, Command};

use super::{ALERTS, Providers, officer, plan, until};
use crate::Server;
use crate::nodes::Nodes;

/// The number that the configuration of the watcher names.
pub const OPERATOR: &str = "+41795550100";

/// Writes the configuration of a watcher. `times` are further lines of its section.
pub fn configure(
    home: &Path,
    own: &Providers,
    token: &str,
    nodes: &[SocketAddr],
    reference: SocketAddr,
    times: &str,
) {
    let nodes: Vec<_> = nodes.iter().map(|node| format!("http://{node}")).collect();
    let config = format!(
        "data_dir = '{}'\n{}[watch]\nnodes = {nodes:?}\nreference_urls = ['http://{reference}']\ntoken = '{token}'\n\
         recipients = ['{OPERATOR}']\n{times}",
        home.display(),
        own.config
    );
    std::fs::write(home.join("watch.toml"), config).unwrap();
}

/// Starts a watcher with the program of a server, and waits until its call list has the officer.
pub async fn start(server: &Server, home: &Path) -> Child {
    let mut command = Command::new(server.binary());
    command.args(["watch", "--config"]).arg(home.join("watch.toml")).env_clear().stderr(Stdio::null());
    let child = command.kill_on_drop(true).spawn().unwrap();
    let has_list =
        || std::fs::read_to_string(home.join("watch.json")).is_ok_and(|text| text.contains("+41799999999"));
    until("the call list", async || has_list()).await;
    child
}

/// Kills the machines of a cluster one after the other, with the default times. The first loss must cause no message.
pub async fn drill() {
    let mut nodes = Nodes::builder().config("[alerts]\nsms_prefixes = ['+41']").try_start().await.unwrap();
    let (own, home, neighbour) =
        (Providers::start().await, tempfile::tempdir().unwrap(), Server::start().await);
    let officer = officer(nodes.node(0)).await;
    officer.put(&format!("{ALERTS}/templates/it"), plan("IT")).await.expect_ok();
    let source = serde_json::json!({
        "name": "Watcher", "template": "it", "format": "watcher", "heartbeat_seconds": 120, "repeat_seconds": 3_600,
    });
    let saved = officer.put(&format!("{ALERTS}/sources/watcher"), source).await.expect_ok();
    let addresses = [0, 1, 2].map(|index| nodes.node(index).address());
    configure(home.path(), &own, saved["token"].as_str().unwrap(), &addresses, neighbour.address(), "");
    let _watcher = start(&neighbour, home.path()).await;
    nodes.kill_machine(0);
    tokio::time::sleep(Duration::from_secs(70)).await;
    assert_eq!(own.sms.messages("").len(), 0);
    for (index, text) in [(1, "ALERTS AT RISK"), (2, "SERVER DOWN")] {
        let killed = Instant::now();
        nodes.kill_machine(index);
        until(text, async || own.sms.messages(text).len() >= 2).await;
        println!("{text} after {:.0?}", killed.elapsed());
    }
}
