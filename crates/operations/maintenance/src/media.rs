//! Verifies the contents of all media files against the database, and copies them to or from a cluster.

use std::path::Path;

use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_media::BlobKey;
use alphorn_media::storage::{Storage, StorageError};
use alphorn_store::{MediaRow, maintenance};
use anyhow::Context as _;

const PAGE: usize = 500;

/// Verifies the contents of all media files in a database, and returns descriptions of the problems.
///
/// A node of a cluster may lack files that no client has requested from it.
pub fn check(database: &Path, root: &Path, is_node: bool, output: Output) -> anyhow::Result<Vec<String>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let storage = Storage::open_local_read_only(&root.join(MEDIA));
    let mut progress = Progress::of("verifying media", output.json);
    let all = maintenance::count_media_at(database).context("cannot read the list of media")?;
    let (mut problems, mut last, mut done) = (Vec::new(), String::new(), 0);
    loop {
        let page = maintenance::media_at(database, &last, PAGE).context("cannot read the list of media")?;
        let Some(end) = page.last() else { return Ok(problems) };
        last = end.id.clone();
        for file in &page {
            let problem = runtime.block_on(find_problem(&storage, file, is_node));
            // If the file was deleted in the meantime, the database of the running server no longer contains it.
            if let Some(problem) = problem.filter(|_| still_exists(&root.join(DATABASE), file)) {
                problems.push(format!("media {}: {problem}", file.id));
            }
            done += 1;
            progress.show(done, all);
        }
    }
}

async fn find_problem(storage: &Storage, file: &MediaRow, is_node: bool) -> Option<String> {
    let key = match BlobKey::parse(file.object.as_ref()?) {
        Ok(key) => key,
        Err(error) => return Some(error.to_string()),
    };
    match storage.measure(&key).await {
        Err(StorageError::NotFound) if is_node => None,
        Err(error) => Some(error.to_string()),
        Ok(found) if file.size_bytes.is_some_and(|bytes| bytes != found.size_bytes) => {
            Some(format!("it has {} bytes instead of {}", found.size_bytes, file.size_bytes.unwrap_or(0)))
        }
        Ok(found) if file.sha256.as_ref().is_some_and(|hash| *hash != found.sha256.to_hex()) => {
            Some("its content was modified".to_owned())
        }
        Ok(_) => None,
    }
}

fn still_exists(database: &Path, file: &MediaRow) -> bool {
    let found = maintenance::media_at_hash(database, &file.id);
    // If the database cannot be read, the problem is reported.
    found.map_or(true, |found| found.is_some_and(|found| found.object == file.object))
}

/// Copies media files so that both the data directory and the cluster have all of them. Returns their number.
pub async fn replicate(database: &Path, storage: &Storage, output: Output) -> anyhow::Result<u64> {
    let mut progress = Progress::of("copying media", output.json);
    let (mut last, mut copied) = (String::new(), 0);
    loop {
        let page = maintenance::media_at(database, &last, PAGE).context("cannot read the list of media")?;
        let Some(end) = page.last() else { return Ok(copied) };
        last = end.id.clone();
        for file in page {
            let Some(key) = file.object.as_deref().and_then(|key| BlobKey::parse(key).ok()) else {
                continue;
            };
            match storage.ensure_replicated(&key).await {
                Ok(done) => copied += u64::from(done),
                // The file was deleted in the meantime or lost earlier. The other files are still copied, and a check
                // reports it.
                Err(StorageError::NotFound) => {
                    tracing::warn!(media = file.id, "media file missing everywhere");
                }
                Err(error) => {
                    return Err(anyhow::Error::new(error).context(format!("cannot copy {}", file.id)));
                }
            }
            progress.count(copied);
        }
    }
}

/// Fetches the files that the data directory lacks. Returns their number, and the ids of those that are lost.
pub async fn fetch_missing(
    database: &Path,
    root: &Path,
    storage: &Storage,
    output: Output,
) -> anyhow::Result<(u64, Vec<String>)> {
    let (local, mut progress) =
        (Storage::open_local_read_only(&root.join(MEDIA)), Progress::of("saving files", output.json));
    let (mut last, mut copied, mut lost) = (String::new(), 0, Vec::new());
    loop {
        let page = maintenance::media_at(database, &last, PAGE).context("cannot read the list of media")?;
        let Some(end) = page.last() else { return Ok((copied, lost)) };
        last = end.id.clone();
        for file in page {
            let Some(key) = file.object.as_deref().and_then(|key| BlobKey::parse(key).ok()) else { continue };
            if local.measure(&key).await.is_ok() {
                continue;
            }
            match storage.measure(&key).await {
                Ok(_) => copied += 1,
                Err(StorageError::NotFound) => lost.push(file.id),
                Err(StorageError::Unavailable(cause)) if !cause.is::<std::io::Error>() => lost.push(file.id),
                Err(error) => {
                    return Err(anyhow::Error::new(error).context(format!("cannot save {}", file.id)));
                }
            }
            progress.count(copied);
        }
    }
}
