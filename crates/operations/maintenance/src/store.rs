//! `alphorn store`: rebuilds the derived tables, and verifies the store.

use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_host::backend::DATABASE;
use alphorn_host::cluster;
use alphorn_host::data_dir::{DataDir, DataDirError};
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_host::show::counted;
use alphorn_store::maintenance;
use alphorn_store::maintenance::CheckReport;
use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use crate::{epoch, files, media};

/// How long records stay whole, for clients that repeat a request and for followers that are late.
pub(crate) const AGE_HOURS: u32 = 24;

/// `alphorn store`
#[derive(Debug, Subcommand)]
pub enum StoreCommand {
    /// Rebuild all derived tables from the log; the server must be stopped.
    ///
    /// It writes a new database, and replaces the old one only when that is complete.
    Rebuild,
    /// Repair a damaged database, with the help of the continuous backup; the server must be stopped.
    ///
    /// Everything that is newer than the backup is kept, and what cannot be recovered is listed. If only tables are damaged,
    /// no backup is needed. The repair needs free space for two more databases.
    Repair(RepairOptions),
    /// Verify the log and the derived tables.
    Check,
    /// Remove what is superseded from the log, and return unused space to the disk; the server must be stopped.
    ///
    /// A running server compacts its log by itself, and uses the space again. This command needs free space for a copy of the
    /// compacted database.
    Compact {
        /// Leave the records of this many recent hours whole. With 0, a key that a client is just sending can arrive twice.
        #[arg(long, value_name = "HOURS", default_value_t = AGE_HOURS)]
        keep_hours: u32,
    },
    /// Prepare clients for missing records after restoring a snapshot; the server must be stopped.
    ///
    /// Run it after the data directory was restored by other means than `alphorn restore`, for example from a snapshot
    /// of the machine. Clients then receive everything that is written from now on.
    NewEpoch,
}

/// Options of `store repair`.
#[derive(Debug, Args)]
pub struct RepairOptions {
    /// The recovery sheet or key. A server that rehearses restores itself has a key of its own.
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    /// The directory or bucket of the backups, if they have moved.
    #[arg(long, value_name = "TARGET")]
    pub from: Option<String>,
    /// Use only what is left of the database, and give up its damaged records.
    #[arg(long, conflicts_with_all = ["key", "from"])]
    pub without_backup: bool,
}

/// Returns what an administrator does about a damaged database.
#[must_use]
pub const fn remedy(is_node: bool) -> &'static str {
    if is_node {
        "check the disk; a running node replaces its database by itself, as soon as another node works"
    } else {
        "check the disk, stop the server, and run `alphorn store repair`"
    }
}

/// `alphorn store rebuild`
pub fn rebuild(config: &Config, output: Output) -> anyhow::Result<()> {
    let folder = DataDir::open(&config.data_dir)?;
    let path = database(folder.root())?;
    let mut progress = Progress::of("rebuilding records", output.json);
    let mut records = 0;
    maintenance::rebuild_at(&path, |done, all| {
        records = done;
        progress.show(done, all);
    })
    .map_err(|error| match error.is_damage() {
        true => anyhow::anyhow!(
            "the log is damaged, and nothing was changed: {error}\n{}",
            remedy(cluster::is_node(config))
        ),
        false => anyhow::Error::new(error)
            .context(format!("cannot rebuild {}, which is unchanged", path.display())),
    })?;
    drop(progress);
    output.print(&json!({ "records": records }), |_| format!("Rebuilt all tables from {records} records.\n"))
}

/// `alphorn store new-epoch`
pub fn new_epoch(config: &Config, output: Output) -> anyhow::Result<()> {
    let folder = DataDir::open(&config.data_dir)?;
    let path = database(folder.root())?;
    let of = maintenance::cluster_at(&path).context("cannot read the database")?;
    anyhow::ensure!(
        of.is_none() && !cluster::is_node(config),
        "this is a node of a cluster, whose log has all records: start the node instead"
    );
    let epoch = epoch::start(&path, cluster::number(config))?;
    output.print(&json!({ "epoch": epoch }), |_| format!("Started epoch {epoch} of the log.\n"))
}

/// `alphorn store check`
pub fn check(config: &Config, output: Output) -> anyhow::Result<()> {
    let scratch = TemporaryFiles::in_folder(&config.data_dir);
    // A running server continues to write, so a snapshot is checked.
    let (path, _locked) = match DataDir::open(&config.data_dir) {
        Ok(folder) => (database(folder.root())?, Some(folder)),
        Err(DataDirError::Busy(root)) => {
            let snapshot = scratch.file("snapshot");
            maintenance::backup(&database(&root)?, &snapshot).context("cannot copy the database")?;
            (snapshot, None)
        }
        Err(error) => return Err(error.into()),
    };
    let report = report(&path, &scratch.file("derived"), output)?;
    let mut problems = report.problems;
    // A damaged database has no reliable list of files.
    let remedy = if problems.is_empty() {
        problems = media::check(&path, &config.data_dir, cluster::is_node(config), output)?;
        files::LOST_FILES_REMEDY
    } else if cluster::is_node(config) {
        "check the disk, stop this node, and run `alphorn store repair`"
    } else {
        remedy(false)
    };
    let result = json!({ "records": report.records, "problems": problems });
    output.print(&result, |result| report_text(result, report.records))?;
    anyhow::ensure!(problems.is_empty(), "the store has {}: {remedy}", counted(problems.len(), "problem"));
    Ok(())
}

/// Checks one database.
pub fn report(path: &Path, scratch: &Path, output: Output) -> anyhow::Result<CheckReport> {
    // The tables of an older version must be rebuilt first. That happens in place, which a damaged database may not survive.
    if maintenance::find_damage(path).is_ok_and(|damage| damage.is_none())
        && let Err(error) = maintenance::upgrade_at(path)
    {
        tracing::debug!(%error, "could not upgrade the tables before the check");
    }
    let mut progress = Progress::of("checking records", output.json);
    maintenance::check_at(path, scratch, |done, all| progress.show(done, all))
        .with_context(|| format!("cannot check {}", path.display()))
}

fn report_text(result: &Value, records: u64) -> String {
    let problems = result.get("problems").and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
    if problems.is_empty() {
        return format!("The store is valid: {records} records and all derived tables.\n");
    }
    problems.iter().filter_map(Value::as_str).map(|problem| format!("{problem}\n")).collect()
}

/// Returns the path of the database if it exists.
pub fn database(root: &Path) -> anyhow::Result<PathBuf> {
    let path = root.join(DATABASE);
    anyhow::ensure!(
        path.exists(),
        "there is no database in {}: start the server once, or check `data_dir`",
        root.display()
    );
    Ok(path)
}

/// Temporary files, which are removed when this is dropped.
struct TemporaryFiles {
    stem: PathBuf,
}

impl TemporaryFiles {
    fn in_folder(root: &Path) -> Self {
        Self { stem: root.join(format!("check-{}", std::process::id())) }
    }

    fn file(&self, name: &str) -> PathBuf {
        let mut path = self.stem.as_os_str().to_owned();
        path.push(format!("-{name}.db"));
        PathBuf::from(path)
    }
}

impl Drop for TemporaryFiles {
    fn drop(&mut self) {
        for name in ["snapshot", "derived"] {
            for suffix in ["", "-wal", "-shm", "-journal"] {
                let mut path = self.file(name).into_os_string();
                path.push(suffix);
                // Most of them do not exist.
                let _ = std::fs::remove_file(path);
            }
        }
    }
}
