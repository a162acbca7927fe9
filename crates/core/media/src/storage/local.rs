//! A local folder. Unfinished uploads are in one folder, so that deleting them at start is limited work.
//!
//! ```text
//! <folder>/incoming/<n>          unfinished uploads; deleted at start
//! <folder>/ab/cd/<key>           finished uploads
//! <folder>/thumbnails/ab/<key>-… thumbnails, which can be created again
//! ```
//! A finished file is synced and renamed into place, and then every parent folder is synced. So neither its content nor
//! its name can be lost once the upload was acknowledged, and readers never see an incomplete file.

use std::{
    collections::HashSet,
    fs, io,
    ops::Range,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use bytes::{Bytes, BytesMut};
use futures_util::stream;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

use super::{BlobRead, FolderEntry, ObjectPath, StorageError};

const UNFINISHED_FOLDER: &str = "incoming";
/// Maximum number of unfinished files that are deleted at start. There cannot be more than concurrent uploads at the
/// time of a crash, and other files in the folder must not delay the start.
const UNFINISHED_FILES_MAX: usize = 10_000;
/// Maximum number of bytes that are read at once.
const READ_BYTES: usize = 128 * 1024;

#[derive(Debug, Clone)]
pub(super) struct LocalFiles(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    root: PathBuf,
    next_number: AtomicU64,
    /// Folders that are known to be durable: at most one per pair of leading key digits.
    durable_folders: Mutex<HashSet<PathBuf>>,
}

impl LocalFiles {
    pub(super) fn open(root: &Path) -> Result<Self, StorageError> {
        let unfinished = root.join(UNFINISHED_FOLDER);
        fs::create_dir_all(&unfinished)?;
        sync_folder(root)?;
        let removed = delete_unfinished(&unfinished)?;
        if removed > 0 {
            tracing::info!(removed, "deleted unfinished uploads");
        }
        Ok(Self::open_read_only(root))
    }

    pub(super) fn open_read_only(root: &Path) -> Self {
        Self(Arc::new(Inner {
            root: root.to_owned(),
            next_number: AtomicU64::new(0),
            durable_folders: Mutex::default(),
        }))
    }

    pub(super) async fn begin(&self, path: &ObjectPath) -> Result<LocalWriter, StorageError> {
        let number = self.0.next_number.fetch_add(1, Ordering::Relaxed);
        let unfinished = self.0.root.join(UNFINISHED_FOLDER).join(number.to_string());
        // An existing file with this name is an unfinished upload that was not deleted at start.
        let file = tokio::fs::File::create(&unfinished).await?;
        Ok(LocalWriter {
            file,
            unfinished: UnfinishedFile(Some(unfinished)),
            target: self.0.root.join(path.as_str()),
            files: self.clone(),
        })
    }

    pub(super) async fn contains(&self, path: &ObjectPath) -> Result<bool, StorageError> {
        Ok(tokio::fs::try_exists(self.0.root.join(path.as_str())).await?)
    }

    /// Opens a finished file.
    pub(super) async fn open_file(&self, path: &ObjectPath) -> Result<tokio::fs::File, StorageError> {
        Ok(tokio::fs::File::open(self.0.root.join(path.as_str())).await?)
    }

    pub(super) async fn read(
        &self,
        path: &ObjectPath,
        range: Option<Range<u64>>,
    ) -> Result<BlobRead, StorageError> {
        let mut file = tokio::fs::File::open(self.0.root.join(path.as_str())).await?;
        let size_bytes = file.metadata().await?.len();
        let range = range.unwrap_or(0..size_bytes);
        if range.start > range.end || range.end > size_bytes {
            return Err(StorageError::OutOfRange { size_bytes });
        }
        if range.start > 0 {
            file.seek(io::SeekFrom::Start(range.start)).await?;
        }
        let remaining = range.end.saturating_sub(range.start);
        let stream = stream::try_unfold((file, remaining), |(file, remaining)| read_piece(file, remaining));
        Ok(BlobRead { size_bytes, stream: Box::pin(stream) })
    }

    pub(super) async fn delete(&self, path: &ObjectPath) -> Result<(), StorageError> {
        Ok(tokio::fs::remove_file(self.0.root.join(path.as_str())).await?)
    }

    pub(super) async fn list(
        &self,
        folder: &str,
        count_max: usize,
    ) -> Result<Vec<FolderEntry>, StorageError> {
        let (root, folder) = (self.0.root.join(folder), folder.to_owned());
        blocking(move || match list(&root, &folder, count_max) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            other => other,
        })
        .await
    }

    /// Lists files in the subfolders of a folder.
    pub(super) async fn list_below(
        &self,
        folder: &str,
        count_max: usize,
    ) -> Result<Vec<FolderEntry>, StorageError> {
        let (root, folder) = (self.0.root.join(folder), folder.to_owned());
        blocking(move || match list_below(&root, &folder, count_max) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            other => other,
        })
        .await
    }

    /// Renames a synced file into place and makes its name durable.
    fn publish(&self, unfinished: &Path, target: &Path) -> io::Result<()> {
        let Some(folder) = target.parent() else { return Err(io::ErrorKind::InvalidInput.into()) };
        if !self.0.durable_folders.lock().contains(folder) {
            self.make_folder(folder)?;
        }
        match fs::rename(unfinished, target) {
            // An administrator deleted a folder that existed before.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.make_folder(folder)?;
                fs::rename(unfinished, target)?;
            }
            other => other?,
        }
        sync_folder(folder)
    }

    fn make_folder(&self, folder: &Path) -> io::Result<()> {
        fs::create_dir_all(folder)?;
        self.sync_ancestors(folder)?;
        self.0.durable_folders.lock().insert(folder.to_owned());
        Ok(())
    }

    /// Syncs all parent folders up to the root. Another upload may have created one of them without having synced it
    /// yet, so its existence is not sufficient.
    fn sync_ancestors(&self, folder: &Path) -> io::Result<()> {
        for ancestor in folder.ancestors().skip(1) {
            sync_folder(ancestor)?;
            if ancestor == self.0.root {
                break;
            }
        }
        Ok(())
    }
}

