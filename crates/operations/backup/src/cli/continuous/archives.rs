//! Opens continuous backups with a key, and the commands `alphorn backup list|rehearse`.

use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::backend;
use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::data_dir::{DataDir, make_private_folder, write_file};
use alphorn_host::identity;
use alphorn_host::output::Output;
use alphorn_host::show::counted;
use alphorn_maintenance::archive;
use alphorn_model::{Clock as _, SystemClock, SystemEntropy, TimestampMs, secret};
use alphorn_object_storage::arguments::{absolute, s3_access};
use alphorn_store::maintenance;
use anyhow::Context as _;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use zeroize::Zeroizing;

use crate::cli::{ArchiveAccess, restore};
use crate::file_order::FileOrder;
use crate::plan::Plan;
use crate::{Archive, KeyFile, Rehearsal, RestoredLog, Target, check_canary, own_rehearsal, report_lost_key};

/// Returns what opens the backups of the server in the data directory: the options, or else its own key and its plan.
pub(crate) fn own_access(config: &Config, key: Option<&Path>, from: Option<&str>) -> Option<ArchiveAccess> {
    let own_key = Some(config.data_dir.join(own_rehearsal::KEY_FILE)).filter(|path| path.exists());
    let plan = maintenance::read_at(&config.data_dir.join(DATABASE), Plan::read).ok().flatten();

    let from = from.map(str::to_owned).or_else(|| plan.map(|plan| plan.target));
    Some(ArchiveAccess { key: key.map(Path::to_owned).or(own_key)?, from })
}

/// Returns what a server needs to fetch files from the backups itself.
pub(crate) fn file_order(access: &ArchiveAccess, verifies: bool) -> anyhow::Result<FileOrder> {
    let key = read_key(access)?;
    let target = absolute(access.from.as_deref().unwrap_or(&key.target))?;

    let text = key.text("With this key, the server fetches uploaded files").to_string();
    Ok(FileOrder { key: text, access: s3_access(&target)?, target, verifies, after: String::new(), done: 0 })
}

pub(crate) fn read_key(access: &ArchiveAccess) -> anyhow::Result<KeyFile> {
    let text = std::fs::read_to_string(&access.key).map(Zeroizing::new);
    Ok(KeyFile::parse(&text.with_context(|| format!("cannot read the key {}", access.key.display()))?)?)
}

/// Opens the target of the option `--from`, or else the one that the key file names.
fn open_target(access: &ArchiveAccess, named: &str) -> anyhow::Result<(Runtime, Target)> {
    let location = access.from.as_deref().unwrap_or(named);
    anyhow::ensure!(!location.is_empty(), "the key file names no target: use --from");
    let target = Target::new(&absolute(location)?, s3_access(location)?.as_ref())?;
    Ok((tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?, target))
}

pub(crate) fn open(access: &ArchiveAccess, key: KeyFile) -> anyhow::Result<(Runtime, Archive)> {
    let (runtime, target) = open_target(access, &key.target)?;
    Ok((runtime, Archive::new(target, key, SystemClock.now_ms())))
}

/// Reports to the server that the key is unusable, and returns the error for the operator.
fn fail_without_key(access: &ArchiveAccess, error: &anyhow::Error) -> anyhow::Error {
    let bytes = Zeroizing::new(std::fs::read(&access.key).unwrap_or_default());
    let text = Zeroizing::new(String::from_utf8_lossy(&bytes).into_owned());
    let sent = open_target(access, KeyFile::target_in(&text))
        .and_then(|(runtime, target)| Ok(runtime.block_on(report_lost_key(&target, &SystemClock))?));
    match sent {
        Ok(()) => anyhow::anyhow!("the rehearsal failed, and the server will raise an alarm: {error:#}"),
        Err(cause) => {
            anyhow::anyhow!("the rehearsal failed: {error:#}\ncannot report this to the server: {cause:#}")
        }
    }
}

