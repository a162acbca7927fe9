//! `alphorn cluster create|join|token|replace|log-server`: clusters whose NATS servers Alphorn manages.

use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_cluster::{Machines, Manager};
use alphorn_config::{Config, Environment};
use alphorn_host::addresses::local_addresses;
use alphorn_host::backend::DATABASE;
use alphorn_host::cluster::is_node;
use alphorn_host::control::client::connect;
use alphorn_host::data_dir::{DataDir, make_private_folder, write_file};
use alphorn_host::output::Output;
use alphorn_host::services::Services;
use alphorn_host::{identity, installed, logging, services};
use alphorn_model::{Clock as _, SystemClock};
use alphorn_store::maintenance;
use anyhow::Context as _;
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::cli::status::{can_lose_one, machines_text};
use crate::cli::{NewLog, create_log};
use crate::client::post;
use crate::exchange::{JOIN, JoinRequest, SHARED_FILES, Welcome};
use crate::files::{Credentials, LocalCluster};
use crate::token::{Token, fingerprint};
use crate::{PORTS, marks, process, state, supervisor};

const START_TIMEOUT: Duration = Duration::from_secs(60);
/// How long `join` waits for a large log to be copied. It continues afterwards.
const COPY_TIMEOUT: Duration = Duration::from_secs(10 * 60);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// `alphorn cluster log-server`
pub(super) async fn run_log_server(config: &Config, environment: &Environment) -> anyhow::Result<()> {
    logging::start(&config.log)?;
    let program = process::program(environment)?;
    let (stop, stopping) = watch::channel(false);
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    tokio::spawn(async move {
        tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {} }
        stop.send_replace(true);
    });
    supervisor::run(config, program, false, stopping).await
}

/// The log server while `alphorn cluster create` uses it.
enum LogServer {
    Service(Services),
    /// Without systemd, the command runs it itself, and nobody runs it afterwards.
    Task(watch::Sender<bool>, JoinHandle<anyhow::Result<()>>),
}

impl LogServer {
    fn start(services: Services, config: &Config, program: PathBuf) -> anyhow::Result<Self> {
        if services == Services::Systemd {
            services.start(services::LOG_SERVER)?;
            return Ok(Self::Service(services));
        }
        let (stop, stopping) = watch::channel(false);
        let config = config.clone();
        let task = tokio::spawn(async move { supervisor::run(&config, program, true, stopping).await });
        Ok(Self::Task(stop, task))
    }

    /// Returns true if it ended by itself. Then [`LogServer::stop`] returns the reason.
    fn has_ended(&self) -> bool {
        matches!(self, Self::Task(_, task) if task.is_finished())
    }

    async fn stop(self) -> anyhow::Result<()> {
        match self {
            Self::Service(services) => services.disable(services::LOG_SERVER),
            Self::Task(stop, task) => {
                stop.send_replace(true);
                task.await?
            }
        }
    }
}

/// Checks that an address belongs to this machine, and that nobody uses the ports.
fn check_address(address: IpAddr) -> anyhow::Result<()> {
    for (port, purpose) in PORTS {
        let at = SocketAddr::new(address, port);
        TcpListener::bind(at).with_context(|| {
            format!(
                "cannot listen on {at} ({purpose}): if the address is not one of this machine, use --address; if another program \
                 uses the port, stop it"
            )
        })?;
    }
    Ok(())
}

