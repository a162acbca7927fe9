//! `alphorn restore`: verifies a backup, and creates a data directory from it.

use std::path::Path;
use std::sync::Arc;

use alphorn_config::Config;
use alphorn_host::backend::DATABASE;
use alphorn_host::cluster;
use alphorn_host::data_dir::{DataDir, LAST_BACKUP, RESTORING, make_private_folder, write_file};
use alphorn_host::output::Output;
use alphorn_host::progress::{self, Progress};
use alphorn_maintenance::archive::{FORMAT, MANIFEST, Manifest};
use alphorn_maintenance::{archive, epoch, media, store};
use alphorn_model::data_map::KnownErasure;
use alphorn_model::fact::AdministrationFact;
use alphorn_model::record::RECORD_VERSION;
use alphorn_model::{
    Aggregate, AppendOutcome, Clock as _, Fact, Record, RecordId, RecordSink as _, SystemClock,
    SystemEntropy, TimestampMs, secret,
};
use alphorn_privacy::cli::replay;
use alphorn_store::{Store, maintenance};
use anyhow::Context as _;
use serde_json::json;

/// Follows the advice to unmute a restored server.
pub(crate) const MUTE_WARNING: &str = "  Alerts are not sent until then. But a copy for tests must stay mute: otherwise it notifies real \
                                       people, and could write to and delete from the real backups.\n";

/// `alphorn restore`
pub(crate) fn restore(
    config: &Config,
    output: Output,
    dir: &Path,
    is_mute: bool,
    erasures: Vec<KnownErasure>,
) -> anyhow::Result<()> {
    let manifest = read_manifest(dir)?;
    let (root, is_new) = (&config.data_dir, !config.data_dir.exists());
    archive::create_or_check_empty(root)?;
    // No server starts while this marker file exists, so an incomplete restore is never used.
    write_file(&root.join(RESTORING), b"", 0o600)?;
    fill(dir, root, &manifest, output, is_mute || !erasures.is_empty()).inspect_err(|_| {
        empty(root);
        if is_new {
            drop(std::fs::remove_dir(root));
        }
    })?;
    write_file(&root.join(LAST_BACKUP), manifest.made_at_ms.to_string().as_bytes(), 0o600)?;
    // Media that were deleted during the backup are missing. This is reported, but no error.
    let media_problems = media::check(&store::database(root)?, root, cluster::is_node(config), output)?;
    // The log of a node is in the cluster. If that is lost, too, `cluster init` or `cluster leave` starts a new epoch.
    let database = store::database(root)?;
    let mut is_mute = is_mute;
    if maintenance::cluster_at(&database).context("cannot read the restored database")?.is_none() {
        epoch::start(&database, cluster::number(config))?;
        // Otherwise the copy would write to the real server's backups, and delete from them.
        is_mute |= Store::open(&database, true, Arc::new(()))?.0.read(crate::has_plan)?;
        // It would also delete the newer files from the real server's bucket.
        is_mute |= alphorn_maintenance::files::FileStore::at(&database)?.uses_bucket();
    }
    let has_list = !erasures.is_empty();
    let replayed = replay::replay(root, erasures)?;
    is_mute |= !replayed.waiting.is_empty();
    if is_mute {
        mute(&database, cluster::number(config), manifest.made_at_ms)?;
    }
    std::fs::remove_file(root.join(RESTORING))
        .context("cannot remove the marker file of an incomplete restore")?;
    archive::sync_folder(root).context("cannot flush the data directory to disk")?;
    drop(DataDir::open(root)?);
    let result = json!({
        "data_dir": root, "server_name": manifest.server_name, "records": manifest.records, "files": manifest.files.len(),
        "media_problems": media_problems, "mute": is_mute, "erasures": replayed,
    });
    output.print(&result, |_| {
        let (records, files) = (manifest.records, manifest.files.len());
        let problems: String = media_problems.iter().map(|problem| format!("{problem}\n")).collect();
        format!(
            "Restored {} to {}: {records} records and {files} files, all verified.\n{problems}{}{}{}",
            manifest.server_name,
            root.display(),
            replay::describe(&replayed),
            next_steps(config, is_mute),
            if has_list { "" } else { "- Erase again the people who were erased after the backup.\n" },
        )
    })
}

fn next_steps(config: &Config, is_mute: bool) -> String {
    let mut steps = String::from("Next steps:\n");
    if config.data_dir.join("tls/ca.key").exists() && config.tls.authority_secret_file.is_none() {
        steps.push_str(
            "- Put your copy of authority.secret into the data directory, readable by the server's user.\n",
        );
    }
    steps += "- Place again the legal holds that were placed after the backup: `alphorn hold place`. Do it before the start.\n\
             - Start the server: `systemctl start alphorn`, or `alphorn serve`.\n\
             - Lock or remove again the accounts that were locked or removed after the backup.\n";
    if is_mute {
        steps += "- The server notifies nobody until you run `alphorn backup resume`.\n";
        steps += MUTE_WARNING;
    }
    steps
}

