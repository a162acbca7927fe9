//! The data directory, which contains everything that must not be lost. A lock prevents two processes from using it.

use std::fs::{DirBuilder, File, OpenOptions, TryLockError};
use std::io;
use std::io::Write as _;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

/// The marker file of an incomplete restore.
pub const RESTORING: &str = "restoring";
/// Exists while the server fetches files from a backup.
pub const FETCHING_FILES: &str = "fetching-files.json";
/// Contains the time of the last backup, in milliseconds since 1970.
pub const LAST_BACKUP: &str = "last_backup";
/// The file in the data directory: a line with the authority's URL, then key and chain in PEM format. A single file is
/// replaced atomically.
pub const ACME_FILE: &str = "tls/acme.pem";

/// Why the data directory cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// Another process uses it.
    #[error(
        "the data directory {0} is in use by another process: stop the server first, or wait until the other \
         command has finished"
    )]
    Busy(PathBuf),
    /// It does not exist, and this command does not create it.
    #[error(
        "there is no data directory at {0}: start `alphorn serve` once, or specify the right one with --data-dir"
    )]
    Missing(PathBuf),
    /// A restore into it was interrupted.
    #[error(
        "the data directory {0} contains an incomplete restore: empty it and run `alphorn restore` again"
    )]
    Restoring(PathBuf),
    /// An operation failed.
    #[error("cannot {what} {path}: {source}")]
    System {
        /// The operation.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
}

/// The data directory, locked until this is dropped.
#[derive(Debug)]
pub struct DataDir {
    root: PathBuf,
    _lock: File,
}

fn io_error(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> DataDirError {
    let path = path.to_path_buf();
    move |source| DataDirError::System { what, path, source }
}

impl DataDir {
    /// Opens the data directory, and creates it if it does not exist.
    pub fn open_or_create(root: &Path) -> Result<Self, DataDirError> {
        make_private_folder(root)?;
        Self::open(root)
    }

    /// Opens an existing data directory.
    pub fn open(root: &Path) -> Result<Self, DataDirError> {
        if !root.is_dir() {
            return Err(DataDirError::Missing(root.to_path_buf()));
        }
        if root.join(RESTORING).exists() {
            return Err(DataDirError::Restoring(root.to_path_buf()));
        }
        Self::lock(root)
    }

    /// Opens a data directory, even if it is being restored.
    pub fn lock(root: &Path) -> Result<Self, DataDirError> {
        let path = root.join("lock");
        let mut options = OpenOptions::new();
        let lock = options.create(true).write(true).truncate(false).mode(0o600).open(&path);
        let lock = lock.map_err(io_error("open", &path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { root: root.to_path_buf(), _lock: lock }),
            Err(TryLockError::WouldBlock) => Err(DataDirError::Busy(root.to_path_buf())),
            Err(TryLockError::Error(error)) => Err(io_error("lock", &path)(error)),
        }
    }

    /// The path of the data directory.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the path of a file in it.
    pub fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }
}

/// Creates a directory that only its owner can access. The permissions of an existing one are restricted.
pub fn make_private_folder(path: &Path) -> Result<(), DataDirError> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
        .map_err(io_error("create the directory", path))?;
    let metadata = std::fs::metadata(path).map_err(io_error("read the metadata of", path))?;
    let mode = metadata.permissions().mode();
    if mode & 0o077 != 0 {
        let private = std::fs::Permissions::from_mode(mode & 0o700);
        std::fs::set_permissions(path, private).map_err(io_error("set the permissions of", path))?;
    }
    Ok(())
}

/// Writes a small file atomically, even if the process or machine crashes.
pub fn write_file(path: &Path, content: &[u8], mode: u32) -> Result<(), DataDirError> {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(".new");
    let temporary = PathBuf::from(temporary);
    match std::fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            return Err(io_error("remove", &temporary)(error));
        }
        _ => {}
    }
    let write = || -> io::Result<()> {
        let mut file = OpenOptions::new().create_new(true).write(true).mode(mode).open(&temporary)?;
        file.write_all(content)?;
        file.sync_all()?;
        std::fs::rename(&temporary, path)?;
        path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
    };
    write().map_err(io_error("write", path))
}

/// Returns the content of a small text file, if it exists.
pub fn read_text(path: &Path) -> Result<Option<String>, DataDirError> {
    match std::fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(io_error("read", path)(error)),
    }
}