/// `alphorn cluster create`
pub(super) async fn create(
    config: &Config,
    environment: &Environment,
    output: Output,
    address: Option<IpAddr>,
) -> anyhow::Result<()> {
    let is_interrupted = LocalCluster::is_unfinished(&config.data_dir);
    anyhow::ensure!(
        is_interrupted || !is_node(config),
        "this server already belongs to a cluster: see `alphorn cluster status`"
    );
    anyhow::ensure!(
        config.server_name.is_some() || !identity::is_unnamed(&config.data_dir)?,
        "this server is not set up yet: run `alphorn setup`, and create the cluster afterwards"
    );
    let program = process::program(environment)?;
    let address = address.or_else(|| local_addresses().first().copied());
    let address = address.context("this machine has no address that others can reach: use --address")?;
    let services = Services::find();
    if is_interrupted {
        // It uses the ports.
        services.disable(services::LOG_SERVER)?;
    }
    check_address(address)?;
    services.stop(services::NODE)?;
    if is_interrupted {
        undo(&config.data_dir)?;
    }
    let created = Box::pin(create_cluster(config, output, services, program, address)).await;
    installed::give_to_owner(&config.data_dir)?;
    services.start(services::NODE)?;
    let (log, credentials) = created.context("the server is unchanged")?;
    wait_for_node(config, services).await?;
    let authority = fingerprint(&credentials.authority_pem)?;
    let tokens = [(); 2].map(|()| Token::create(&config.data_dir, authority, None));
    let [second, third] = tokens;
    let (second, third) = (second?.to_string(), third?.to_string());
    installed::give_to_owner(&config.data_dir)?;
    let result = json!({
        "server_name": log.server_name, "records": log.records, "files": log.files, "address": address,
        "tokens": [second, third],
    });
    output.print(&result, |_| {
        format!(
            "{} is now a cluster of one machine, with all its data ({} records, {} files).\n{}\n\
             Install Alphorn on two other machines. On the second one, run:\n  alphorn cluster join {address} --token {second}\n\
             On the third one, run:\n  alphorn cluster join {address} --token {third}\n\
             Each token works once, within an hour. `alphorn cluster token` creates another one.\n",
            log.server_name,
            log.records,
            log.files,
            start_instructions(services),
        )
    })
}

/// What somebody has to do who runs the services without systemd.
fn start_instructions(services: Services) -> &'static str {
    match services {
        Services::Systemd => "",
        Services::Manual => {
            "Now run two programs on this machine, permanently: `alphorn cluster log-server` and `alphorn serve`.\n"
        }
    }
}

/// Creates the log server, and copies this server's data to it. If that fails, the server stays as it was.
async fn create_cluster(
    config: &Config,
    output: Output,
    services: Services,
    program: PathBuf,
    address: IpAddr,
) -> anyhow::Result<(NewLog, Credentials)> {
    let data_dir = &config.data_dir;
    drop(DataDir::open_or_create(data_dir)?);
    let log_server = marks::create(data_dir)?;
    marks::found_group(data_dir, &log_server)?;
    let machines = Machines::first(address, log_server.clone());
    let cluster = LocalCluster { node: 1, credentials: Credentials::new()?, machines };
    LocalCluster::begin(data_dir)?;
    cluster.write(config)?;
    installed::give_to_owner(data_dir)?;
    let server = match LogServer::start(services, config, program) {
        Ok(server) => server,
        Err(error) => {
            let stopped = services.disable(services::LOG_SERVER);
            remove_log(data_dir, &log_server)?;
            return stopped.and(Err(error));
        }
    };
    let filled = async {
        let manager = wait_for_log(config, &cluster, &server).await?;
        let log = create_log(&cluster.configure(config)?, output, 1).await?;
        anyhow::ensure!(manager.replace(&cluster.machines, 0).await?, "another command creates the cluster");
        anyhow::Ok(log)
    };
    match Box::pin(filled).await {
        Ok(log) => {
            if services == Services::Manual {
                server.stop().await?;
            }
            LocalCluster::finish(data_dir)?;
            Ok((log, cluster.credentials))
        }
        Err(error) => {
            let stopped = server.stop().await;
            remove_log(data_dir, &log_server)?;
            stopped.and(Err(error))
        }
    }
}

/// Deletes the new log. Its space may be necessary for the rest.
fn remove_log(data_dir: &Path, log_server: &str) -> anyhow::Result<()> {
    marks::delete(data_dir, log_server)?;
    undo(data_dir)
}

