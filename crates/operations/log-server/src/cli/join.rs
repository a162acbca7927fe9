//! `alphorn cluster join` with a token: this machine joins a site, or starts a standby site.

use std::net::{IpAddr, UdpSocket};
use std::path::PathBuf;
use std::time::Duration;

use alphorn_config::{Config, Environment};
use alphorn_host::backend::DATABASE;
use alphorn_host::cluster::{is_node, settings};
use alphorn_host::data_dir::{DataDir, make_private_folder, write_file};
use alphorn_host::output::Output;
use alphorn_host::progress::{self, Progress};
use alphorn_host::services::Services;
use alphorn_host::{identity, installed, services};
use alphorn_log::jetstream::Cluster;
use alphorn_model::{Clock as _, SystemClock};
use anyhow::Context as _;
use serde_json::json;
use tokio::time::Instant;

use crate::cli::founding::{POLL_INTERVAL, check_address, found, start_instructions, undo};
use crate::cli::status::{can_lose_one, machines_text};
use crate::client::post;
use crate::exchange::{JOIN, JoinRequest, SHARED_FILES, Welcome};
use crate::files::LocalCluster;
use crate::outward::post_when_dialled;
use crate::site::{Site, domain};
use crate::token::Token;
use crate::{SITE_PORT, marks, process, state};

/// How long `join` waits for a large log to be copied. It continues afterwards.
const COPY_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The machine that has created the token.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub(super) machine: IpAddr,
    pub(super) token: &'a Token,
    /// Whether it connects to this machine.
    pub(super) waits: bool,
}

/// `alphorn cluster join`
pub(super) async fn join(
    config: &Config,
    environment: &Environment,
    output: Output,
    entry: Entry<'_>,
    address: Option<IpAddr>,
) -> anyhow::Result<()> {
    let data_dir = &config.data_dir;
    let is_interrupted = LocalCluster::is_unfinished(data_dir);
    let is_new = (is_interrupted || !is_node(config))
        && identity::is_unnamed(data_dir)?
        && !data_dir.join(DATABASE).exists();
    anyhow::ensure!(
        is_new,
        "this machine already has a server, in {}: a machine that joins needs an empty data directory",
        data_dir.display()
    );
    let program = process::program(environment)?;
    let address = address.map_or_else(|| address_towards(entry.machine), Ok)?;
    let services = Services::find();
    if is_interrupted {
        services.disable(services::LOG_SERVER)?;
        undo(data_dir)?;
    }
    check_address(address)?;
    services.stop(services::NODE)?;
    let joined = async {
        let welcome = enter(config, entry, address).await?;
        match starts_site(&welcome.cluster) {
            Some(site) => Box::pin(start_site(config, services, program, &welcome, site)).await?,
            None => welcome.cluster.write(config)?,
        }
        store_files(config, &welcome)?;
        anyhow::Ok(welcome)
    };
    let joined = joined.await;
    installed::give_to_owner(data_dir)?;
    if joined.is_ok() {
        services.start(services::LOG_SERVER)?;
    }
    progress::follow(data_dir, output.json, || services.start(services::NODE))?;
    let Welcome { server_name, cluster, .. } = joined?;
    let state = match (starts_site(&cluster), services) {
        (Some(_), _) => STANDBY_INSTRUCTIONS.to_owned(),
        (None, Services::Systemd) => wait_for_copy(config, &cluster, output).await?,
        (None, Services::Manual) => String::new(),
    };
    let (node, site) = (cluster.node, cluster.site_name());
    output.print(
        &json!({ "server_name": server_name, "node": node, "address": address, "site": site }),
        |_| {
            let place = if site.is_empty() { String::new() } else { format!(", at the site {site}") };
            format!(
                "This is now machine {node} of {server_name}{place}.\n{}{state}",
                start_instructions(services)
            )
        },
    )
}

const STANDBY_INSTRUCTIONS: &str = "It is a standby site, which mirrors the log and the files. `alphorn cluster status` shows how \
    far it is behind, and `alphorn cluster promote` makes it the active site.\nTo add two more machines to this site, run \
    `alphorn cluster token` here for each of them.\n";

/// Returns the standby site if this machine is its only one.
fn starts_site(cluster: &LocalCluster) -> Option<&Site> {
    cluster.site.as_ref().filter(|_| cluster.others().next().is_none())
}

/// Starts the log server of a standby site, and lets it mirror the log.
async fn start_site(
    config: &Config,
    services: Services,
    program: PathBuf,
    welcome: &Welcome,
    site: &Site,
) -> anyhow::Result<()> {
    let mirror = async |node: &Config| {
        let cluster = Cluster::connect(settings(&node.cluster, &welcome.server_name)?).await?;
        cluster.create_standby(&site.parent, domain(&site.parent), 1, false).await.with_context(|| {
            let link = match site.dialled_at {
                Some(_) => format!("the other site's machines reach its port {SITE_PORT}"),
                None => format!("it reaches port {SITE_PORT} of the other site's machines"),
            };
            format!("this machine is unchanged: check that {link}, and join with a new token")
        })
    };
    found(config, services, program, &welcome.cluster, mirror).await.map(drop)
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

/// Asks a machine of the cluster for everything that this one needs.
async fn enter(config: &Config, entry: Entry<'_>, address: IpAddr) -> anyhow::Result<Welcome> {
    let Entry { machine, token, waits } = entry;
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
    let welcome = match waits {
        true => post_when_dialled((machine, token.authority), JOIN, &request).await,
        false => post(machine, token.authority, None, JOIN, &request).await.map_err(anyhow::Error::from),
    };
    if welcome.is_err() {
        marks::delete(data_dir, &request.log_server)?;
    }
    welcome
}

/// Stores the files that all machines share. No other file of this machine may be replaced.
fn store_files(config: &Config, welcome: &Welcome) -> anyhow::Result<()> {
    for (name, content) in welcome.files.iter().filter(|(name, _)| SHARED_FILES.contains(&name.as_str())) {
        let target = config.data_dir.join(name);
        target.parent().map_or(Ok(()), make_private_folder)?;
        write_file(&target, content.as_bytes(), 0o600)?;
    }
    Ok(())
}

/// Waits until the log is on all machines, if there are enough, and describes the cluster.
async fn wait_for_copy(config: &Config, cluster: &LocalCluster, output: Output) -> anyhow::Result<String> {
    let manager = state::connect(config, cluster).await?;
    let end = Instant::now() + COPY_TIMEOUT;
    let (mut progress, mut all) = (Progress::awaited("copying the log to all machines", output.json), 0);
    loop {
        let machines =
            manager.machines().await.ok().flatten().map_or_else(|| cluster.machines.clone(), |(all, _)| all);
        let log = manager.describe(&machines).await.ok().flatten().unwrap_or_default();
        let missing: u64 = log.replicas.iter().map(|replica| replica.lag).sum();
        all = all.max(missing);
        if all > 0 {
            progress.show(all - missing, all);
        }
        let is_done = (machines.list.len() < alphorn_cluster::MACHINES
            && !log.incomplete_nodes.contains(&cluster.node))
            || can_lose_one(&machines, &log);
        if is_done || Instant::now() > end {
            return Ok(machines_text(&machines, &log));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