fn read_manifest(dir: &Path) -> anyhow::Result<Manifest> {
    let path = dir.join(MANIFEST);
    let text = std::fs::read_to_string(&path)
        .with_context(|| format!("{} is not a complete backup: cannot read {MANIFEST}", dir.display()))?;
    #[derive(serde::Deserialize)]
    struct Head {
        format: u32,
    }
    let head: Head = serde_json::from_str(&text).with_context(|| format!("{} is damaged", path.display()))?;
    anyhow::ensure!(
        head.format <= FORMAT,
        "the backup has format {}, but this version supports formats up to {FORMAT}: use a newer version of Alphorn",
        head.format
    );
    let manifest: Manifest =
        serde_json::from_str(&text).with_context(|| format!("{} is damaged", path.display()))?;
    for path in manifest.files.keys() {
        anyhow::ensure!(archive::is_inside(path), "{MANIFEST} lists a file outside of the backup: {path}");
    }
    anyhow::ensure!(manifest.files.contains_key(DATABASE), "{MANIFEST} lists no database");
    Ok(manifest)
}

fn fill(dir: &Path, root: &Path, manifest: &Manifest, output: Output, appends: bool) -> anyhow::Result<()> {
    let (copied, damage) =
        maintenance::find_damage_during(&dir.join(DATABASE), || copy_back(dir, root, manifest, output));
    copied?;
    refuse_damage(damage)?;
    let database = root.join(DATABASE);
    maintenance::verify_log_at(&database, None)
        .context("the database was damaged when it was copied: use an earlier copy")?;
    anyhow::ensure!(
        !appends || maintenance::cluster_at(&database)?.is_none(),
        "--mute and --erasures are not possible with the copy of a cluster's node, whose log is elsewhere"
    );
    progress::follow(root, output.json, || maintenance::upgrade_at(&database))
        .context("cannot open the restored database")
}

fn copy_back(dir: &Path, root: &Path, manifest: &Manifest, output: Output) -> anyhow::Result<()> {
    let mut progress = Progress::awaited("copying and verifying", output.json);
    let (mut done, all) = (0, manifest.bytes());
    let mut created = std::collections::BTreeSet::new();
    for (path, entry) in &manifest.files {
        let target = root.join(path);
        if let Some(folder) = target.parent().filter(|folder| created.insert(folder.to_path_buf())) {
            make_private_folder(folder)?;
        }
        let copied = archive::copy_with(&dir.join(path), &target, 0o600, |bytes| {
            done += bytes;
            progress.show(done, all);
        })
        .with_context(|| format!("cannot copy {path} of the backup"))?;
        anyhow::ensure!(copied == *entry, "{path} of the backup is damaged: use another copy");
    }
    for folder in created {
        archive::sync_folder(&folder)
            .with_context(|| format!("cannot flush {} to disk", folder.display()))?;
    }
    Ok(())
}

/// Deletes the content of a directory, the marker file last.
pub(super) fn empty(root: &Path) {
    let paths = std::fs::read_dir(root).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut others = paths.filter(|path| !path.ends_with(RESTORING));
    if others.all(|path| std::fs::remove_file(&path).or_else(|_| std::fs::remove_dir_all(&path)).is_ok()) {
        drop(std::fs::remove_file(root.join(RESTORING)));
    }
}

/// A restore checks the structure of the database. Comparing its tables with the log is left to rehearsals.
pub(super) fn refuse_damage(found: alphorn_store::Result<Option<String>>) -> anyhow::Result<()> {
    match found.context("the restored database is invalid")? {
        Some(problem) => anyhow::bail!("the restored database is invalid: {problem}"),
        None => Ok(()),
    }
}

pub(super) fn check(root: &Path, output: Output) -> anyhow::Result<()> {
    let report = store::report(&store::database(root)?, &root.join("check-restored.db"), output)?;
    anyhow::ensure!(
        report.problems.is_empty(),
        "the restored database is invalid: {}",
        report.problems.join("; ")
    );
    Ok(())
}

/// Appends the entry of the audit log that keeps a restored server mute.
pub(super) fn mute(database: &Path, node: u32, restored_to_ms: TimestampMs) -> anyhow::Result<()> {
    let action = crate::restore_action(restored_to_ms);
    append(database, node, [vec![Fact::Administration(AdministrationFact::Acted(action))]])
}

/// Appends records about the server, each with its facts.
pub(super) fn append(
    database: &Path,
    node: u32,
    records: impl IntoIterator<Item = Vec<Fact>>,
) -> anyhow::Result<()> {
    let (_store, mut writer) =
        Store::open(database, true, Arc::new(())).context("cannot open the database")?;
    for facts in records {
        let record = Record {
            v: RECORD_VERSION,
            id: RecordId(secret::alphanumeric(&SystemEntropy, 16)),
            aggregate: Aggregate::Server,
            prev: None,
            node,
            time: SystemClock.now_ms(),
            facts,
        };
        let outcomes = writer.append_batch(vec![record.into()]).context("cannot write to the database")?;
        anyhow::ensure!(
            matches!(outcomes.as_slice(), [AppendOutcome::Committed(_)]),
            "the database rejected the record"
        );
    }
    Ok(())
}