/// Turns this server into a single one again, whose log is in its database.
fn undo(data_dir: &Path) -> anyhow::Result<()> {
    let database = data_dir.join(DATABASE);
    if database.exists() {
        maintenance::set_cluster_at(&database, None)?;
    }
    LocalCluster::forget(data_dir)?;
    LocalCluster::finish(data_dir)
}

/// Waits until the new log server accepts data.
async fn wait_for_log(
    config: &Config,
    cluster: &LocalCluster,
    server: &LogServer,
) -> anyhow::Result<Manager> {
    let end = Instant::now() + START_TIMEOUT;
    let ready = async || {
        let manager = state::connect(config, cluster).await?;
        manager.cluster().describe().await?;
        anyhow::Ok(manager)
    };
    loop {
        anyhow::ensure!(!server.has_ended(), "the log server ended");
        match ready().await {
            Err(error) if Instant::now() > end => {
                return Err(error)
                    .context("the log server does not start: see `journalctl --unit alphorn-log`");
            }
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
            ready => return ready,
        }
    }
}

/// Waits until the node that systemd has started accepts commands.
async fn wait_for_node(config: &Config, services: Services) -> anyhow::Result<()> {
    let end = Instant::now() + START_TIMEOUT;
    while services == Services::Systemd && connect(&config.data_dir).await?.is_none() {
        anyhow::ensure!(Instant::now() < end, "the server does not start: see `journalctl --unit alphorn`");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// `alphorn cluster join`
pub(super) async fn join(
    config: &Config,
    environment: &Environment,
    output: Output,
    (machine, token): (IpAddr, &Token),
    address: Option<IpAddr>,
) -> anyhow::Result<()> {
    let data_dir = &config.data_dir;
    let is_new = !is_node(config) && identity::is_unnamed(data_dir)? && !data_dir.join(DATABASE).exists();
    anyhow::ensure!(
        is_new,
        "this machine already has a server, in {}: a machine that joins needs an empty data directory",
        data_dir.display()
    );
    process::program(environment)?;
    let address = address.map_or_else(|| address_towards(machine), Ok)?;
    check_address(address)?;
    let services = Services::find();
    services.stop(services::NODE)?;
    let joined = enter(config, (machine, token), address).await;
    installed::give_to_owner(data_dir)?;
    if joined.is_ok() {
        services.start(services::LOG_SERVER)?;
    }
    services.start(services::NODE)?;
    let welcome = joined?;
    let (node, server_name) = (welcome.cluster.node, &welcome.server_name);
    let state = match services {
        Services::Systemd => wait_for_copy(config, &welcome.cluster).await?,
        Services::Manual => String::new(),
    };
    output.print(&json!({ "server_name": server_name, "node": node, "address": address }), |_| {
        let instructions = start_instructions(services);
        format!("This is now machine {node} of {server_name}.\n{instructions}{state}")
    })
}

/// The address from which this machine reaches another one. Connecting a datagram socket sends nothing.
fn address_towards(machine: IpAddr) -> anyhow::Result<IpAddr> {
    let any = if machine.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
    let socket = UdpSocket::bind(any).and_then(|socket| {
        socket.connect((machine, 9))?;
        socket.local_addr()
    });
    Ok(socket.with_context(|| format!("this machine has no route to {machine}"))?.ip())
}

/// Asks a machine of the cluster for everything that this one needs, and stores it.
async fn enter(
    config: &Config,
    (machine, token): (IpAddr, &Token),
    address: IpAddr,
) -> anyhow::Result<Welcome> {
    let data_dir = &config.data_dir;
    let _lock = DataDir::open_or_create(data_dir)?;
    let log_server = marks::create(data_dir)?;
    let request = JoinRequest {
        secret: token.secret(),
        version: alphorn_model::release::version().to_owned(),
        now_ms: SystemClock.now_ms(),
        address,
        log_server,
        server_name: config.server_name.clone(),
    };
    let welcome = post(machine, token.authority, None, JOIN, &request).await;
    if welcome.is_err() {
        marks::delete(data_dir, &request.log_server)?;
    }
    let welcome: Welcome = welcome?;
    // No other file of this machine may be replaced.
    for (name, content) in welcome.files.iter().filter(|(name, _)| SHARED_FILES.contains(&name.as_str())) {
        let target = data_dir.join(name);
        target.parent().map_or(Ok(()), make_private_folder)?;
        write_file(&target, content.as_bytes(), 0o600)?;
    }
    welcome.cluster.write(config)?;
    Ok(welcome)
}

/// Waits until the log is on all machines, if there are enough, and describes the cluster.
async fn wait_for_copy(config: &Config, cluster: &LocalCluster) -> anyhow::Result<String> {
    let manager = state::connect(config, cluster).await?;
    let end = Instant::now() + COPY_TIMEOUT;
    loop {
        let machines =
            manager.machines().await.ok().flatten().map_or_else(|| cluster.machines.clone(), |(all, _)| all);
        let log = manager.describe(&machines).await.ok().flatten().unwrap_or_default();
        let is_done = machines.list.len() < alphorn_cluster::MACHINES || can_lose_one(&machines, &log);
        if is_done || Instant::now() > end {
            return Ok(machines_text(&machines, &log));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Reads the cluster of this machine.
fn local(data_dir: &Path) -> anyhow::Result<LocalCluster> {
    LocalCluster::read(data_dir)?.context("this cluster uses NATS servers of your own: see docs/cluster.md")
}

/// `alphorn cluster token`
pub(super) fn token(config: &Config, output: Output) -> anyhow::Result<()> {
    let cluster = local(&config.data_dir)?;
    let authority = fingerprint(&cluster.credentials.authority_pem)?;
    let token = Token::create(&config.data_dir, authority, None)?.to_string();
    print_token(&cluster, output, &token, "")
}

fn print_token(cluster: &LocalCluster, output: Output, token: &str, before: &str) -> anyhow::Result<()> {
    let own = cluster.own().context("this machine does not belong to the cluster any more")?;
    output.print(&json!({ "address": own.address, "token": token }), |_| {
        format!(
            "{before}On the new machine, run this within an hour:\n  alphorn cluster join {} --token {token}\n",
            own.address
        )
    })
}

/// `alphorn cluster replace`
pub(super) async fn replace(config: &Config, output: Output, node: u32) -> anyhow::Result<()> {
    let cluster = local(&config.data_dir)?;
    let manager = state::connect(config, &cluster).await?;
    manager.wait_for_replicas(Some(node)).await;
    let (machines, _) = manager.machines().await?.context("the cluster has no log yet")?;
    anyhow::ensure!(
        machines.get(node).is_some(),
        "the cluster has no machine {node}: see `alphorn cluster status`"
    );
    anyhow::ensure!(
        node != cluster.node,
        "run this command on another machine than the one that is replaced"
    );
    let current = LocalCluster { machines, ..cluster };
    let responds = supervisor::say_hello(&current, 0)
        .await
        .iter()
        .any(|(other, response)| *other == node && response.is_ok());
    anyhow::ensure!(
        !responds,
        "machine {node} still responds: stop it first (`systemctl stop alphorn alphorn-log`), and do not start it again"
    );
    let behind = manager.servers_behind(&current.machines, Some(node)).await?;
    anyhow::ensure!(
        behind.is_empty(),
        "the log is incomplete on {}: wait until `alphorn cluster status` shows that it is up to date",
        behind.join(", ")
    );
    let authority = fingerprint(&current.credentials.authority_pem)?;
    let token = Token::create(&config.data_dir, authority, Some(node))?.to_string();
    let before = format!(
        "Machine {node} is removed when its replacement has joined. The replacement can be the same machine with an empty \
         disk.\n"
    );
    print_token(&current, output, &token, &before)
}
