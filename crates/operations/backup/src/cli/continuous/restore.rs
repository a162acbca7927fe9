//! `alphorn restore --at` and `alphorn backup list|rehearse`: the commands that open continuous backups with a key.

use std::path::{Path, PathBuf};
use std::time::Instant;

use crate::cli::{holds, restore};
use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::data_dir::{DataDir, RESTORING, make_private_folder, write_file};
use alphorn_host::output::Output;
use alphorn_host::progress::{self, Progress};
use alphorn_host::{backend, cluster, identity};
use alphorn_maintenance::{archive, epoch};
use alphorn_media::storage::Storage;
use alphorn_model::data_map::KnownErasure;
use alphorn_model::{Clock as _, SystemClock, SystemEntropy, TimestampMs, secret};
use alphorn_object_storage::arguments::{absolute, s3_access};
use alphorn_privacy::cli::replay;
use alphorn_store::maintenance;
use anyhow::Context as _;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use zeroize::Zeroizing;

use crate::cli::ArchiveAccess;
use crate::{Archive, KeyFile, Rehearsal, RestoredFiles, RestoredLog, Target, check_canary, report_lost_key};

const FILES_AT_ONCE: usize = 200;

fn read_key(access: &ArchiveAccess) -> anyhow::Result<KeyFile> {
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

fn open(access: &ArchiveAccess, key: KeyFile) -> anyhow::Result<(Runtime, Archive)> {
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
fn complete(root: &Path, log: &RestoredLog) -> anyhow::Result<()> {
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

/// `alphorn restore --at`
pub(crate) fn restore_at(
    config: &Config,
    output: Output,
    access: &ArchiveAccess,
    at_ms: Option<TimestampMs>,
    mut erasures: Vec<KnownErasure>,
) -> anyhow::Result<()> {
    let (start, root) = (Instant::now(), &config.data_dir);
    let (runtime, archive) = open(access, read_key(access)?)?;
    let (known, warnings) = runtime.block_on(archive.erasures())?;
    erasures.extend(known);
    archive::create_or_check_empty(root)?;
    // No server starts while this marker file exists, so an incomplete restore is never used.
    write_file(&root.join(RESTORING), b"", 0o600)?;
    let restored = progress::follow(root, output.json, || {
        runtime.block_on(Box::pin(fill(config, output, &archive, at_ms)))
    });
    // The holds come first, because they delay erasures.
    let restored = restored.and_then(|restored| Ok((restored, replay::replay(root, erasures)?)));
    // The directory was empty, and the next attempt needs that again.
    let (Restored { mut log, files, holds }, replayed) = restored.inspect_err(|_| restore::empty(root))?;
    log.warnings.extend(warnings);
    std::fs::remove_file(root.join(RESTORING))
        .context("cannot remove the marker file of an incomplete restore")?;
    archive::sync_folder(root).context("cannot flush the data directory to disk")?;
    let name = identity::existing_server_name(root)?.context("the backup lacks the server's name")?;
    let problems: Vec<_> =
        files.problems.iter().map(|(id, problem)| format!("media {id}: {problem}")).collect();
    let result = json!({
        "data_dir": root, "server_name": name, "restored_to_ms": log.at_ms, "records": log.records, "digest": log.digest(),
        "files": files.restored, "files_gone": files.gone, "media_problems": problems, "warnings": log.warnings,
        "erasures": replayed, "holds_placed_again": holds, "duration_ms": start.elapsed().as_millis(),
    });
    output.print(&result, |_| {
        let gone = (files.gone > 0).then(|| format!("{} files were deleted before the backup had them", files.gone));
        let problems = log.warnings.iter().chain(&problems).chain(&gone).map(|problem| format!("warning: {problem}\n"));
        let cluster = if cluster::is_node(config) { "- Create the log of the new cluster: `alphorn cluster init`.\n" } else { "" };
        let holds = if holds.is_empty() { String::new() } else { format!("Legal holds placed again: {}\n", holds.join(", ")) };
        format!(
            "Restored {name} as of {} to {}: {} records and {} uploaded files, all verified.\n{}Next steps:\n{cluster}\
             - Start the server. It is mute: it opens no connection, and notifies nobody.\n\
             - Lock or remove again the accounts that were locked or removed since, and end alerts that are over.\n\
             - Run `alphorn backup resume`, which unmutes it and continues the backups.\n",
            format_time(log.at_ms),
            root.display(),
            log.records,
            files.restored,
            problems.collect::<String>() + &holds + &replay::describe(&replayed),
        )
    })
}

struct Restored {
    log: RestoredLog,
    files: RestoredFiles,
    /// The ids of later legal holds that were placed again.
    holds: Vec<String>,
}

async fn fill(
    config: &Config,
    output: Output,
    archive: &Archive,
    at_ms: Option<TimestampMs>,
) -> anyhow::Result<Restored> {
    let (root, database) = (&config.data_dir, config.data_dir.join(DATABASE));
    let mut log = archive.restore_database(at_ms, &database, output.json).await?;
    if !output.json {
        eprintln!("Checking the database, which reads it once more.");
    }
    complete(root, &log)?;
    let storage = Storage::open_local(&root.join(MEDIA)).context("cannot create the media folder")?;
    let (mut progress, mut done, all) =
        (Progress::awaited("restoring files", output.json), 0, maintenance::count_media_at(&database)?);
    let (mut files, mut after) = (RestoredFiles::default(), String::new());
    loop {
        let page = maintenance::media_at(&database, &after, FILES_AT_ONCE)?;
        let Some(last) = page.last() else { break };
        after.clone_from(&last.id);
        archive.restore_files(&page, &storage, &mut files).await?;
        done += page.len() as u64;
        progress.show(done, all);
    }
    drop(progress);
    epoch::start(&database, cluster::number(config))?;
    restore::mute(&database, cluster::number(config), log.at_ms)?;
    let mut holds = Vec::new();
    if at_ms.is_some() {
        // A damaged end of the backup may be the very reason for this restore.
        match holds::repeat(archive, &database, cluster::number(config), output).await {
            Ok(placed) => holds = placed,
            Err(error) => log
                .warnings
                .push(format!("place later legal holds again before you unmute the server: {error:#}")),
        }
    }
    Ok(Restored { log, files, holds })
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
            "Restored {} in {:.1} s: {} records, all tables, {} files and the canary are correct.\n\
             Without these checks, the database took {:.1} s.\n\
             The server now compares the digest with its log: see `alphorn backup status` there.\n",
            format_time(at),
            report.duration_ms as f64 / 1_000.0,
            report.records,
            report.files,
            report.restore_ms.unwrap_or(report.duration_ms) as f64 / 1_000.0
        ),
        None => String::new(),
    })?;
    if let Some(problem) = problem {
        anyhow::bail!("the rehearsal failed: {problem}");
    }
    sent.context("cannot report the result to the server")
}
