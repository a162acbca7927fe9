//! Where followers of the log save how far they have come (decision 0006).

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::{Path, PathBuf},
    sync::Arc,
};

use futures_util::{FutureExt as _, future::BoxFuture};
use parking_lot::Mutex;

/// Why a cursor could not be loaded or saved.
pub type CursorError = Box<dyn std::error::Error + Send + Sync>;

/// Stores small values by key. Revisions keep a follower that was replaced from overwriting its successor's.
pub trait Cursors: Send + Sync + 'static {
    /// Returns a value and its revision, or `None` if it does not exist.
    fn load<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<Option<(String, u64)>, CursorError>>;

    /// Durably replaces the value of a revision, which is 0 for a new key. Returns the new revision.
    fn save<'a>(
        &'a self,
        key: &'a str,
        value: String,
        revision: u64,
    ) -> BoxFuture<'a, Result<u64, CursorError>>;
}

/// Cursors in files of a folder, for a single server.
pub struct FileCursors(Arc<Mutex<PathBuf>>);

impl FileCursors {
    /// Uses a folder, which is created when it is needed.
    #[must_use]
    pub fn new(folder: PathBuf) -> Self {
        Self(Arc::new(Mutex::new(folder)))
    }

    /// Runs one operation at a time. It continues if its caller is dropped.
    async fn with_file<T: Send + 'static>(
        &self,
        key: &str,
        operation: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, CursorError> {
        let (folder, key) = (Arc::clone(&self.0), key.to_owned());
        let run = move || {
            let folder = folder.lock();
            operation(&folder.join(key))
        };
        Ok(tokio::task::spawn_blocking(run).await??)
    }
}

fn read(path: &Path) -> io::Result<Option<(String, u64)>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(text
            .split_once(' ')
            .and_then(|(revision, value)| Some((value.to_owned(), revision.parse().ok()?)))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

fn write(path: &Path, value: &str, revision: u64) -> io::Result<u64> {
    if read(path)?.map_or(0, |(_, current)| current) != revision {
        return Err(io::Error::other("another follower has saved the cursor"));
    }
    let (folder, temporary) = (path.parent().unwrap_or(path), path.with_extension("new"));
    fs::create_dir_all(folder)?;
    let mut file = File::create(&temporary)?;
    file.write_all(format!("{} {value}", revision + 1).as_bytes())?;
    file.sync_data()?;
    fs::rename(&temporary, path)?;
    File::open(folder)?.sync_all()?;
    Ok(revision + 1)
}

impl Cursors for FileCursors {
    fn load<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<Option<(String, u64)>, CursorError>> {
        self.with_file(key, read).boxed()
    }

    fn save<'a>(
        &'a self,
        key: &'a str,
        value: String,
        revision: u64,
    ) -> BoxFuture<'a, Result<u64, CursorError>> {
        self.with_file(key, move |path| write(path, &value, revision)).boxed()
    }
}
