//! `cluster`: runs three NATS servers and three nodes on loopback until it is interrupted. `cargo xtask
//! cluster` builds and executes it.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use alphorn_tests::nats::ClusterBuilder;
use alphorn_tests::nodes::{Nodes, NodesError};
use alphorn_tests::tcp_proxy::TcpProxy;
use clap::Parser;
use serde_json::{Value, json};
use tokio::signal::unix::{SignalKind, signal};

/// Interval at which the program checks whether all nodes are running.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Name of the standby site.
const STANDBY_SITE: &str = "Seeburg";

/// Configuration of nodes without `--open`, which corresponds to a new server.
const DEFAULT_CONFIG: &str = "\
[registration]
mode = \"token\"
[limits]
rate_limits = true
[passwords]
memory_kib = 19456
iterations = 2
";

/// Run three NATS servers and three nodes on loopback until interrupted, then delete all data.
#[derive(Debug, Parser)]
#[command(name = "cluster")]
struct Arguments {
    /// Print one line of JSON when all nodes are ready.
    #[arg(long)]
    json: bool,
    /// Allow registration, disable all limits, and use fast password hashing, for load tests and drills.
    #[arg(long)]
    open: bool,
    /// The server name in all identifiers.
    #[arg(long, default_value = "localhost")]
    server_name: String,
    /// Also run a standby site with this number of nodes. SIGUSR1 interrupts its connection to the first
    /// site, SIGUSR2 restores it.
    #[arg(long, default_value_t = 0)]
    standby: usize,
    /// The address of a load balancer in front of the nodes.
    #[arg(long)]
    public_url: Option<String>,
    /// The executable. Default: `ALPHORN_BIN`, or else it is built.
    #[arg(long)]
    bin: Option<PathBuf>,
}

#[tokio::main]
async fn main() -> ExitCode {
    match run(&Arguments::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(arguments: &Arguments) -> Result<(), NodesError> {
    // Signals are handled from the beginning, so that an interrupted start leaves no processes behind.
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let stopped = async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    tokio::pin!(stopped);
    let (mut block, mut unblock) =
        (signal(SignalKind::user_defined1())?, signal(SignalKind::user_defined2())?);
    let (mut nodes, mut standby) = tokio::select! {
        sites = start(arguments) => sites?,
        () = &mut stopped => return Ok(()),
    };
    if arguments.json {
        let mut all = node_descriptions(&nodes, 0);
        all.extend(standby.iter().flat_map(|site| node_descriptions(&site.nodes, nodes.size())));
        println!("{}", json!({ "nodes": all }));
    } else {
        println!("{}", overview(&nodes, standby.as_ref(), arguments));
    }
    let mut reported = vec![false; nodes.size()];
    loop {
        tokio::select! {
            () = &mut stopped => break,
            _ = block.recv() => standby.iter().for_each(|site| site.link.block()),
            _ = unblock.recv() => standby.iter().for_each(|site| site.link.unblock()),
            () = tokio::time::sleep(CHECK_INTERVAL) => report_exits(&mut nodes, &mut reported),
        }
    }
    for nodes in standby.iter_mut().map(|site| &mut site.nodes).chain([&mut nodes]) {
        for index in 0..nodes.size() {
            // A paused node would not react to the signal.
            if nodes.node(index).pid().is_some() {
                nodes.node(index).resume();
                let stopping = nodes.node_mut(index).try_stop();
                let _timed_out = tokio::time::timeout(Duration::from_secs(10), stopping).await;
            }
        }
    }
    Ok(())
}

/// A site that mirrors the first one.
struct StandbySite {
    nodes: Nodes,
    link: TcpProxy,
}

async fn start(arguments: &Arguments) -> Result<(Nodes, Option<StandbySite>), NodesError> {
    let name = toml::Value::from(arguments.server_name.as_str());
    // All nodes are on one machine, so each needs a port of its own for calls.
    let config = format!("server_name = {name}\n[calls]\nlisten = \"127.0.0.1:0\"\n");
    let mut builder = Nodes::builder().config(&config);
    if let Some(url) = &arguments.public_url {
        builder = builder.config(&format!("public_base_url = {}\n", toml::Value::from(url.as_str())));
    }
    if !arguments.open {
        builder = builder.config(DEFAULT_CONFIG);
    }
    if let Some(binary) = &arguments.bin {
        builder = builder.binary(binary);
    }
    if arguments.standby == 0 {
        return Ok((builder.try_start().await?, None));
    }
    let nats = ClusterBuilder::default();
    let first = builder.clone().nats(nats.clone().domain("first")).try_start().await?;
    let link = TcpProxy::start(first.nats.leaf_address(0))?;
    let nats = nats.servers(1).name("second").domain("second").leaf_of(link.address());
    let builder = builder.nats(nats).nodes(arguments.standby).mirrors(STANDBY_SITE, "first", first.size());
    let nodes = builder.try_start().await?;
    Ok((first, Some(StandbySite { nodes, link })))
}

/// Describes the nodes as JSON. Their numbers start after `after`.
fn node_descriptions(nodes: &Nodes, after: usize) -> Vec<Value> {
    let one = |index| {
        let node = nodes.node(index);
        json!({
            "name": format!("node{}", after + index + 1),
            "url": format!("http://{}", node.address()),
            "pid": node.pid(),
            "nats_pid": nodes.nats.pid(index % nodes.nats.size()),
            "nats_url": nodes.nats.url(index % nodes.nats.size()),
            "config": node.config_file(),
        })
    };
    (0..nodes.size()).map(one).collect()
}

fn overview(nodes: &Nodes, standby: Option<&StandbySite>, arguments: &Arguments) -> String {
    let mut text = format!("Server {} with three nodes:\n", arguments.server_name);
    describe(&mut text, nodes, 0);
    if let Some(StandbySite { nodes: mirrors, .. }) = standby {
        text.push_str("Standby site (SIGUSR1 interrupts the connection to it, SIGUSR2 restores it):\n");
        describe(&mut text, mirrors, nodes.size());
    }
    if arguments.open {
        text.push_str("Registration is open, and there are no limits.\n");
    } else if let Some(binary) = nodes.node(0).binary().to_str() {
        let config = nodes.node(0).config_file();
        text.push_str(&format!("Create a user: {binary} --config {} user add NAME\n", config.display()));
    }
    text.push_str("You can kill, pause and restart any process. Ctrl-C stops everything.");
    text
}

fn describe(text: &mut String, nodes: &Nodes, after: usize) {
    for node in node_descriptions(nodes, after) {
        let (name, url, config) = (&node["name"], &node["url"], &node["config"]);
        let text_of = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        text.push_str(&format!(
            "  {}  {}  process {}, nats-server process {} at {}\n         {}\n",
            text_of(name),
            text_of(url),
            node["pid"],
            node["nats_pid"],
            text_of(&node["nats_url"]),
            text_of(config),
        ));
    }
}

/// Reports each node that has exited once. The user may restart it.
fn report_exits(nodes: &mut Nodes, reported: &mut [bool]) {
    for (index, reported) in reported.iter_mut().enumerate() {
        if !*reported && let Some(status) = nodes.node_mut(index).exit_status() {
            eprintln!("node{} exited: {status}", index + 1);
            *reported = true;
        }
    }
}
