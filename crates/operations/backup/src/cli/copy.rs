//! `alphorn backup`: copies a consistent snapshot of the database, then all other files, and writes the manifest last.
//! The server can run at the same time.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use crate::start::IDENTITY_FILES;
use alphorn_config::Config;
use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::data_dir::{LAST_BACKUP, write_file};
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_host::{cluster, data_dir, installed};
use alphorn_log::jetstream::Cluster;
use alphorn_maintenance::archive::{FORMAT, FileEntry, MANIFEST, Manifest};
use alphorn_maintenance::files::FileStore;
use alphorn_maintenance::{archive, store};
use alphorn_model::{Clock as _, Seq, ServerName, SystemClock, TimestampMs};
use alphorn_store::maintenance;
use anyhow::Context as _;
use serde_json::json;

/// The saved positions of log followers.
const CURSORS: [&str; 1] = ["push.cursor"];
/// Directories of the media storage that can be recreated or contain incomplete files.
const MEDIA_SKIPPED: [&str; 2] = ["thumbnails", "incoming"];

/// Reports the last record of the backup to the cluster, so that the log can be trimmed.
fn report_to_cluster(config: &Config, server_name: &ServerName, records: Seq) {
    let reported = tokio::runtime::Builder::new_current_thread().enable_all().build().map(|runtime| {
        runtime.block_on(async {
            let settings = cluster::settings(&config.cluster, server_name.as_str())?;
            anyhow::Ok(Cluster::connect(settings).await?.record_backup(records).await?)
        })
    });
    // The backup is complete even if this fails.
    if let Err(error) = reported.map_err(anyhow::Error::from).flatten() {
        eprintln!(
            "warning: could not report this backup to the cluster, whose log is therefore not trimmed: {error}"
        );
    }
}

/// Notes the time of this backup for `alphorn doctor`.
fn remember_time(root: &Path, made_at_ms: TimestampMs) {
    let path = root.join(LAST_BACKUP);
    let noted = write_file(&path, format!("{made_at_ms}\n").as_bytes(), 0o600).map_err(anyhow::Error::from);
    let noted = noted.and_then(|()| Ok(installed::give_file_to_owner(root, &path)?));
    if let Err(error) = noted {
        eprintln!("warning: the backup is complete, but `alphorn doctor` will not know of it: {error:#}");
    }
}

/// `alphorn backup`
pub(crate) fn backup(config: &Config, output: Output, dir: &Path) -> anyhow::Result<()> {
    let root = &config.data_dir;
    let database = store::database(root)?;
    // Below a mount point without its disk, the backup would silently fill the server's own disk.
    if let Some(parent) = dir.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        anyhow::ensure!(
            parent.is_dir(),
            "the directory {} does not exist: mount its disk, or create it",
            parent.display()
        );
    }
    archive::create_or_check_empty(dir)?;
    let mut files = BTreeMap::new();
    // Cursors are copied before the database. Then a follower may repeat some work, but skips nothing.
    for cursor in CURSORS {
        copy_one(root, dir, Path::new(cursor), &mut files)?;
    }
    // Media are copied after the database, when all files that it refers to exist.
    let copied = dir.join(DATABASE);
    maintenance::backup(&database, &copied).context("cannot copy the database")?;
    let verified = maintenance::verify_log_at(&copied, None);
    let records = maintenance::last_record_at(&copied).context("cannot read the copied database")?;
    files.insert(DATABASE.to_owned(), archive::measure(&copied).context("cannot read the copied database")?);
    copy_all(root, dir, output, &mut files)?;
    let name = std::fs::read_to_string(root.join("server_name")).context("cannot read the server's name")?;
    let manifest = Manifest {
        format: FORMAT,
        server_name: ServerName::parse(name.trim()).context("the server's name is damaged")?,
        made_at_ms: SystemClock.now_ms(),
        records,
        files,
    };
    write_file(&dir.join(MANIFEST), &serde_json::to_vec_pretty(&manifest)?, 0o600)?;
    // Even a copy of a damaged database may help with a repair, but it must not count.
    verified.with_context(|| {
        format!("the copy in {} is no valid backup: run `alphorn store check`", dir.display())
    })?;
    let bucket = FileStore::at(&copied).ok().and_then(|store| store.location().map(str::to_owned));
    // Without its files, the copy must not silence the warning about a missing backup.
    let is_complete = bucket.is_none();
    if is_complete {
        remember_time(root, manifest.made_at_ms);
    }
    if let Some(place) = bucket.or_else(|| cluster::is_node(config).then(|| "the cluster".to_owned())) {
        eprintln!(
            "warning: uploaded files live in {place}, and this copy has only those that this machine has cached"
        );
    }
    if cluster::is_node(config) && is_complete {
        report_to_cluster(config, &manifest.server_name, manifest.records);
    }
    let result = json!({
        "dir": dir, "server_name": manifest.server_name, "records": manifest.records, "files": manifest.files.len(),
        "bytes": manifest.bytes(),
    });
    output.print(&result, |_| {
        let (files, bytes) = (manifest.files.len(), manifest.bytes());
        let saved = format!("Saved {} records and {files} files ({bytes} bytes) in {}.\nThis copy is not encrypted, and contains the keys: keep it secret.\n", manifest.records, dir.display());
        let secret = root.join("authority.secret");
        if !secret.exists() {
            return saved;
        }
        let secret = secret.display();
        saved + &format!(
            "This backup does not contain {secret}. Store a copy of that file in another place. Without it, devices must \
             trust a new certificate some time after a restore.\n"
        )
    })
}

/// Copies a file if it exists. Certificates are optional, and media may be deleted in the meantime.
fn copy_one(
    root: &Path,
    dir: &Path,
    path: &Path,
    files: &mut BTreeMap<String, FileEntry>,
) -> anyhow::Result<()> {
    match archive::copy(&root.join(path), &dir.join(path), 0o600) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        copied => {
            let entry = copied.with_context(|| format!("cannot copy {}", path.display()))?;
            files.insert(path.to_string_lossy().into_owned(), entry);
        }
    }
    Ok(())
}

fn copy_all(
    root: &Path,
    dir: &Path,
    output: Output,
    files: &mut BTreeMap<String, FileEntry>,
) -> anyhow::Result<()> {
    let media = archive::files_below(&root.join(MEDIA), &MEDIA_SKIPPED).context("cannot list the media")?;
    let all: Vec<PathBuf> = IDENTITY_FILES
        .iter()
        .map(PathBuf::from)
        .chain(media.into_iter().map(|path| Path::new(MEDIA).join(path)))
        .collect();
    let mut progress = Progress::of("copying files", output.json);
    let count = u64::try_from(all.len()).unwrap_or(u64::MAX);
    let mut created = std::collections::BTreeSet::new();
    for (done, path) in (1..).zip(&all) {
        let target = dir.join(path);
        if let Some(folder) = target.parent().filter(|folder| created.insert(folder.to_path_buf())) {
            data_dir::make_private_folder(folder)?;
        }
        copy_one(root, dir, path, files)?;
        progress.show(done, count);
    }
    for folder in created {
        archive::sync_folder(&folder)
            .with_context(|| format!("cannot flush {} to disk", folder.display()))?;
    }
    Ok(())
}
