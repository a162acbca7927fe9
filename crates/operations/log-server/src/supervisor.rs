//! Runs this machine's log server, and keeps it in step with the other machines.

use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use alphorn_cluster::{Machines, Manager, Stage};
use alphorn_config::Config;
use alphorn_host::data_dir::DataDir;
use alphorn_listener::certificates::Certificates;
use anyhow::Context as _;
use tokio::sync::watch;

use crate::client::{RequestError, post};
use crate::exchange::{HELLO, Hello, HelloResponse};
use crate::files::{FOLDER, LocalCluster};
use crate::replica;
use crate::state::{State, bearer};
use crate::token::fingerprint;
use crate::{exchange, fault, marks, nats_config, outward, process, tls_files};

/// How often the list of machines is read, and how often a stable cluster is checked.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(2);
const STABLE_CHECKS: u32 = 5;
const MARK_INTERVAL: Duration = Duration::from_secs(10);
const CERTIFICATE_INTERVAL: Duration = Duration::from_secs(60);
const PARENT_INTERVAL: Duration = Duration::from_secs(60);
const RESTART_DELAY: Duration = Duration::from_secs(1);
/// A log server that is alone cannot do anything before it reaches another one.
const CONFIRM_INTERVAL: Duration = Duration::from_secs(2);
const STEP_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs the log server until `stopping` is true.
pub(crate) async fn run(
    config: &Config,
    program: PathBuf,
    quiet: bool,
    stopping: watch::Receiver<bool>,
) -> anyhow::Result<()> {
    let data_dir = &config.data_dir;
    let state = State::new(config)?;
    // The node has another lock.
    let _lock = DataDir::open(&data_dir.join(FOLDER))?;
    tls_files::renew_if_due(data_dir, &state.cluster())?;
    let certificates = Certificates::from_files(tls_files::certificate(data_dir), tls_files::key(data_dir))?;
    let certificates = Arc::new(certificates);
    exchange::listen(&state, &certificates, stopping.clone()).await?;
    process::stop_remaining(data_dir).await;
    fault::undo(data_dir);
    tokio::select! {
        outcome = keep_running(&state, program, quiet, stopping) => outcome,
        () = Box::pin(follow(&state)) => Ok(()),
        () = follow_parent(&state) => Ok(()),
        () = Box::pin(seal_on_request(&state)) => Ok(()),
        () = renew_certificates(&state, &certificates) => Ok(()),
    }
}

/// Starts the NATS server when it is time, and again whenever it ends.
async fn keep_running(
    state: &Arc<State>,
    program: PathBuf,
    quiet: bool,
    mut stopping: watch::Receiver<bool>,
) -> anyhow::Result<()> {
    let data_dir = &state.config.data_dir;
    let mut cluster = state.cluster.subscribe();
    let waits = |cluster: &LocalCluster| cluster.own().is_some_and(|own| own.stage == Stage::Waiting);
    // After a drill, the disk is the one that this process has just used, and the other machines may be unreachable.
    let mut follows_drill = false;
    loop {
        tokio::select! {
            _ = stopping.wait_for(|stopping| *stopping) => return Ok(()),
            changed = cluster.wait_for(|cluster| !waits(cluster)) => drop(changed?),
        }
        let current = state.cluster();
        if !std::mem::take(&mut follows_drill) {
            tokio::select! {
                _ = stopping.wait_for(|stopping| *stopping) => return Ok(()),
                confirmed = confirm(&current, state) => confirmed?,
            }
        }
        nats_config::write(&state.config, &current)?;
        let mut child = process::start(&program, data_dir, quiet)?;
        let counting = tokio::spawn(count(Arc::clone(state)));
        let electing = tokio::spawn(help_to_elect(Arc::clone(state), program.clone()));
        let folder = marks::folder(data_dir, current.own().map_or("", |own| &own.log_server));
        let event = tokio::select! {
            ended = child.wait() => if fault::is_active(data_dir) {
                Event::Drill
            } else {
                tracing::error!(?ended, "the NATS server ended; it is started again");
                Event::Ended
            },
            () = replica::until_restart_helps(&folder) => Event::NotStoring,
            _ = stopping.wait_for(|stopping| *stopping) => Event::Stop,
            _ = cluster.wait_for(|cluster| cluster.own().is_none()) => Event::Removed,
        };
        counting.abort();
        electing.abort();
        match event {
            Event::Ended => tokio::time::sleep(RESTART_DELAY).await,
            Event::Drill => tokio::select! {
                _ = stopping.wait_for(|stopping| *stopping) => return Ok(()),
                () = fault::wait_for_end(data_dir) => follows_drill = true,
            },
            Event::NotStoring => {
                tracing::warn!("the NATS server stores nothing since a write failed; it is started again");
                process::stop(child).await;
            }
            Event::Removed => process::stop(child).await,
            Event::Stop => {
                process::stop(child).await;
                return Ok(());
            }
        }
    }
}

