//! `alphorn serve`: opens the store, listens for requests, and stops in order.

use std::io::Write as _;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::sync::Arc;
use std::time::Duration;

use alphorn_client_calls::Calls;
use alphorn_cluster::{Members, repair_when_damaged, report_positions};
use alphorn_config::network::{InvalidNetwork, Network, parse_network};
use alphorn_config::{Config, Environment, Loaded};
use alphorn_engine::{Engine, report_panics};
use alphorn_federation::organisation::Organisation;
use alphorn_federation::start::Federation;
use alphorn_host::backend::{Backend, WriterHandle};
use alphorn_host::checks::Checks;
use alphorn_host::control::socket;
use alphorn_host::data_dir::DataDir;
use alphorn_host::identity::SigningKey;
use alphorn_host::metrics::Metrics;
use alphorn_host::metrics::http::with_metrics;
use alphorn_host::node::Node;
use alphorn_host::systemd::Systemd;
use alphorn_host::{backend, cluster, identity, os};
use alphorn_listener::acme::AcmeClient;
use alphorn_listener::certificates::Certificates;
use alphorn_listener::http_server::HttpServer;
use alphorn_log::jetstream::ClusterHandle;
use alphorn_log_server::node_connection::has_own_address;
use alphorn_model::{Clock, OwnedServerName, SystemClock, SystemEntropy};
use alphorn_monitoring::health;
use alphorn_monitoring::health::HealthState;
use alphorn_monitoring::health::self_check::{Condition, SelfCheck};
use alphorn_monitoring::monitor::Monitor;
use alphorn_setup::StopSignals;
use alphorn_worker::{activity, clock, supervise};
use anyhow::Context as _;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::{features::Features, listeners, optional_resources::without_not_found, router};

/// Threads for reads from the store, password hashes and files. More would only need memory, and wait for a connection
/// to the store.
const BLOCKING_THREADS: usize = 24;
/// How often certificates are checked for changes and expiry.
const CERTIFICATE_CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// How long a server that stops waits for the rounds of its workers.
const ROUNDS_STOP_PATIENCE: Duration = Duration::from_secs(1);
/// When the watchdog checks again after a failure.
const WATCHDOG_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The identity of this server, from the data directory.
struct ServerIdentity {
    folder: DataDir,
    name: OwnedServerName,
    key: SigningKey,
    certificates: Arc<Certificates>,
}

/// Runs the server until a signal stops it. `handled` are the signals of the setup, if it ran in this process.
pub(crate) fn run(
    loaded: &Loaded,
    environment: &Environment,
    handled: Option<StopSignals>,
) -> anyhow::Result<()> {
    report_panics();
    for warning in &loaded.warnings {
        tracing::warn!("{warning}");
    }
    os::raise_file_limit();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("alphorn")
        .max_blocking_threads(BLOCKING_THREADS)
        .build()?;
    let outcome = runtime.block_on(serve(loaded, environment, handled));
    // All requests have ended, so unfinished blocking work is no longer needed.
    runtime.shutdown_timeout(Duration::from_secs(1));
    let (writer, exit) = outcome?;
    writer.wait();
    match exit {
        Exit::Stop => Ok(()),
        Exit::RebuildStore => reexec(environment),
        Exit::Restart => restart(),
        // The service restarts only after a failure.
        Exit::Drill => anyhow::bail!("a drill has drained this node: systemd starts it again"),
    }
}

/// Why the server stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Exit {
    /// A signal.
    Stop,
    /// The store was quarantined and must be rebuilt.
    RebuildStore,
    /// A self-drill drains this node.
    Drill,
    /// A site has joined the organisation, or was removed.
    Restart,
}

/// Starts this program again in the same process. Another version may be installed already, and has to wait for its upgrade.
fn restart() -> anyhow::Result<()> {
    let mut arguments = std::env::args_os();
    let mut again = std::process::Command::new("/proc/self/exe");
    again.arg0(arguments.next().unwrap_or_default());
    Err(again.args(arguments).exec()).context("cannot restart the server")
}

