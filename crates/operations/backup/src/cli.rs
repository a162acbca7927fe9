//! `alphorn backup` and `alphorn restore`

pub(crate) mod continuous;
pub(crate) mod copy;
mod restore;

use std::path::PathBuf;

use alphorn_config::Config;
use alphorn_host::args::time;
use alphorn_host::output::Output;
use alphorn_model::TimestampMs;
use alphorn_privacy::cli::replay;
use clap::{Args, Subcommand, value_parser};
use continuous::restore::restore_at;

/// `alphorn backup`
#[derive(Debug, Args)]
#[command(subcommand_negates_reqs = true)]
pub struct BackupOptions {
    /// Directory for a single, unencrypted copy; must be empty or not exist.
    #[arg(required = true)]
    pub dir: Option<PathBuf>,
    /// The subcommand.
    #[command(subcommand)]
    pub command: Option<BackupCommand>,
}

impl BackupOptions {
    /// Returns true if the command uses neither a server nor its configuration.
    pub const fn needs_only_key(&self) -> bool {
        matches!(self.command, Some(BackupCommand::List(_) | BackupCommand::Rehearse { .. }))
    }
}

/// Continuous backups.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// Start continuous backups, or change their plan; without options, show it.
    ///
    /// The server must be running. In a cluster, run it on one node. A bucket needs the environment variables
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION and AWS_CA_BUNDLE.
    Plan(PlanOptions),
    /// Show how far the backup has come, and the last rehearsal; fails if there is an alarm.
    Status {
        /// Wait until the backup has everything that was written so far.
        #[arg(long)]
        wait: bool,
    },
    /// Stop continuous backups. The target keeps what it has.
    Stop,
    /// List the times that can be restored.
    List(ArchiveAccess),
    /// Restore a random second of yesterday, check it, and report to the server; for another machine.
    Rehearse {
        /// Where the backups are.
        #[command(flatten)]
        access: ArchiveAccess,
        /// Restore this time instead, for example 2027-01-14T09:30:00+01:00.
        #[arg(long, value_name = "TIME", value_parser = time)]
        at: Option<TimestampMs>,
        /// Directory with space for twice the database. The unencrypted copy is deleted afterwards.
        #[arg(long, value_name = "DIR", default_value = "/var/tmp")]
        work_dir: PathBuf,
    },
    /// Let a restored server send notifications and connect to other systems.
    Unmute,
}

/// Options of `backup plan`.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub struct PlanOptions {
    /// An existing directory, or https://HOST/BUCKET/PREFIX of an S3 server.
    #[arg(long, value_name = "TARGET")]
    pub(crate) to: Option<String>,
    /// Create new keys, and write recovery.key and rehearsal.key to this directory.
    #[arg(long, value_name = "DIR")]
    pub(crate) keys: Option<PathBuf>,
    /// Days after which backups are deleted; 35 at first.
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u16).range(3..=400))]
    pub(crate) keep_days: Option<u16>,
    /// Days between two snapshots; 7 at first.
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u16).range(1..=14))]
    pub(crate) snapshot_days: Option<u16>,
    /// Seconds between two segments; 5 at first.
    #[arg(long, value_name = "SECONDS", value_parser = value_parser!(u16).range(1..=10))]
    pub(crate) interval_seconds: Option<u16>,
    /// Start again with a snapshot, after the backup was damaged.
    #[arg(long)]
    pub(crate) new_chain: bool,
}

/// Where continuous backups are, and what opens them.
#[derive(Debug, Args)]
pub struct ArchiveAccess {
    /// The recovery key, or the key of the rehearsal machine.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    /// The directory or bucket, if it is not the one that the key file names.
    #[arg(long, value_name = "TARGET")]
    pub(crate) from: Option<String>,
}

/// Options of `restore`.
#[derive(Debug, Args)]
pub struct RestoreOptions {
    /// Directory written by `alphorn backup DIR`.
    #[arg(required_unless_present = "at", conflicts_with = "at")]
    pub(crate) dir: Option<PathBuf>,
    /// Restore continuous backups to this time, for example 2027-01-14T09:30:00+01:00, or `latest`.
    #[arg(long, value_name = "TIME", requires = "key", value_parser = restore_time)]
    pub(crate) at: Option<RestoreTime>,
    /// The recovery key.
    #[arg(long, value_name = "FILE", requires = "at")]
    pub(crate) key: Option<PathBuf>,
    /// The directory or bucket, if it is not the one that the key file names.
    #[arg(long, value_name = "TARGET", requires = "at")]
    pub(crate) from: Option<String>,
    /// Repeat these erasures, from `alphorn person erasures --json`. Continuous backups have such a list themselves.
    #[arg(long, value_name = "FILE")]
    pub(crate) erasures: Option<PathBuf>,
    /// Keep the server mute until `alphorn backup unmute`, as with --at, or if it has a plan of backups.
    #[arg(long)]
    pub(crate) mute: bool,
}

/// A time; `None` is the end of the backup.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RestoreTime(pub(crate) Option<TimestampMs>);

fn restore_time(text: &str) -> Result<RestoreTime, &'static str> {
    (text != "latest").then(|| time(text)).transpose().map(RestoreTime)
}

/// `alphorn backup`
pub fn backup(config: &Config, output: Output, options: &BackupOptions) -> anyhow::Result<()> {
    match (&options.dir, &options.command) {
        (Some(dir), None) => copy::backup(config, output, dir),
        (None, Some(command)) => continuous::continuous(config, output, command),
        _ => anyhow::bail!("expected either a directory or a command"),
    }
}

/// `alphorn restore`
pub fn restore(config: &Config, output: Output, options: &RestoreOptions) -> anyhow::Result<()> {
    let erasures = replay::read_list(options.erasures.as_deref())?;
    match (&options.dir, options.at, options.key.clone()) {
        (Some(dir), ..) => restore::restore(config, output, dir, options.mute, erasures),
        (None, Some(at), Some(key)) => {
            restore_at(config, output, &ArchiveAccess { key, from: options.from.clone() }, at.0, erasures)
        }
        _ => anyhow::bail!("expected a directory, or --at and --key"),
    }
}