/// `alphorn backup list`
pub(super) fn list(output: Output, access: &ArchiveAccess) -> anyhow::Result<()> {
    let (runtime, archive) = open(access, read_key(access)?)?;
    let periods = runtime.block_on(archive.periods())?;
    output.print(&json!({ "periods": periods }), |_| {
        let line = |period: &crate::Period| {
            let (from, until) =
                (format_time(period.from_ms + 999), format_time(period.until_ms.max(period.from_ms + 999)));
            format!("from {from} until {until} (snapshots: {})\n", period.snapshots)
        };
        periods.iter().map(line).collect()
    })
}

/// Turns a restored database into that of a single server with its keys.
pub(crate) fn complete(root: &Path, log: &RestoredLog) -> anyhow::Result<()> {
    for (name, text) in &log.identity {
        anyhow::ensure!(
            archive::is_inside(name),
            "the backup has a file outside of the data directory: {name}"
        );
        let path = root.join(name);
        path.parent().map(make_private_folder).transpose()?;
        write_file(&path, text.as_bytes(), 0o600)?;
    }
    // Otherwise the next start would create another key.
    identity::existing_signing_key(root)?.context("the backup lacks the server's signing key")?;
    restore::refuse_damage(maintenance::find_damage(&root.join(DATABASE)))?;
    Ok(maintenance::set_cluster_at(&root.join(DATABASE), None)?)
}

/// A directory that is deleted when this is dropped.
struct WorkDir(PathBuf);

impl Drop for WorkDir {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_dir_all(&self.0)
            && self.0.exists()
        {
            eprintln!("warning: cannot delete the unencrypted copy in {}: {error}", self.0.display());
        }
    }
}

/// `alphorn backup rehearse`
pub(super) fn rehearse(
    output: Output,
    access: &ArchiveAccess,
    at_ms: Option<TimestampMs>,
    work_dir: &Path,
) -> anyhow::Result<()> {
    let key = read_key(access).map_err(|error| fail_without_key(access, &error))?;
    let (runtime, archive) = open(access, key)?;
    let mut rehearsal = Rehearsal::new(&archive, &SystemClock, &SystemEntropy);
    let mut rehearse = || {
        let root =
            WorkDir(work_dir.join(format!("alphorn-rehearsal-{}", secret::alphanumeric(&SystemEntropy, 12))));
        make_private_folder(&root.0)?;
        let database = root.0.join(DATABASE);
        let log = runtime.block_on(rehearsal.restore(at_ms, &database))?;
        complete(&root.0, &log)?;
        rehearsal.note_restored();
        restore::check(&root.0, output)?;
        // Only the engine starts: there is neither a listener nor a follower.
        let config = Config { data_dir: root.0.clone(), ..Config::default() };
        backend::run_stopped(&DataDir::open(&root.0)?, &config, async |engine| {
            check_canary(engine, archive.key()).await
        })??;
        anyhow::Ok(runtime.block_on(rehearsal.verify(log, &database, &root.0.join(MEDIA)))?)
    };
    let problem = rehearse().err().map(|error| format!("{error:#}"));
    let (report, sent) = runtime.block_on(rehearsal.finish(problem.as_deref()));
    let mut result = serde_json::to_value(&report)?;
    result["reported"] = Value::Bool(sent.is_ok());
    output.print(&result, |_| match report.restored_to_ms.filter(|_| problem.is_none()) {
        Some(at) => format!(
            "Restored {} in {:.1} s: {} records, all tables, {} and the canary are correct.\n\
             Without these checks, the database took {:.1} s.\n\
             The server now compares the digest with its log: see `alphorn backup status` there.\n",
            format_time(at),
            report.duration_ms as f64 / 1_000.0,
            report.records,
            counted(report.files, "file"),
            report.restore_ms.unwrap_or(report.duration_ms) as f64 / 1_000.0
        ),
        None => String::new(),
    })?;
    if let Some(problem) = problem {
        anyhow::bail!("the rehearsal failed: {problem}");
    }
    sent.context("cannot report the result to the server")
}