/// Replaces the process by another instance of the program. Under a service manager, the program exits instead, and the
/// service manager starts it again.
fn reexec(environment: &Environment) -> anyhow::Result<()> {
    const WHY: &str = "the store was quarantined: the next start rebuilds it";
    anyhow::ensure!(environment.get("NOTIFY_SOCKET").is_none(), WHY);
    let mut arguments = std::env::args_os();
    let program = arguments.next().context(WHY)?;
    Err(std::process::Command::new(program).args(arguments).exec()).context(WHY)
}

async fn serve(
    loaded: &Loaded,
    environment: &Environment,
    handled: Option<StopSignals>,
) -> anyhow::Result<(WriterHandle, Exit)> {
    let config = &loaded.config;
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    let metrics = Arc::new(Metrics::new());
    let prepared = prepare(config, Arc::clone(&clock)).await?;
    let ServerIdentity { folder, name, key, .. } = &prepared;
    let mut backend = Backend::open(folder, config, name, key, clock, Arc::clone(&metrics)).await?;
    alphorn_backup::Backups::follow_mute(&backend.engine).await?;
    let organisation = backend.engine.read(Organisation::read).await?;
    let config = &organisation.configure(config);
    let federation = Arc::new(Federation::prepare(config, name, key, organisation)?);
    let ((stop, stopping), (leave, leaving)) = (watch::channel(false), watch::channel(false));
    let members = members(config, &backend, leaving.clone());
    let health = health_state(config, &prepared, &metrics, &backend, members.clone(), leaving)?;
    let monitor = Monitor::new(config, &backend.engine, &health, &prepared.certificates);
    let media = backend::open_media(
        folder,
        &config.limits,
        &backend.engine,
        backend.cluster.as_ref(),
        members.as_ref(),
    )?;
    let node = Node {
        config: config.clone(),
        engine: backend.engine.clone(),
        media,
        checks: Arc::new(Checks::new(config)),
        metrics: Arc::clone(&metrics),
        cluster: backend.cluster.clone(),
        members: members.clone(),
        trusted_authorities: alphorn_federation::config::trusted_authorities(config)?,
        tls: prepared.certificates.tls_config()?,
    };
    let features = Features::start(&node, key, federation, environment).await?;
    alphorn_monitoring::doctor::add(&node, &monitor);
    let api = router::router(&node, &features, monitor.source(), stopping.clone())?;
    let check = Arc::clone(&health.check);
    let challenges = start_acme(config, &prepared, &metrics, stopping.clone())?;
    let router = api.merge(with_metrics(challenges.merge(health::routes(health)), Arc::clone(&metrics)));
    // From here on, an unhandled signal would count as a crash, or end a server that already responds.
    let mut signals = Signals::listen(handled)?;
    let upgrades = alphorn_upgrade::start(&node, loaded, Arc::clone(&features.upgrade)).await?;
    let commands = features.control_routes(&node).merge(monitor.control_routes()).merge(upgrades);
    let commands = commands.merge(alphorn_listener::doctor::control_routes(loaded));
    // The control socket is opened first, so that a server that responds also accepts commands.
    let listener = socket::bind(folder).context("cannot open the control socket")?;
    let (server, addresses) =
        listeners::open(&node, &features, without_not_found(router), stopping.clone()).await?;
    tokio::spawn(socket::serve(listener, commands, stopping));
    announce(config, &prepared, &addresses, &backend.engine).await?;
    let systemd = Systemd::connect(environment);
    systemd.notify("READY=1");
    monitor.start();
    let exit = tokio::select! {
        () = wait_for_stop(&mut signals, &prepared) => Exit::Stop,
        () = watchdog(&systemd, &check) => Exit::Stop,
        () = store_quarantined(backend.quarantine.take()) => Exit::RebuildStore,
        () = features.drain.notified() => Exit::Drill,
        () = features.federation.restart.notified() => Exit::Restart,
    };
    systemd.notify(if exit == Exit::Restart { "RELOADING=1" } else { "STOPPING=1" });
    // A node with a quarantined store serves no clients that would have to move to another node.
    let leave = (members.is_some() && exit != Exit::RebuildStore).then_some(&leave);
    stop_serving(config, &server, features.calls.clone(), leave, &stop).await;
    tokio::join!(monitor.stop(), features.evidence.stop(), activity::stop(ROUNDS_STOP_PATIENCE));
    socket::unbind(folder);
    tracing::info!("stopped");
    Ok((backend.into_writer(), exit))
}

