//! `alphorn upgrade restart`: waits for the turn, restarts this machine's node and log server, and ends the turn when
//! they are up to date. It runs as root, and so changes no file in the data directory.

use std::process::{Command, Stdio};
use std::time::Duration;

use alphorn_admin::UpgradeStatus;
use alphorn_config::Config;
use alphorn_host::cluster;
use alphorn_host::cluster::SETTLING_TIME;
use alphorn_host::output::Output;
use alphorn_host::services::{LOG_SERVER, NODE, Services};
use alphorn_log_server::files::LocalCluster;
use alphorn_model::{SystemEntropy, release, secret};
use anyhow::Context as _;
use serde_json::json;

use crate::cli::{NOT_RUNNING, POLL_INTERVAL, RestartOptions, repeat, report};
use crate::doctor::obstacle_to_restart;
use crate::request::{Progress, Request};

/// The service that runs this command in the background.
const SERVICE: &str = "alphorn-upgrade";
const NO_TURNS: &str =
    "the running node gives no turn; restart it yourself while all other machines are ready";

pub(super) async fn run(config: &Config, output: Output, options: &RestartOptions) -> anyhow::Result<()> {
    anyhow::ensure!(
        options.with.is_some() || Services::find() == Services::Systemd,
        "only root can restart the services of the Debian package: elsewhere, name a command with --with"
    );
    let (data_dir, version) = (&config.data_dir, release::version());
    let has_log_server = LocalCluster::read(data_dir)?.is_some();
    let with = options.with.clone();
    let restart = move || restart_services(with.as_deref(), has_log_server);
    let status = match running_server(config, options, has_log_server).await {
        // A single server needs no turn, so it is also restarted if it does not respond.
        Err(_) if !cluster::is_node(config) && options.with.is_none() => {
            restart()?;
            return print_result(output, true);
        }
        status => status?,
    };
    if let Some(reason) = obstacle_to_restart(config, &status, options.force) {
        return give_up(config, reason).await;
    }
    if options.detach && status.is_cluster {
        Services::Systemd.run(&["restart", SERVICE])?;
        return print_result(output, false);
    }
    let (holder, timeout) = (secret::alphanumeric(&SystemEntropy, 16), Duration::from_millis(options.wait));
    let highest_level = release::highest_level();
    let begin = Request::BeginTurn { holder: holder.clone(), version: version.to_owned(), highest_level };
    let run = match repeat(&begin, data_dir, timeout, output).await {
        Ok(Ok(progress)) => progress.run,
        Ok(Err(reason)) => return give_up(config, format!("there was no turn in time: {reason}")).await,
        Err(refusal) => return give_up(config, refusal.to_string()).await,
    };
    report(output, "Restarting.");
    let restarting = tokio::task::spawn_blocking(restart);
    while !restarting.is_finished() {
        // This fails while the node is down, and then nothing can end the turn.
        drop(Request::KeepTurn.send::<Progress>(data_dir).await);
        tokio::time::sleep(POLL_INTERVAL / 4).await;
    }
    if let Err(error) = restarting.await? {
        if let Ok(Some(progress)) = Request::KeepTurn.send::<Progress>(data_dir).await
            && progress.run == run
        {
            return give_up(config, format!("{error:#}")).await;
        }
        return Err(
            error.context("the node did not start; no other node gets a turn until it is ready again")
        );
    }
    if status.is_cluster {
        tokio::time::sleep(SETTLING_TIME).await;
    }
    let ended = repeat(&Request::EndTurn { holder, run }, data_dir, timeout, output).await?;
    ended.map_err(|reason| anyhow::anyhow!("the restart is not complete: {reason}"))?;
    print_result(output, true)
}

/// Returns the state of the server, which is started if necessary: starting needs no turn.
async fn running_server(
    config: &Config,
    options: &RestartOptions,
    has_log_server: bool,
) -> anyhow::Result<UpgradeStatus> {
    if let Some(status) = Request::Status.send(&config.data_dir).await.context(NO_TURNS)? {
        return Ok(status);
    }
    anyhow::ensure!(options.with.is_none(), "{NOT_RUNNING}: start it, which needs no turn");
    if has_log_server {
        Services::Systemd.run(&["start", LOG_SERVER])?;
    }
    Services::Systemd.run(&["start", NODE])?;
    Request::Status.send(&config.data_dir).await?.context(NOT_RUNNING)
}

fn restart_services(with: Option<&str>, has_log_server: bool) -> anyhow::Result<()> {
    if let Some(command) = with {
        let mut shell = Command::new("sh");
        // Standard output is for the result of this program.
        let status = shell.args(["-c", command]).stdin(Stdio::null()).stdout(std::io::stderr()).status();
        let status = status.context("cannot run the shell")?;
        anyhow::ensure!(status.success(), "the command failed ({status})");
        return Ok(());
    }
    if !has_log_server {
        return Services::Systemd.run(&["restart", NODE]);
    }
    // The node hands its clients over while it can still write.
    let restarted =
        Services::Systemd.stop(NODE).and_then(|()| Services::Systemd.run(&["restart", LOG_SERVER]));
    Services::Systemd.run(&["start", NODE]).and(restarted)
}

/// Lets the running version say that it was not replaced, and fails.
async fn give_up(config: &Config, reason: String) -> anyhow::Result<()> {
    let request = Request::GiveUp { version: release::version().to_owned(), reason: reason.clone() };
    // A server that cannot be told notices by itself that its program was replaced.
    drop(request.send::<Progress>(&config.data_dir).await);
    anyhow::bail!("the node was not restarted, and continues with the version that it runs: {reason}")
}

fn print_result(output: Output, restarted: bool) -> anyhow::Result<()> {
    output.print(&json!({ "restarted": restarted }), |_| match restarted {
        true => "Alphorn was restarted, and is ready.\n".to_owned(),
        false => "Alphorn restarts when it is this machine's turn. See: alphorn upgrade status\n".to_owned(),
    })
}
