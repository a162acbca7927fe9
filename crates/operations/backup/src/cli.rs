//! `alphorn backup` and `alphorn restore`

pub(crate) mod continuous;
pub(crate) mod copy;
mod holds;
mod repair;
mod restore;
mod skipped_erasures;
mod source;
mod words;

use std::path::PathBuf;

use alphorn_config::Config;
use alphorn_host::args::time;
use alphorn_host::output::Output;
use alphorn_model::TimestampMs;
use alphorn_privacy::cli::replay;
use clap::{Args, Subcommand, value_parser};
use continuous::restore::restore_at;
pub use repair::repair;
use source::Source;

/// `alphorn backup`
#[derive(Debug, Args)]
#[command(subcommand_negates_reqs = true)]
pub struct BackupOptions {
    /// Short for `alphorn backup copy DIR`.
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

/// Commands of backups.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// Start continuous, encrypted backups, which the server rehearses itself every day.
    ///
    /// Writes the recovery sheet alphorn-recovery.txt to the current directory. The server must be running.
    Start {
        /// An empty directory, best on another machine. Default: /mnt/alphorn-backup, or else next to the data directory.
        /// Under systemd, other directories must be added to the service's `ReadWritePaths=`.
        dir: Option<PathBuf>,
    },
    /// Change the plan, or start backups that the server cannot open; without options, show the plan.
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
    /// Verify all uploaded files, and fetch the missing and damaged ones from the backup; the server must be running.
    ///
    /// The server keeps the key until it is done, and continues if this command is interrupted.
    Fetch {
        /// The recovery sheet or key. A server that rehearses restores itself has a key of its own.
        #[arg(long, value_name = "FILE")]
        key: Option<PathBuf>,
        /// The directory or bucket of the backups, if they have moved.
        #[arg(long, value_name = "TARGET")]
        from: Option<String>,
    },
    /// After a restore: unmute the server, and continue the backups with the same target and keys.
    Resume,
    /// Let a restored server send notifications and connect to other systems.
    Unmute,
    /// Copy the data directory once, without encryption.
    Copy {
        /// Must be empty or not exist.
        dir: PathBuf,
    },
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
    /// Start again with a snapshot, after objects on the target were damaged.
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
    /// The recovery sheet or key, the target of continuous backups, or a directory from `alphorn backup copy`.
    #[arg(value_name = "BACKUP", required_unless_present = "key")]
    pub(crate) dir: Option<PathBuf>,
    /// Restore continuous backups to this time, for example 2027-01-14T09:30:00+01:00. Default: `latest`.
    #[arg(long, value_name = "TIME", value_parser = restore_time)]
    pub(crate) at: Option<RestoreTime>,
    /// The recovery sheet or key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// The directory or bucket, if it is not the one that the key file names.
    #[arg(long, value_name = "TARGET")]
    pub(crate) from: Option<String>,
    /// Repeat these erasures, from `alphorn person erasures --json`. Continuous backups have such a list themselves.
    #[arg(long, value_name = "FILE")]
    pub(crate) erasures: Option<PathBuf>,
    /// Do not repeat the erasure of this person, because it was a mistake or an attack; can be repeated. The audit log records it.
    #[arg(long, value_name = "USER")]
    pub(crate) skip_erasure: Vec<String>,
    /// Restore all uploaded files now. Otherwise the server fetches them after its start, and keeps the key until then.
    #[arg(long)]
    pub(crate) with_files: bool,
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
        (Some(dir), None) => {
            words::refuse_command(dir)?;
            copy::backup(config, output, dir)
        }
        (None, Some(command)) => continuous::continuous(config, output, command),
        _ => anyhow::bail!("expected either a directory or a command"),
    }
}

/// `alphorn restore`
pub fn restore(config: &Config, output: Output, options: &RestoreOptions) -> anyhow::Result<()> {
    let erasures = replay::read_list(options.erasures.as_deref())?;
    match Source::recognise(options)? {
        Source::Copy(_) if !options.skip_erasure.is_empty() => {
            anyhow::bail!(
                "a single copy repeats only the erasures of --erasures: remove the person from that file"
            )
        }
        Source::Copy(dir) => restore::restore(config, output, dir, options.mute, erasures),
        Source::Continuous(access) => restore_at(config, output, &access, options, erasures),
    }
}
