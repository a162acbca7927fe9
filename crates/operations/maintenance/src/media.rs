//! Verifies the contents of all media files against the database, and copies them to or from a cluster.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::data_dir::FETCHING_FILES;
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_media::BlobKey;
use alphorn_media::storage::{MediaHashes, Storage, StorageError};
use alphorn_store::{MediaRow, maintenance};
use anyhow::Context as _;

use crate::files::FileStore;

const PAGE: usize = 500;

/// Verifies the contents of all media files in a database, and returns descriptions of the problems.
///
/// The data directory may lack files whose home is the cluster or a bucket, and those that are still being restored.
pub fn check(database: &Path, root: &Path, is_node: bool, output: Output) -> anyhow::Result<Vec<String>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let storage = Storage::open_local_read_only(&root.join(MEDIA));
    let may_lack = is_node || root.join(FETCHING_FILES).exists() || FileStore::at(database)?.uses_bucket();
    let mut progress = Progress::of("verifying media", output.json);
    let all = maintenance::count_media_at(database).context("cannot read the list of media")?;
    let (mut problems, mut last, mut done) = (Vec::new(), String::new(), 0);
    loop {
        let page = maintenance::media_at(database, &last, PAGE).context("cannot read the list of media")?;
        let Some(end) = page.last() else { return Ok(problems) };
        last = end.id.clone();
        for file in &page {
            let problem = runtime.block_on(find_problem(&storage, file, may_lack));
            // If the file was deleted in the meantime, the database of the running server no longer contains it.
            if let Some(problem) = problem.filter(|_| still_exists(&root.join(DATABASE), file)) {
                problems.push(format!("media {}: {problem}", file.id));
            }
            done += 1;
            progress.show(done, all);
        }
    }
}

async fn find_problem(storage: &Storage, file: &MediaRow, may_lack: bool) -> Option<String> {
    let key = match BlobKey::parse(file.object.as_ref()?) {
        Ok(key) => key,
        Err(error) => return Some(error.to_string()),
    };
    match storage.measure(&key).await {
        Err(StorageError::NotFound) if may_lack => None,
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

/// Looks up the hashes of files in the database of a stopped server.
#[must_use]
pub fn hashes_at(database: PathBuf) -> MediaHashes {
    Arc::new(move |object| {
        let hash = maintenance::hash_of_object_at(&database, &object);
        Box::pin(std::future::ready(hash.map_err(|error| StorageError::Unavailable(error.into()))))
    })
}

/// Where files are copied to.
#[derive(Debug, Clone, Copy)]
pub enum Destination {
    /// The log servers.
    Cluster,
    /// The data directory.
    Local,
}

/// Copies the media files between the data directory and the cluster, unless they live in a bucket. Returns their number.
pub async fn replicate(
    database: &Path,
    storage: &Storage,
    to: Destination,
    output: Output,
) -> anyhow::Result<u64> {
    if FileStore::at(database)?.is_all_in_bucket() {
        return Ok(0);
    }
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
            let copy = match to {
                Destination::Cluster => storage.bring_home(&key).await,
                Destination::Local => storage.make_local_copy(&key).await,
            };
            match copy {
                Ok(done) => copied += u64::from(done),
                // The file was deleted in the meantime or lost earlier. The other files are still copied, and a check
                // reports it.
                Err(StorageError::NotFound | StorageError::Damaged) => {
                    tracing::warn!(media = file.id, "media file missing or damaged");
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
    if FileStore::at(database)?.is_all_in_bucket() {
        return Ok((0, Vec::new()));
    }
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
                Err(StorageError::NotFound | StorageError::Damaged) => lost.push(file.id),
                Err(error) => {
                    return Err(anyhow::Error::new(error).context(format!("cannot save {}", file.id)));
                }
            }
            progress.count(copied);
        }
    }
}