/// Ends calls and requests. With `leave`, it first tells the cluster.
async fn stop_serving(
    config: &Config,
    server: &HttpServer,
    calls: Option<Calls>,
    leave: Option<&watch::Sender<bool>>,
    stop: &watch::Sender<bool>,
) {
    tracing::info!("stopping");
    if let Some(leave) = leave {
        // The other nodes and load balancers direct clients elsewhere. Until then, requests are still served.
        leave.send_replace(true);
        leave_calls(calls, Duration::from_secs(config.cluster.leave_seconds)).await;
    }
    stop.send_replace(true);
    let within = Duration::from_secs(config.limits.drain_seconds);
    if !server.drain(within).await {
        tracing::warn!(?within, "some requests did not finish in time");
    }
}

/// Starts to renew the certificate with ACME, if that is enabled. Returns the route for challenges.
fn start_acme(
    config: &Config,
    identity: &ServerIdentity,
    metrics: &Arc<Metrics>,
    stopping: watch::Receiver<bool>,
) -> anyhow::Result<axum::Router> {
    if !config.tls.acme.enabled {
        return Ok(axum::Router::new());
    }
    let client = AcmeClient::new(config, &identity.key.seed, Arc::new(SystemClock))?;
    let listener = client.listener(config, Arc::clone(metrics), stopping)?;
    let routes = client.routes();
    tokio::spawn(client.renew_regularly(
        Arc::clone(&identity.certificates),
        listener,
        signal(SignalKind::hangup())?,
    ));
    Ok(routes)
}

/// Moves the participants of calls to other nodes within this time.
async fn leave_calls(calls: Option<Calls>, duration: Duration) {
    // Load balancers first have to notice that this node is leaving. Otherwise, participants would return to it.
    tokio::time::sleep(duration / 2).await;
    if let Some(calls) = calls {
        calls.drain(duration / 2).await;
    }
    tokio::time::sleep(duration / 2).await;
}

/// Starts the exchange of status with the other nodes of a cluster.
fn members(config: &Config, backend: &Backend, leaving: watch::Receiver<bool>) -> Option<Members> {
    let url = config.cluster.node_url.as_deref();
    let cluster = backend.cluster.clone()?;
    let members =
        Members::new(cluster, backend.engine.clone(), url, has_own_address(&config.data_dir), leaving);
    let (run, reporter) = (members.clone(), members.clone());
    tokio::spawn(async move { supervise("members", || run.clone().run()).await });
    tokio::spawn(async move { supervise("positions", || report_positions(reporter.clone())).await });
    let data_dir = config.data_dir.clone();
    let has_room_for = move |bytes| os::disk_space(&data_dir).is_none_or(|(free, _)| free > bytes);
    tokio::spawn(repair_when_damaged(members.clone(), backend.engine.store().clone(), has_room_for));
    Some(members)
}

fn networks(list: &[String]) -> Result<Vec<Network>, InvalidNetwork> {
    list.iter().map(|text| parse_network(text)).collect()
}

fn health_state(
    config: &Config,
    prepared: &ServerIdentity,
    metrics: &Arc<Metrics>,
    backend: &Backend,
    members: Option<Members>,
    stopping: watch::Receiver<bool>,
) -> Result<HealthState, InvalidNetwork> {
    let metrics_networks = match config.metrics.enabled {
        true => Some(networks(&config.metrics.allowed_networks)?.into()),
        false => None,
    };
    let authority_pem = prepared.certificates.authority_pem().map(Arc::from);
    Ok(HealthState {
        metrics: Arc::clone(metrics),
        metrics_networks,
        authority_pem,
        check: Arc::new(SelfCheck::new(backend.engine.clone())),
        cluster: backend.cluster.as_ref().map(ClusterHandle::state),
        members,
        stopping,
    })
}

async fn prepare(config: &Config, clock: Arc<dyn Clock>) -> anyhow::Result<ServerIdentity> {
    let folder = DataDir::open_or_create(&config.data_dir)?;
    alphorn_egress::keep_addresses_in(folder.path("hosts"));
    if cluster::is_node(config) {
        alphorn_log_server::loading::ensure_finished(&config.data_dir)?;
        cluster::join(&folder, config).await?;
    }
    let host_name = os::host_name();
    let name = identity::server_name(&folder, config.server_name.as_deref())?;
    let key = identity::signing_key(&folder, &SystemEntropy)?;
    let certificates = Certificates::prepare(config, &folder, &name, &host_name, clock)?;
    Ok(ServerIdentity { folder, name, key, certificates: Arc::new(certificates) })
}

