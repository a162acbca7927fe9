//! `alphorn upgrade`: the state of an upgrade, restarts in turns, and the finalisation.

mod restart;

use std::io::{BufRead as _, IsTerminal as _, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use alphorn_admin::{UpgradeNode, UpgradeStage, UpgradeStatus};
use alphorn_config::Loaded;
use alphorn_host::args::duration_ms;
use alphorn_host::backend::DATABASE;
use alphorn_host::control::ControlError;
use alphorn_host::doctor;
use alphorn_host::output::Output;
use alphorn_host::progress;
use alphorn_model::release;
use alphorn_store::maintenance;
use alphorn_store::progress::TaskProgress;
use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde_json::json;

use crate::request::{Progress, Request};
use crate::status::obstacles_to_finalising;

const NOT_RUNNING: &str = "the server is not running";
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long the finalisation waits for a turn.
const FINALISE_TIMEOUT: Duration = Duration::from_secs(20);
const HOUR_MS: u64 = 60 * 60 * 1000;

/// Commands for upgrades.
#[derive(Debug, Subcommand)]
pub enum UpgradeCommand {
    /// Show the versions of all nodes, and whether the way back is open.
    Status,
    /// Check whether this machine can change its version now.
    ///
    /// Run the new program before it is installed, to check the settings against it.
    Check,
    /// Restart this node and its log server with the installed version, when the cluster can spare them.
    Restart(RestartOptions),
    /// Enable the new features. Afterwards, only a restore goes back to the previous version.
    Finalise {
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
        /// Continue although no backup was rehearsed within 48 hours.
        #[arg(long)]
        force: bool,
    },
    /// Stop waiting for a node that was removed permanently.
    Forget {
        /// Number of the node.
        node: u32,
    },
}

/// Options of `upgrade restart`.
#[derive(Debug, Args)]
pub struct RestartOptions {
    /// Shell command that restarts the node, instead of systemctl.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) with: Option<String>,
    /// How long to wait for the turn, and then for the node, for example 90s or 2h.
    #[arg(long, value_name = "TIME", default_value = "30m", value_parser = duration_ms)]
    pub(crate) wait: u64,
    /// In a cluster, return at once, and let the service alphorn-upgrade wait for the turn.
    #[arg(long, conflicts_with_all = ["with", "wait", "force"])]
    pub(crate) detach: bool,
    /// Continue although disk space is short, or no backup was rehearsed within 48 hours. It still waits for the turn.
    #[arg(long)]
    pub(crate) force: bool,
}

/// `alphorn upgrade`
pub fn upgrade(loaded: &Loaded, output: Output, command: &UpgradeCommand) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let data_dir = &loaded.config.data_dir;
    match command {
        UpgradeCommand::Status => runtime.block_on(status(data_dir, output)),
        UpgradeCommand::Check => doctor::report(&runtime.block_on(crate::doctor::check(loaded))?, output),
        UpgradeCommand::Restart(options) => progress::follow(data_dir, output.json, || {
            runtime.block_on(restart::run(&loaded.config, output, options))
        }),
        UpgradeCommand::Finalise { yes, force } => runtime.block_on(finalise(data_dir, output, *yes, *force)),
        UpgradeCommand::Forget { node } => {
            runtime
                .block_on(Request::Forget { node: *node }.send::<Progress>(data_dir))?
                .context(NOT_RUNNING)?;
            output.print(&json!({ "node": node }), |_| format!("Upgrades no longer wait for node {node}.\n"))
        }
    }
}

