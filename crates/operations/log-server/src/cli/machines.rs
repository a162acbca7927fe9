//! `alphorn cluster create|token|replace|log-server`: clusters whose NATS servers Alphorn manages.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use alphorn_cluster::Machines;
use alphorn_config::{Config, Environment};
use alphorn_host::addresses::local_addresses;
use alphorn_host::cluster::is_node;
use alphorn_host::data_dir::DataDir;
use alphorn_host::output::Output;
use alphorn_host::services::Services;
use alphorn_host::show::counted;
use alphorn_host::{identity, installed, logging, services};
use anyhow::Context as _;
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

use crate::cli::founding::{check_address, found, start_instructions, undo, wait_for_node};
use crate::cli::{History, NewLog, create_log};
use crate::doctor::address_of;
use crate::files::{Credentials, LocalCluster};
use crate::token::{Token, fingerprint};
use crate::{MACHINE_PORT, SITE_PORT, marks, process, site, space, state, supervisor};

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
    space::check_files_fit(&config.data_dir)?;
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
            "{} is now a cluster of one machine, with all its data ({} records, {}).\n{}\n\
             Install Alphorn on two other machines. On the second one, run:\n  alphorn cluster join {address} --token {second}\n\
             On the third one, run:\n  alphorn cluster join {address} --token {third}\n\
             Each token works once, within an hour. `alphorn cluster token` creates another one.\n{}",
            log.server_name,
            log.records,
            counted(log.files, "file"),
            start_instructions(services),
            public_address_warning(config.public_base_url.as_deref(), address),
        )
    })
}

fn public_address_warning(url: Option<&str>, machine: IpAddr) -> String {
    url.filter(|url| address_of(url) == Some(machine)).map_or_else(String::new, |url| {
        format!(
            "\nWarning: {url} leads only to this machine, so links and new devices will fail while it is down. Use an \
             address that leads to all machines: see docs/install/load-balancer.md.\n"
        )
    })
}

/// Creates the log server, and copies this server's data to it. If that fails, the server stays as it was.
async fn create_cluster(
    config: &Config,
    output: Output,
    services: Services,
    program: PathBuf,
    address: IpAddr,
) -> anyhow::Result<(NewLog, Credentials)> {
    drop(DataDir::open_or_create(&config.data_dir)?);
    let machines = Machines::first(address, marks::create(&config.data_dir)?);
    let cluster = LocalCluster {
        node: 1,
        credentials: Credentials::new()?,
        machines,
        site: None,
        dialled: crate::files::Dialled::new(),
    };
    let fill = async |node: &Config| create_log(node, output, 1, History::Recent).await;
    Ok((found(config, services, program, &cluster, fill).await?, cluster.credentials))
}

/// Reads the cluster of this machine.
fn local(data_dir: &Path) -> anyhow::Result<LocalCluster> {
    LocalCluster::read(data_dir)?
        .context("this cluster uses NATS servers of your own: see docs/install/own-nats.md")
}

/// `alphorn cluster token`
pub(super) async fn token(
    config: &Config,
    output: Output,
    standby: Option<&str>,
    at: Option<IpAddr>,
) -> anyhow::Result<()> {
    let cluster = local(&config.data_dir)?;
    let authority = fingerprint(&cluster.credentials.authority_pem)?;
    let Some(name) = standby else {
        return print_token(
            &cluster,
            output,
            &Token::create(&config.data_dir, authority, None)?.to_string(),
            ("", ""),
        );
    };
    site::check_new(&state::connect(config, &cluster).await?, cluster.site.as_ref(), name).await?;
    let token = Token::create_for_standby(&config.data_dir, authority, name, at)?.to_string();
    if let Some(at) = at {
        let before = format!(
            "The machine at {at} becomes the standby site {name}. This site's machines must reach its ports {SITE_PORT} and \
             {MACHINE_PORT}.\n"
        );
        return print_token(&cluster, output, &token, (&before, " --wait"));
    }
    let before = format!(
        "The new machine becomes the standby site {name}. It must reach the ports {SITE_PORT} and {MACHINE_PORT} of this \
         site's machines.\n"
    );
    print_token(&cluster, output, &token, (&before, ""))
}

fn print_token(
    cluster: &LocalCluster,
    output: Output,
    token: &str,
    (before, options): (&str, &str),
) -> anyhow::Result<()> {
    let own = cluster.own().context("this machine does not belong to the cluster any more")?;
    output.print(&json!({ "address": own.address, "token": token }), |_| {
        format!(
            "{before}On the new machine, run this within an hour:\n  alphorn cluster join {} --token {token}{options}\n",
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
    print_token(&current, output, &token, (&before, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn create_warns_of_a_public_address_of_this_machine() {
        let warning = |url| public_address_warning(url, [10, 0, 0, 1].into());
        assert!(
            warning(Some("https://10.0.0.1:8448"))
                .contains("https://10.0.0.1:8448 leads only to this machine")
        );
        for url in [None, Some("https://10.0.0.10:8448"), Some("https://chat.example.org")] {
            assert_eq!(warning(url), "");
        }
    }
}