/// Prints the addresses of the server for the person who started it.
async fn announce(
    config: &Config,
    prepared: &ServerIdentity,
    addresses: &[(SocketAddr, bool)],
    engine: &Engine,
) -> anyhow::Result<()> {
    let mut text = format!(
        "Alphorn is running for {}, with its data in {}:\n",
        prepared.name,
        prepared.folder.root().display()
    );
    for (address, encrypted) in addresses {
        let scheme = if *encrypted { "https" } else { "http" };
        text.push_str(&format!("  {scheme}://{}\n", display_address(*address)));
    }
    if let Some(url) = &config.public_base_url {
        text.push_str(&format!("  {url} (public)\n"));
    }
    let is_private = prepared.certificates.authority_pem().is_some() && !config.tls.acme.enabled;
    if is_private && addresses.iter().any(|(_, encrypted)| *encrypted) {
        let path = prepared.folder.path("tls/ca.pem");
        text.push_str(&format!(
            "Devices must trust the certificate {}, which is also at /_alphorn/v1/ca.pem.\n",
            path.display()
        ));
    }
    if !engine.read(|reader| Ok(reader.has_admin()?)).await? {
        text.push_str(&format!(
            "There is no administrator yet. Create one in another terminal:\n  alphorn user add NAME --admin --data-dir {}\n",
            shell_word(&prepared.folder.root().to_string_lossy())
        ));
    }
    text.push_str("Press Ctrl-C to stop.\n");
    let mut stdout = std::io::stdout().lock();
    stdout
        .write_all(text.as_bytes())
        .and_then(|()| stdout.flush())
        .context("cannot write to standard output")?;
    tracing::info!(server_name = %prepared.name, signing_key = %prepared.key.version, "ready");
    Ok(())
}

/// Quotes a word for a shell, if necessary.
fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-+:@%,".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', "'\\''"))
}

/// Formats an address so that it can be opened in a browser on this machine.
fn display_address(address: SocketAddr) -> String {
    if address.ip().is_unspecified() {
        return format!("localhost:{} (all addresses of this machine)", address.port());
    }
    address.to_string()
}

/// The signals that the server handles.
struct Signals {
    stop: StopSignals,
    hang_up: Signal,
}

impl Signals {
    fn listen(handled: Option<StopSignals>) -> std::io::Result<Self> {
        Ok(Self {
            stop: handled.map_or_else(StopSignals::listen, Ok)?,
            hang_up: signal(SignalKind::hangup())?,
        })
    }
}

/// Waits until the store is quarantined and the node can restart.
async fn store_quarantined(watch: Option<JoinHandle<bool>>) {
    if let Some(watch) = watch
        && watch.await.is_ok_and(|can| can)
    {
        return;
    }
    std::future::pending::<()>().await;
}

/// Waits for the signal to stop, and keeps certificates up to date.
async fn wait_for_stop(signals: &mut Signals, prepared: &ServerIdentity) {
    loop {
        refresh(&prepared.certificates);
        tokio::select! {
            () = signals.stop.received() => return,
            _ = signals.hang_up.recv() => {}
            () = clock::sleep(CERTIFICATE_CHECK_INTERVAL) => {}
        }
    }
}

/// Reports to systemd while the server works. Otherwise systemd restarts it. Never returns.
async fn watchdog(systemd: &Systemd, check: &SelfCheck) {
    let Some(interval) = systemd.watchdog_interval() else { return std::future::pending().await };
    loop {
        let stuck = check.condition().await == Condition::Stuck;
        if !stuck {
            systemd.notify("WATCHDOG=1");
        }
        // The server may recover before systemd's timeout.
        tokio::time::sleep(if stuck { WATCHDOG_RETRY_INTERVAL.min(interval) } else { interval }).await;
    }
}

fn refresh(certificates: &Certificates) {
    let refreshed = certificates.refresh();
    if let Err(error) = &refreshed {
        tracing::error!(%error, "could not renew the certificate: the previous one stays in use");
    }
    if matches!(refreshed, Ok(true)) {
        tracing::info!("certificate reloaded");
    }
}
