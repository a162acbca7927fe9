//! A folder, usually on another machine.

use std::{
    fs::{self, File, Permissions},
    io::{self, ErrorKind, Write as _},
    os::unix::fs::{MetadataExt as _, PermissionsExt as _},
    path::{Path, PathBuf},
    time::Duration,
};

use alphorn_model::{SystemEntropy, TimestampMs, secret};
use bytes::Bytes;
use tokio::sync::{Semaphore, oneshot};

use crate::{Layout, OBJECT_BYTES_MAX, Result, TargetError};

/// A network file system can block permanently. It gets threads of its own, instead of those that read from the store.
static THREADS: Semaphore = Semaphore::const_new(16);

const TIMEOUT: Duration = Duration::from_secs(60);

/// The start of the names of files that are being written.
const UNFINISHED: &str = ".unfinished-";

pub(super) struct Folder(PathBuf, Layout);

/// Gives a complete file its name. Returns false if another file keeps that name.
type Publish = fn(&Path, &Path) -> io::Result<bool>;

impl Folder {
    pub(super) fn new(location: &str, layout: Layout) -> Result<Self> {
        let path = PathBuf::from(location);
        if !path.is_absolute() {
            return Err(TargetError::invalid("expected an absolute path, or https://HOST/BUCKET"));
        }
        Ok(Self(path, layout))
    }

    async fn run<T: Send + 'static>(
        &self,
        operation: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T> {
        let root = self.0.clone();
        let work = async {
            let permit = THREADS.acquire().await.map_err(io::Error::other)?;
            let (sender, receiver) = oneshot::channel();
            let thread = std::thread::Builder::new().name("target".to_owned());
            thread.spawn(move || drop((sender.send(operation(&root)), permit)))?;
            receiver.await.map_err(io::Error::other)?
        };
        let result =
            tokio::time::timeout(TIMEOUT, work).await.unwrap_or_else(|_| Err(ErrorKind::TimedOut.into()));
        result.map_err(|error| TargetError::Failed(format!("{}: {error}", self.0.display())))
    }

    /// The folder must exist: below a mount point without its disk, objects would fill the server's own disk.
    pub(super) async fn claim(&self, marker: Bytes) -> Result<()> {
        let layout = self.1;
        self.run(move |root| {
            if !root.try_exists()? {
                return Err(io::Error::other("it does not exist: create it, or mount its disk"));
            }
            write(root, &root.join(layout.marker), &marker, layout.file_mode, rename)?;
            layout.open_folder.map_or(Ok(()), |name| create_folder(&root.join(name), 0o777))
        })
        .await
    }

    pub(super) async fn store(&self, name: &str, content: Bytes, publish: Publish) -> Result<bool> {
        let (name, Layout { marker, file_mode, folder_mode, .. }) = (PathBuf::from(name), self.1);
        self.run(move |root| {
            if !root.join(marker).try_exists()? {
                return Err(io::Error::other(format!("it lacks {marker}: is its disk mounted?")));
            }
            let mut folder = root.to_owned();
            let mut top = None;
            for part in name.parent().into_iter().flatten() {
                folder.push(part);
                create_folder(&folder, folder_mode)?;
                top.get_or_insert_with(|| folder.clone());
            }
            write(top.as_deref().unwrap_or(root), &root.join(&name), &content, file_mode, publish)
        })
        .await
    }

    pub(super) async fn get(&self, name: &str) -> Result<Option<Bytes>> {
        let name = name.to_owned();
        self.run(move |root| {
            let path = root.join(&name);
            let Some(found) = unless_missing(fs::symlink_metadata(&path))? else { return Ok(None) };
            if !found.is_file() || found.len() > OBJECT_BYTES_MAX as u64 {
                // Nothing valid is empty, so the caller reports it.
                return Ok(Some(Bytes::new()));
            }
            Ok(unless_missing(fs::read(path))?.map(Bytes::from))
        })
        .await
    }

    pub(super) async fn exists(&self, name: &str) -> Result<bool> {
        let name = name.to_owned();
        self.run(move |root| root.join(name).try_exists()).await
    }

    pub(super) async fn list(&self, folder: &str) -> Result<Vec<String>> {
        let folder = folder.to_owned();
        self.run(move |root| {
            let entries = unless_missing(fs::read_dir(root.join(folder)))?.into_iter().flatten();
            entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
        })
        .await
    }

    pub(super) async fn delete(&self, name: &str) -> Result<()> {
        let name = name.to_owned();
        self.run(move |root| {
            let path = root.join(&name);
            unless_missing(fs::remove_file(&path))?;
            if let Some(folder) = path.parent().filter(|_| name.matches('/').count() > 1) {
                // This fails unless it is empty.
                drop(fs::remove_dir(folder));
            }
            Ok(())
        })
        .await
    }

    pub(super) async fn delete_unfinished(&self, before: TimestampMs) -> Result<()> {
        // The times of files do not follow the clock of a test.
        let before = before.saturating_sub(alphorn_model::cluster_time::skipped_ms());

        self.run(move |root| {
            // Other folders, such as `lost+found`, may not be readable.
            let folders = fs::read_dir(root)?.flatten().filter_map(|top| fs::read_dir(top.path()).ok());
            for entry in folders.flatten().flatten() {
                let is_old = |found: fs::Metadata| found.mtime().unsigned_abs() < before / 1_000;
                if entry.file_name().to_string_lossy().starts_with(UNFINISHED)
                    && entry.metadata().is_ok_and(is_old)
                {
                    unless_missing(fs::remove_file(entry.path()))?;
                }
            }
            Ok(())
        })
        .await
    }
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

fn create_folder(path: &Path, mode: u32) -> io::Result<()> {
    match fs::create_dir(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(()),
        created => created?,
    }
    // Some network file systems have no permissions.
    drop(fs::set_permissions(path, Permissions::from_mode(mode)));
    sync_parent(path)
}

fn sync_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
}

/// Replaces another file with that name.
pub(super) fn rename(temporary: &Path, path: &Path) -> io::Result<bool> {
    fs::rename(temporary, path).map(|()| true)
}

/// Never replaces a file, also if another machine writes at the same time.
pub(super) fn link(temporary: &Path, path: &Path) -> io::Result<bool> {
    match fs::hard_link(temporary, path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
        linked => linked.map(|()| true),
    }
}

/// Writes a file in `scratch`, and moves it to its path.
fn write(scratch: &Path, path: &Path, content: &[u8], mode: u32, publish: Publish) -> io::Result<bool> {
    let temporary = scratch.join(format!("{UNFINISHED}{}", secret::alphanumeric(&SystemEntropy, 12)));
    let written = File::create_new(&temporary).and_then(|mut file| {
        drop(file.set_permissions(Permissions::from_mode(mode)));
        file.write_all(content)?;
        file.sync_all()?;
        publish(&temporary, path)
    });
    drop(fs::remove_file(&temporary));
    written.and_then(|is_new| sync_parent(path).map(|()| is_new))
}