/// Runs a second NATS server until a single log server has elected itself.
async fn help_to_elect(state: Arc<State>, program: PathBuf) {
    let (data_dir, cluster) = (&state.config.data_dir, state.cluster());
    if !cluster.machines.log_servers_except(Some(cluster.node)).is_empty() {
        return;
    }
    let companion = nats_config::write_companion(data_dir, &cluster);
    match companion.and_then(|()| process::start_companion(&program, data_dir)) {
        Ok(companion) => {
            while !has_leader(&state).await {
                tokio::time::sleep(RESTART_DELAY).await;
            }
            process::stop(companion).await;
        }
        Err(error) => tracing::error!(error = format!("{error:#}"), "the log server cannot elect itself"),
    }
}

async fn has_leader(state: &State) -> bool {
    match state.manager().await {
        Ok(manager) => manager.has_leader().await,
        Err(_) => false,
    }
}

/// What ends a run of the NATS server.
enum Event {
    Ended,
    /// A self-drill has killed it.
    Drill,
    /// Its disk was full, and has space again.
    NotStoring,
    Stop,
    /// Another machine has taken the place of this one.
    Removed,
}

/// Checks with the other machines that this log server may continue with its data.
async fn confirm(cluster: &LocalCluster, state: &State) -> anyhow::Result<()> {
    const REPLACED: &str = "another machine has taken this one's place in the cluster: to use it again, delete its data \
                            directory and let it join";
    let own = cluster.own().context(REPLACED)?;
    let mark = marks::read(&marks::folder(&state.config.data_dir, &own.log_server))?;
    // Alone, a log server has no majority, so it can wait until another machine responds.
    let needs_others = cluster.machines.log_servers_except(None).len() > 1;
    loop {
        let mut responses = 0;
        for (node, response) in say_hello(cluster, mark).await {
            match response {
                Ok(response) => {
                    responses += 1;
                    anyhow::ensure!(!response.is_removed, REPLACED);
                    anyhow::ensure!(
                        response.highest_mark <= mark,
                        "the disk of this machine is older than it was: machine {node} remembers newer data of this log \
                         server. This happens when a snapshot of the machine or a copy of its disk is restored. It could lose \
                         messages, so it does not start. Run `alphorn cluster replace {}` on another machine, delete this \
                         machine's data directory, and let it join",
                        cluster.node
                    );
                }
                Err(error) => tracing::warn!(node, %error, "another machine of the cluster does not respond"),
            }
        }
        if responses > 0 || !needs_others {
            return Ok(());
        }
        tokio::time::sleep(CONFIRM_INTERVAL).await;
    }
}

/// Sends the count of this log server to all other machines.
pub(crate) async fn say_hello(
    cluster: &LocalCluster,
    mark: u64,
) -> Vec<(u32, Result<HelloResponse, RequestError>)> {
    let (nodes, addresses): (Vec<_>, Vec<_>) =
        cluster.others().map(|other| (other.node, other.address)).unzip();
    nodes.into_iter().zip(say_hello_to(cluster, &addresses, mark).await).collect()
}

/// Sends the count of this log server to these addresses, and returns the responses in their order.
async fn say_hello_to(
    cluster: &LocalCluster,
    addresses: &[IpAddr],
    mark: u64,
) -> Vec<Result<HelloResponse, RequestError>> {
    let Some(own) = cluster.own() else { return Vec::new() };
    let credentials = &cluster.credentials;
    let (Ok(bearer), Ok(authority)) = (bearer(credentials), fingerprint(&credentials.authority_pem)) else {
        return Vec::new();
    };
    let hello = Hello { node: own.node, log_server: own.log_server.clone(), mark };
    let requests = addresses.iter().map(|address| post(*address, authority, Some(&bearer), HELLO, &hello));
    futures_util::future::join_all(requests).await
}

/// Follows the machines of the site that admitted this one, so that the link survives their replacement. Never ends.
async fn follow_parent(state: &State) {
    loop {
        tokio::time::sleep(PARENT_INTERVAL).await;
        if let Err(error) = follow_parent_once(state).await {
            tracing::error!(error = format!("{error:#}"), "cannot store the machines of the other site");
        }
    }
}

