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

/// The value of one key, with the revision that this follower knows.
pub struct Cursor {
    cursors: Arc<dyn Cursors>,
    key: &'static str,
    revision: u64,
}

impl Cursor {
    /// Loads a key. Returns its value too, if it has one.
    ///
    /// # Errors
    /// If the storage fails.
    pub async fn load(
        cursors: &Arc<dyn Cursors>,
        key: &'static str,
    ) -> Result<(Self, Option<String>), CursorError> {
        let (value, revision) = cursors.load(key).await?.unzip();
        Ok((Self { cursors: Arc::clone(cursors), key, revision: revision.unwrap_or(0) }, value))
    }

    /// Durably replaces the value.
    ///
    /// # Errors
    /// If the storage fails, or another follower has saved the key. The caller then loads it again.
    pub async fn save(&mut self, value: String) -> Result<(), CursorError> {
        self.revision = self.cursors.save(self.key, value, self.revision).await?;
        Ok(())
    }
}

/// Cursors in files of a folder, for a single server.
pub struct FileCursors {
    folder: Arc<Mutex<PathBuf>>,
    has_revisions: bool,
}

impl FileCursors {
    /// Uses a folder, which is created when it is needed.
    #[must_use]
    pub fn new(folder: PathBuf) -> Self {
        Self { folder: Arc::new(Mutex::new(folder)), has_revisions: true }
    }

    /// The same, for files whose released format is the bare value.
    #[must_use]
    pub fn without_revisions(folder: PathBuf) -> Self {
        Self { has_revisions: false, ..Self::new(folder) }
    }

    /// Runs one operation at a time. It continues if its caller is dropped.
    async fn with_file<T: Send + 'static>(
        &self,
        key: &str,
        operation: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, CursorError> {
        let (folder, key) = (Arc::clone(&self.folder), key.to_owned());
        let run = move || {
            let folder = folder.lock();
            operation(&folder.join(key))
        };
        Ok(tokio::task::spawn_blocking(run).await??)
    }
}

fn read_text(path: &Path) -> io::Result<Option<String>> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

fn read(path: &Path) -> io::Result<Option<(String, u64)>> {
    let Some(text) = read_text(path)? else { return Ok(None) };

    let found =
        text.split_once(' ').and_then(|(revision, value)| Some((value.to_owned(), revision.parse().ok()?)));
    if found.is_none() {
        tracing::warn!(file = %path.display(), "a cursor is damaged: its follower begins without one");
    }
    Ok(found)
}

fn write(path: &Path, value: &str, revision: u64) -> io::Result<u64> {
    if read(path)?.map_or(0, |(_, current)| current) != revision {
        return Err(io::Error::other("another follower has saved the cursor"));
    }
    write_text(path, &format!("{} {value}", revision + 1))?;
    Ok(revision + 1)
}

fn write_text(path: &Path, text: &str) -> io::Result<()> {
    let (folder, temporary) = (path.parent().unwrap_or(path), path.with_extension("new"));
    fs::create_dir_all(folder)?;
    let mut file = File::create(&temporary)?;
    file.write_all(text.as_bytes())?;
    file.sync_data()?;
    fs::rename(&temporary, path)?;
    File::open(folder)?.sync_all()
}

impl Cursors for FileCursors {
    fn load<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<Option<(String, u64)>, CursorError>> {
        let read =
            if self.has_revisions { read } else { |path: &Path| Ok(read_text(path)?.map(|text| (text, 0))) };
        self.with_file(key, read).boxed()
    }

    fn save<'a>(
        &'a self,
        key: &'a str,
        value: String,
        revision: u64,
    ) -> BoxFuture<'a, Result<u64, CursorError>> {
        let write = if self.has_revisions {
            write
        } else {
            |path: &Path, value: &str, _| write_text(path, value).map(|()| 0)
        };
        self.with_file(key, move |path| write(path, &value, revision)).boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_follower_that_was_replaced_cannot_save() {
        let folder = tempfile::tempdir().unwrap();
        let cursors: Arc<dyn Cursors> = Arc::new(FileCursors::new(folder.path().to_owned()));
        let (mut first, value) = Cursor::load(&cursors, "key").await.unwrap();
        assert_eq!(value, None);
        first.save("1".to_owned()).await.unwrap();

        let (mut second, value) = Cursor::load(&cursors, "key").await.unwrap();
        assert_eq!(value.as_deref(), Some("1"));
        second.save("2".to_owned()).await.unwrap();

        assert!(first.save("3".to_owned()).await.is_err());
    }
}
