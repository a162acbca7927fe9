//! `alphorn person export`: writes a person's file and uploads to a directory, page by page.

use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use alphorn_config::Config;
use alphorn_host::backend::MEDIA;
use alphorn_host::data_dir::{make_private_folder, read_text, write_file};
use alphorn_host::installed;
use alphorn_host::output::Output;
use alphorn_host::show::counted;
use alphorn_host::show::text;
use alphorn_maintenance::{archive, files};
use alphorn_media::BlobKey;
use alphorn_media::storage::Storage;
use anyhow::Context as _;
use futures_util::TryStreamExt as _;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::cli::ask;
use crate::control::PersonRequest;

/// This file exists while the export is incomplete.
const PROGRESS: &str = "incomplete.json";
const ENTRIES: &str = "entries.jsonl";
const FILES: &str = "files";

/// What is on the disk for certain.
#[derive(Default, Serialize, Deserialize)]
struct Progress {
    user_id: String,
    next: Option<String>,
    bytes: u64,
    entries: usize,
    files: usize,
    /// The media ids of files that this machine lacks.
    missing_files: Vec<String>,
}

#[derive(Deserialize)]
struct Page {
    lines: Vec<String>,
    objects: Vec<(String, String)>,
    next: Option<String>,
}

pub(super) fn export(config: &Config, output: Output, name: &str, dir: &Path) -> anyhow::Result<()> {
    let done = write_all(config, name, dir);
    // The command may run as root, and may have opened the database itself.
    let given = installed::give_to_owner(&config.data_dir);
    let Progress { user_id, entries, files, missing_files, .. } = done?;
    given?;
    let result = json!({ "user_id": user_id, "dir": dir, "entries": entries, "files": files, "missing_files": missing_files });
    output.print(&result, |_| {
        let missing = missing_files.iter().map(|id| format!("warning: this machine lacks the file {id}\n"));
        format!(
            "Wrote {entries} entries and {} about {user_id} to {}.\n{}\
             Only the person can add the text of encrypted messages, in their settings under \"What is kept about me\".\n",
            counted(files, "file"),
            dir.display(),
            missing.collect::<String>(),
        )
    })
}

fn write_all(config: &Config, name: &str, dir: &Path) -> anyhow::Result<Progress> {
    let summary = ask(config, PersonRequest::Summary { name: name.to_owned() })?;
    let mut progress = start(dir, text(&summary, "user_id"))?;
    let mut entries = File::options().append(true).create(true).mode(0o600).open(dir.join(ENTRIES))?;
    anyhow::ensure!(
        entries.metadata()?.len() >= progress.bytes,
        "{ENTRIES} was changed: use an empty directory"
    );
    entries.set_len(progress.bytes)?;
    let storage = Storage::open_local_read_only(&config.data_dir.join(MEDIA));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    loop {
        let request = PersonRequest::File { name: name.to_owned(), from: progress.next.clone() };
        let page: Page = serde_json::from_value(ask(config, request)?)?;
        for (id, object) in page.objects {
            let copy = || runtime.block_on(copy_file(&storage, &object, &dir.join(FILES), &id));
            match copy()? || (files::cli::request_copy(config, &object) && copy()?) {
                true => progress.files += 1,
                false => progress.missing_files.push(id),
            }
        }
        entries.write_all(page.lines.iter().flat_map(|line| [line, "\n"]).collect::<String>().as_bytes())?;
        entries.sync_all()?;
        (progress.bytes, progress.next) = (entries.metadata()?.len(), page.next);
        progress.entries += page.lines.len();
        if progress.next.is_none() {
            break;
        }
        write_file(&dir.join(PROGRESS), &serde_json::to_vec(&progress)?, 0o600)?;
    }
    // The counts now include the audit entry of this export.
    let summary = ask(config, PersonRequest::Summary { name: name.to_owned() })?;
    write_file(&dir.join("summary.json"), &serde_json::to_vec_pretty(&summary)?, 0o600)?;
    std::fs::remove_file(dir.join(PROGRESS))?;
    Ok(progress)
}

/// Returns the progress of an interrupted export in a directory, or starts a new one.
fn start(dir: &Path, user_id: String) -> anyhow::Result<Progress> {
    if let Some(saved) = read_text(&dir.join(PROGRESS))? {
        let progress: Progress =
            serde_json::from_str(&saved).with_context(|| format!("{PROGRESS} is damaged"))?;
        anyhow::ensure!(progress.user_id == user_id, "{} has an export of another person", dir.display());
        return Ok(progress);
    }
    archive::create_or_check_empty(dir)?;
    let progress = Progress { user_id, ..Progress::default() };
    write_file(&dir.join(PROGRESS), &serde_json::to_vec(&progress)?, 0o600)?;
    Ok(progress)
}

/// Copies an upload, named by its media id. Returns false if the storage lacks it.
async fn copy_file(storage: &Storage, object: &str, folder: &Path, id: &str) -> anyhow::Result<bool> {
    anyhow::ensure!(archive::is_inside(id), "the media id {id} is no valid file name");
    let Ok(mut blob) = storage.read(&BlobKey::parse(object)?, None).await else { return Ok(false) };
    make_private_folder(folder)?;
    let mut file =
        File::options().write(true).create(true).truncate(true).mode(0o600).open(folder.join(id))?;
    while let Some(bytes) = blob.stream.try_next().await? {
        file.write_all(&bytes)?;
    }
    file.sync_all()?;
    Ok(true)
}