async fn follow_parent_once(state: &State) -> anyhow::Result<()> {
    let cluster = state.cluster();
    let Some(mut site) = cluster.site.clone() else { return Ok(()) };
    let responses = say_hello_to(&cluster, &site.parent_addresses, 0).await;
    let of_parent =
        |response: &&HelloResponse| response.site == site.parent && !response.addresses.is_empty();
    site.parent_addresses = match responses.iter().flatten().find(of_parent) {
        Some(response) => response.addresses.clone(),
        None => {
            let asked = site.parent_addresses.iter().zip(&responses);
            let is_foreign = |response: &HelloResponse| response.site != site.parent;
            asked
                .filter(|(_, response)| !response.as_ref().is_ok_and(is_foreign))
                .map(|(at, _)| *at)
                .collect()
        }
    };
    // A running NATS server learns of new machines from the others, so only its next start needs the list.
    state.change(|cluster| cluster.site = Some(site)).map(drop)
}

/// Counts in the data folder while the log server runs, and lets the other machines remember it.
async fn count(state: Arc<State>) {
    let Some(own) = state.cluster().own().cloned() else { return };
    let folder = marks::folder(&state.config.data_dir, &own.log_server);
    loop {
        tokio::time::sleep(MARK_INTERVAL).await;
        let counted =
            marks::read(&folder).and_then(|mark| marks::write(&folder, mark + 1).map(|()| mark + 1));
        match counted {
            Ok(mark) => drop(say_hello(&state.cluster(), mark).await),
            Err(error) => {
                tracing::error!(error = format!("{error:#}"), "cannot write to the data of the log server");
            }
        }
    }
}

/// Follows changes of the machines, and makes them if this log server leads the others. Never ends.
async fn follow(state: &Arc<State>) {
    let mut checks = 0_u32;
    loop {
        match tokio::time::timeout(STEP_TIMEOUT, follow_once(state, checks.is_multiple_of(STABLE_CHECKS)))
            .await
        {
            Ok(Ok(changed)) => checks = if changed { 0 } else { checks.wrapping_add(1) },
            Ok(Err(error)) => {
                tracing::debug!(error = format!("{error:#}"), "cannot follow the cluster");
                checks = 0;
            }
            Err(_) => {
                tracing::debug!("the log servers do not respond");
                checks = 0;
            }
        }
        tokio::time::sleep(FOLLOW_INTERVAL).await;
    }
}

/// Returns true if something has changed, so that there may be more to do.
async fn follow_once(state: &State, check: bool) -> anyhow::Result<bool> {
    let manager = state.manager().await?;
    // The command that creates the cluster publishes the machines at the end.
    let Some((machines, _)) = manager.machines().await? else { return Ok(false) };
    let is_stable = is_stable(&machines);
    let mut changed = state.update(machines)?;
    follow_dialled_sites(state, &manager).await?;
    if (check || !is_stable)
        && let Some(own) = state.cluster().own()
    {
        changed |= manager.advance(&own.log_server).await?;
    }
    Ok(changed)
}

async fn follow_dialled_sites(state: &State, manager: &Manager) -> anyhow::Result<()> {
    let (dialled, _) = outward::read(&manager.cluster().shared_values()).await?;
    if state.change(|cluster| cluster.dialled = dialled)? {
        nats_config::write(&state.config, &state.cluster())?;
        process::reload(&state.config.data_dir);
    }
    Ok(())
}

/// Seals this site's log when a standby site takes over, which cannot change it over the link. Never ends.
async fn seal_on_request(state: &State) {
    let mut changes = state.cluster.subscribe();
    loop {
        if let Ok(manager) = state.manager().await {
            tokio::select! {
                () = manager.cluster().seal_on_request() => {}
                _ = changes.changed() => continue,
            }
        }
        tokio::time::sleep(RESTART_DELAY).await;
    }
}

fn is_stable(machines: &Machines) -> bool {
    machines.list.iter().all(|machine| machine.stage == Stage::Member && machine.replaces.is_none())
}

async fn renew_certificates(state: &State, certificates: &Certificates) {
    let data_dir = &state.config.data_dir;
    loop {
        tokio::time::sleep(CERTIFICATE_INTERVAL).await;
        let renewed = tls_files::renew_if_due(data_dir, &state.cluster());
        let renewed = renewed.and_then(|renewed| Ok(renewed && certificates.refresh()?));
        match renewed {
            Ok(true) => {
                process::reload(data_dir);
                tracing::info!("renewed the certificate of the log server");
            }
            Ok(false) => {}
            Err(error) => tracing::error!(error = format!("{error:#}"), "cannot renew the certificate"),
        }
    }
}