/// A file that is being written. Dropping it before it is finished deletes it.
pub(super) struct LocalWriter {
    file: tokio::fs::File,
    unfinished: UnfinishedFile,
    target: PathBuf,
    files: LocalFiles,
}

/// The path of an unfinished file; `None` when it is finished.
struct UnfinishedFile(Option<PathBuf>);

impl Drop for UnfinishedFile {
    fn drop(&mut self) {
        if let Some(path) = self.0.take()
            && let Err(error) = fs::remove_file(path)
        {
            tracing::warn!(%error, "could not delete an unfinished upload; the next start will retry");
        }
    }
}

impl UnfinishedFile {
    fn publish(mut self, files: &LocalFiles, target: &Path) -> io::Result<()> {
        if let Some(path) = &self.0 {
            files.publish(path, target)?;
            self.0 = None;
        }
        Ok(())
    }
}

impl LocalWriter {
    pub(super) async fn write(&mut self, piece: &Bytes) -> Result<(), StorageError> {
        write_all(&mut self.file, piece).await
    }

    pub(super) async fn finish(self) -> Result<(), StorageError> {
        let Self { mut file, unfinished, target, files } = self;
        // Without this, an error of the last background write would be ignored.
        file.flush().await?;
        file.sync_all().await?;
        drop(file);
        blocking(move || unfinished.publish(&files, &target)).await
    }
}

async fn write_all(file: &mut tokio::fs::File, piece: &[u8]) -> Result<(), StorageError> {
    Ok(file.write_all(piece).await?)
}

type ReadState = Option<(Bytes, (tokio::fs::File, u64))>;

async fn read_piece(mut file: tokio::fs::File, remaining: u64) -> Result<ReadState, StorageError> {
    let wanted = usize::try_from(remaining).unwrap_or(usize::MAX).min(READ_BYTES);
    if wanted == 0 {
        return Ok(None);
    }
    let mut piece = BytesMut::with_capacity(wanted);
    let read = (&mut file).take(wanted as u64).read_buf(&mut piece).await?;
    if read == 0 {
        // The file was truncated while it was being read.
        return Err(StorageError::Unavailable(Box::new(io::Error::from(io::ErrorKind::UnexpectedEof))));
    }
    Ok(Some((piece.freeze(), (file, remaining.saturating_sub(read as u64)))))
}

async fn blocking<T: Send + 'static>(
    job: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, StorageError> {
    match tokio::task::spawn_blocking(job).await {
        Ok(result) => Ok(result?),
        Err(error) => Err(StorageError::Unavailable(Box::new(error))),
    }
}

fn list(root: &Path, folder: &str, count_max: usize) -> io::Result<Vec<FolderEntry>> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(root)?.take(count_max) {
        let entry = entry?;
        let (Ok(metadata), Ok(name)) = (entry.metadata(), entry.file_name().into_string()) else { continue };
        if metadata.is_file() {
            entries.push(FolderEntry {
                path: ObjectPath(format!("{folder}/{name}")),
                size_bytes: metadata.len(),
                modified: metadata.modified()?,
            });
        }
    }
    Ok(entries)
}

fn list_below(root: &Path, folder: &str, count_max: usize) -> io::Result<Vec<FolderEntry>> {
    let mut entries = Vec::new();
    // There is one folder for each pair of digits.
    for entry in fs::read_dir(root)?.take(256) {
        let Ok(name) = entry?.file_name().into_string() else { continue };
        let below = root.join(&name);
        let remaining = count_max.saturating_sub(entries.len());
        if remaining > 0 && below.is_dir() {
            entries.extend(list(&below, &format!("{folder}/{name}"), remaining)?);
        }
    }
    Ok(entries)
}

fn delete_unfinished(folder: &Path) -> io::Result<usize> {
    let mut removed = 0;
    for entry in fs::read_dir(folder)?.take(UNFINISHED_FILES_MAX) {
        fs::remove_file(entry?.path())?;
        removed += 1;
    }
    Ok(removed)
}

/// Makes the names in a folder durable. On other systems than Unix, this is neither possible nor necessary.
fn sync_folder(folder: &Path) -> io::Result<()> {
    if cfg!(unix) { fs::File::open(folder)?.sync_all() } else { Ok(()) }
}

#[cfg(test)]
mod tests;