/// Repeats a request until it is done, and reports each new reason to wait. After `timeout`, it returns the last one.
async fn repeat(
    request: &Request,
    data_dir: &Path,
    timeout: Duration,
    output: Output,
) -> anyhow::Result<Result<Progress, String>> {
    let (start, mut reported) = (Instant::now(), String::new());
    loop {
        let reason = match request.send::<Progress>(data_dir).await {
            Ok(Some(Progress { waits_for: Some(reason), .. })) => reason,
            Ok(Some(progress)) => return Ok(Ok(progress)),
            Ok(None) => NOT_RUNNING.to_owned(),
            Err(refusal) if refusal.is::<ControlError>() => return Err(refusal),
            // A server that stops closes the connection.
            Err(error) => format!("{error:#}"),
        };
        if start.elapsed() >= timeout {
            return Ok(Err(reason));
        }
        if reason != reported {
            report(output, &format!("Waiting: {reason}."));
            reported = reason;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Tells a person what happens.
fn report(output: Output, text: &str) {
    if !output.json {
        // If standard error is closed, nobody reads it.
        drop(writeln!(std::io::stderr(), "{text}"));
    }
}

async fn status(data_dir: &Path, output: Output) -> anyhow::Result<()> {
    let installed = json!({ "version": release::version(), "highest_level": release::highest_level() });
    let Some(status) = Request::Status.send::<UpgradeStatus>(data_dir).await? else {
        let level = maintenance::feature_level_at(&data_dir.join(DATABASE));
        let level = level.with_context(|| format!("cannot read the database in {}", data_dir.display()))?;
        let progress = TaskProgress::read(data_dir);
        let result =
            json!({ "running": false, "feature_level": level, "installed": installed, "progress": progress });
        return output.print(&result, |_| {
if let Some(progress) = progress {
return format!("The server is starting, and {progress}.\n");
}
            let highest = release::highest_level();
            format!("The server is not running. Its feature level is {level}; this program supports up to {highest}.\n")
        });
    };
    let mut result = serde_json::to_value(&status)?;
    if let Some(fields) = result.as_object_mut() {
        fields.extend([("running".to_owned(), true.into()), ("installed".to_owned(), installed)]);
    }
    output.print(&result, |_| status_text(&status))
}

fn status_text(status: &UpgradeStatus) -> String {
    let mut text = format!("Feature level: {}\n", status.feature_level);
    for node in &status.nodes {
        text.push_str(&node_text(node, status.turn));
    }
    text.push_str(match status.stage {
        UpgradeStage::Settled => "No upgrade is in progress.\n",
        UpgradeStage::Rolling => "The nodes are being upgraded or restarted, one after the other.\n",
        UpgradeStage::Overdue => {
            "A node was not restarted. Remove the cause, and run `alphorn upgrade restart` there.\n"
        }
        UpgradeStage::Reversible => {
            "The way back is open: the previous version can be installed again without a loss.\n\
             New features wait for `alphorn upgrade finalise`.\n"
        }
    });
    if let Some(ms) = status.finalises_in_ms {
        let hours = ms.div_ceil(HOUR_MS);
        let time = if hours > 48 {
            format!("{} more days", hours.div_ceil(24))
        } else {
            format!("{hours} more hours")
        };
        text.push_str(&format!("It is finalised automatically after {time} without a crash.\n"));
    }
    if status.feature_level < status.highest_level && !status.obstacles.is_empty() {
        text.push_str(&format!("It cannot be finalised now: {}.\n", status.obstacles.join("; ")));
    }
    text
}

fn node_text(node: &UpgradeNode, turn: Option<u32>) -> String {
    let mut text = match node.version.as_str() {
        "" => format!("  Node {}: unknown version", node.node),
        version => format!("  Node {}: version {version}, levels up to {}", node.node, node.highest_level),
    };
    for (applies, remark) in [(!node.is_current, "not ready"), (turn == Some(node.node), "has the turn")] {
        if applies {
            text.push_str(&format!("; {remark}"));
        }
    }
    if let Some(restart) = &node.restart {
        let version = if restart.version.is_empty() { "another version" } else { &restart.version };
        text.push_str(&format!("; {version} is installed, but does not run yet ({})", restart.reason));
    }
    text + "\n"
}

async fn finalise(data_dir: &Path, output: Output, yes: bool, force: bool) -> anyhow::Result<()> {
    let status: UpgradeStatus = Request::Status.send(data_dir).await?.context(NOT_RUNNING)?;
    let (level, version) = (status.highest_level, &status.version);
    let newest = status.nodes.iter().map(|node| node.highest_level).fold(release::highest_level(), u32::max);
    anyhow::ensure!(
        newest == level,
        "this node still runs the older version {version}: run `alphorn upgrade restart`"
    );
    if status.feature_level >= level {
        let result = json!({ "feature_level": level, "changed": false });
        return output
            .print(&result, |_| format!("There is nothing to finalise: the feature level is {level}.\n"));
    }
    let obstacles = obstacles_to_finalising(&status, force);
    anyhow::ensure!(obstacles.is_empty(), "the upgrade cannot be finalised: {}", obstacles.join("; "));
    let warning = format!(
        "This raises the feature level from {} to {level}, and enables the new features of version {version}.\n\
         Afterwards, only a restore goes back to the previous version, and loses everything that is written from now on.",
        status.feature_level
    );
    if yes {
        report(output, &warning);
    } else {
        confirm(&warning)?;
    }
    let done = repeat(&Request::Finalise { force }, data_dir, FINALISE_TIMEOUT, output).await?;
    done.map_err(|reason| anyhow::anyhow!("the upgrade cannot be finalised: {reason}"))?;
    let result = json!({ "feature_level": level, "changed": true });
    output.print(&result, |_| format!("The upgrade is finalised: the feature level is {level}.\n"))
}

fn confirm(warning: &str) -> anyhow::Result<()> {
    anyhow::ensure!(std::io::stdin().is_terminal(), "{warning}\nNothing was changed. To confirm, add --yes.");
    write!(std::io::stderr(), "{warning}\nType yes to continue: ")?;
    let mut answer = String::new();
    std::io::stdin().lock().read_line(&mut answer)?;
    anyhow::ensure!(answer.trim() == "yes", "nothing was changed");
    Ok(())
}
