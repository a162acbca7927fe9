//! Starts the first log server of a site, for `alphorn cluster create` and for a standby site that joins.

use std::net::{IpAddr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_cluster::Manager;
use alphorn_config::Config;
use alphorn_host::backend::DATABASE;
use alphorn_host::control::client::connect;
use alphorn_host::services::Services;
use alphorn_host::{installed, services};
use alphorn_store::maintenance;
use anyhow::Context as _;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::files::LocalCluster;
use crate::{PORTS, loading, marks, state, supervisor};

const START_TIMEOUT: Duration = Duration::from_secs(60);
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The log server while the command uses it.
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
pub(super) fn check_address(address: IpAddr) -> anyhow::Result<()> {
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

/// What somebody has to do who runs the services without systemd.
pub(super) fn start_instructions(services: Services) -> &'static str {
    match services {
        Services::Systemd => "",
        Services::Manual => {
            "Now run two programs on this machine, permanently: `alphorn cluster log-server` and `alphorn serve`.\n"
        }
    }
}

/// Starts the log server of `cluster`, and lets `fill` create the log, with the configuration of the new node. If that
/// fails, this machine stays as it was.
pub(super) async fn found<T>(
    config: &Config,
    services: Services,
    program: PathBuf,
    cluster: &LocalCluster,
    fill: impl AsyncFnOnce(&Config) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let data_dir = &config.data_dir;
    let log_server = &cluster.own().context("this machine does not belong to the cluster")?.log_server;
    marks::found_group(data_dir, log_server)?;
    LocalCluster::begin(data_dir)?;
    loading::begin(data_dir)?;
    cluster.write(config)?;
    installed::give_to_owner(data_dir)?;
    let founded = async {
        let server = LogServer::start(services, config, program.clone())?;
        let filled = async {
            let manager = wait_for_log(config, cluster, &server).await?;
            let log = fill(&cluster.configure(config)?).await?;
            anyhow::ensure!(
                manager.replace(&cluster.machines, 0).await?,
                "another command creates the cluster"
            );
            anyhow::Ok(log)
        };
        let filled = Box::pin(filled).await;
        let log = server.stop().await.and(filled)?;
        loading::finish(data_dir, log_server)?;
        if services == Services::Systemd {
            wait_for_log(config, cluster, &LogServer::start(services, config, program)?).await?;
        }
        anyhow::Ok(log)
    };
    match Box::pin(founded).await {
        Ok(log) => LocalCluster::finish(data_dir).map(|()| log),
        Err(error) => {
            let stopped = services.disable(services::LOG_SERVER);
            remove_log(data_dir, log_server)?;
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
pub(super) fn undo(data_dir: &Path) -> anyhow::Result<()> {
    let database = data_dir.join(DATABASE);
    if database.exists() {
        maintenance::set_cluster_at(&database, None)?;
    }
    LocalCluster::forget(data_dir)?;
    loading::abandon(data_dir)?;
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
pub(super) async fn wait_for_node(config: &Config, services: Services) -> anyhow::Result<()> {
    let end = Instant::now() + START_TIMEOUT;
    while services == Services::Systemd && connect(&config.data_dir).await?.is_none() {
        anyhow::ensure!(Instant::now() < end, "the server does not start: see `journalctl --unit alphorn`");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
