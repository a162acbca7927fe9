//! The commands for upgrades.

use clap::{Args, Subcommand};

/// Commands for upgrades.
#[derive(Debug, Subcommand)]
pub(crate) enum UpgradeCommand {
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
pub(crate) struct RestartOptions {
    /// Shell command that restarts the node, instead of systemctl.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) with: Option<String>,
    /// How long to wait for the turn, and then for the node, for example 90s or 2h.
    #[arg(long, value_name = "TIME", default_value = "30m", value_parser = super::duration_ms)]
    pub(crate) wait: u64,
    /// In a cluster, return at once, and let the service alphorn-upgrade wait for the turn.
    #[arg(long, conflicts_with_all = ["with", "wait", "force"])]
    pub(crate) detach: bool,
    /// Continue although disk space is short, or no backup was rehearsed within 48 hours. It still waits for the turn.
    #[arg(long)]
    pub(crate) force: bool,
}
