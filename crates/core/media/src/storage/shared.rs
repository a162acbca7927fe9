//! The stores that all nodes share, and how files get there and back.
//!
//! The *home* of files is the current bucket, or else the log servers of a cluster, or else the local folder. An upload is
//! acknowledged when its home has it. A file that the local folder lacks is searched for in its home, in former homes, and in
//! the backup during a restore, and is verified with the hash in the log.

use std::{sync::Arc, time::Duration};

use bytes::{Bytes, BytesMut};
use futures_util::{StreamExt as _, future::BoxFuture, stream, stream::BoxStream};
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::{ObjectPath, PutError, Storage, StorageError, measure, write_body};
use crate::BlobKey;

type AnyStore = Arc<dyn SharedStore>;

/// Number of bytes that are fetched at once.
const PIECE_BYTES: usize = 128 * 1024;
/// A store that has lost a piece can wait for it forever.
const PIECE_TIMEOUT: Duration = Duration::from_secs(120);

/// Reads an object from a shared store.
pub type SharedStoreReader = Box<dyn AsyncRead + Send + Unpin>;

/// Returns the SHA-256 hash that the log has for a key, in hexadecimal digits; `None` if no upload has this key.
pub type MediaHashes =
    Arc<dyn Fn(String) -> BoxFuture<'static, Result<Option<String>, StorageError>> + Send + Sync>;

/// Returns those of the names of objects that no upload has.
pub type UnusedKeys =
    Arc<dyn Fn(Vec<String>) -> BoxFuture<'static, Result<Vec<String>, StorageError>> + Send + Sync>;

pub(super) fn no_hashes() -> MediaHashes {
    Arc::new(|_| Box::pin(async { Ok(None) }))
}

/// A store that all nodes share. An object is either complete or does not exist. Its name is a path that ends with its key.
pub trait SharedStore: std::fmt::Debug + Send + Sync + 'static {
    /// Stores the content of a file. Afterwards, the failure of a single node cannot lose it.
    fn put(&self, name: String, file: tokio::fs::File) -> BoxFuture<'static, Result<(), StorageError>>;

    /// Opens an object.
    fn get(&self, name: String) -> BoxFuture<'static, Result<SharedStoreReader, StorageError>>;

    /// Deletes an object. It is not an error if it does not exist.
    fn delete(&self, name: String) -> BoxFuture<'static, Result<(), StorageError>>;

    /// Returns true if an object exists.
    fn contains(&self, name: String) -> BoxFuture<'static, Result<bool, StorageError>> {
        let opened = self.get(name);

        Box::pin(async {
            match opened.await {
                Err(StorageError::NotFound) => Ok(false),
                opened => opened.map(|_| true),
            }
        })
    }

    /// Deletes the unused objects from before a time, and what interrupted uploads and deletions have left. Returns their number.
    fn sweep(&self, _before_ms: u64, _unused: UnusedKeys) -> BoxFuture<'static, Result<u64, StorageError>> {
        Box::pin(async { Ok(0) })
    }
}

/// The buckets that have files.
#[derive(Debug, Clone, Default)]
pub struct Buckets {
    /// The home of files.
    pub current: Option<Arc<dyn SharedStore>>,
    /// Those from which files are only read and deleted.
    pub former: Vec<Arc<dyn SharedStore>>,
}

impl Storage {
    /// Changes the home of new files.
    pub fn set_buckets(&self, buckets: Buckets) {
        *self.0.buckets.lock() = buckets;
    }

    /// Sets the backup from which missing files are fetched.
    pub fn set_backup(&self, backup: Option<Arc<dyn SharedStore>>) {
        *self.0.backup.lock() = backup;
    }

    /// Returns the store of the cluster's log servers.
    #[must_use]
    pub fn embedded(&self) -> Option<Arc<dyn SharedStore>> {
        self.0.embedded.clone()
    }

    /// `None` stands for the local folder.
    pub(super) fn home(&self) -> Option<Arc<dyn SharedStore>> {
        self.0.buckets.lock().current.clone().or_else(|| self.embedded())
    }

    /// Returns true if the home of files is a bucket.
    #[must_use]
    pub fn has_bucket(&self) -> bool {
        self.0.buckets.lock().current.is_some()
    }

    /// Returns the home and the other shared stores, as they are at one moment.
    fn home_and_others(&self) -> (Option<AnyStore>, Vec<AnyStore>) {
        let Buckets { current, former } = self.0.buckets.lock().clone();

        match current {
            Some(bucket) => (Some(bucket), self.embedded().into_iter().chain(former).collect()),
            None => (self.embedded(), former),
        }
    }

    /// Returns all shared stores, the home first.
    #[must_use]
    pub fn stores(&self) -> Vec<Arc<dyn SharedStore>> {
        let (home, others) = self.home_and_others();

        home.into_iter().chain(others).collect()
    }

    pub(super) async fn expected_hash(&self, path: &ObjectPath) -> Result<String, StorageError> {
        let key = path.key().ok_or(StorageError::NotFound)?;

        (self.0.hashes)(key.to_string()).await?.ok_or(StorageError::NotFound)
    }

    /// Gives a new file to its home. If that fails, the upload fails, and no copy remains.
    pub(super) async fn share_upload(&self, path: &ObjectPath, size_bytes: u64) -> Result<(), StorageError> {
        if self.home().is_none() {
            return Ok(());
        }
        self.0.growth.add(size_bytes);

        // A client that hangs up must not interrupt this, which would leave pieces without a name.
        let (storage, path) = (self.clone(), path.clone());
        let sharing = tokio::spawn(async move {
            let stored = storage.put_in_home(&path).await;
            if stored.is_err() {
                // If this fails too, garbage collection retries.
                let _result = storage.0.files.delete(&path).await;
            }
            stored
        });

        sharing.await.map_err(|error| StorageError::Unavailable(error.into()))?
    }

    /// Repeats it if the home has changed in the meantime, because a move does not know of this file yet.
    async fn put_in_home(&self, path: &ObjectPath) -> Result<(), StorageError> {
        let mut served: Option<AnyStore> = None;

        while let Some(home) =
            self.home().filter(|home| !served.as_ref().is_some_and(|last| Arc::ptr_eq(last, home)))
        {
            // The cache may have dropped the file since the former home has it.
            if served.is_some() && !self.0.files.contains(path).await? {
                return Err(StorageError::Unavailable(
                    "the store of files has changed during the upload".into(),
                ));
            }

            home.put(path.as_str().to_owned(), self.0.files.open_file(path).await?).await?;
            served = Some(home);
        }

        Ok(())
    }

    pub(super) async fn fetch_if_missing(&self, path: &ObjectPath) -> Result<(), StorageError> {
        let lock = self.0.fetching.of(path);
        let _guard = lock.lock().await;

        if self.0.files.contains(path).await? {
            return Ok(());
        }
        self.fetch(path).await
    }

    /// Copies a file to the local folder, where it replaces a damaged one.
    pub(super) async fn fetch(&self, path: &ObjectPath) -> Result<(), StorageError> {
        let mut sources = self.stores();
        sources.extend(self.0.backup.lock().clone());
        if sources.is_empty() {
            return Err(StorageError::NotFound);
        }

        self.fetch_from(sources, path, &self.expected_hash(path).await?).await
    }

    pub(super) async fn fetch_from(
        &self,
        sources: Vec<Arc<dyn SharedStore>>,
        path: &ObjectPath,
        sha256: &str,
    ) -> Result<(), StorageError> {
        // A file counts as lost only if every source has answered.
        let mut failure = StorageError::NotFound;
        for source in sources {
            match self.copy_from(&*source, path, sha256).await {
                Ok(()) => return Ok(()),
                Err(StorageError::NotFound) => {}
                Err(error) if matches!(failure, StorageError::NotFound | StorageError::Damaged) => {
                    failure = error;
                }
                Err(_) => {}
            }
        }

        Err(failure)
    }

    async fn copy_from(
        &self,
        source: &dyn SharedStore,
        path: &ObjectPath,
        sha256: &str,
    ) -> Result<(), StorageError> {
        let content = open(source, path).await?;
        let mut writer = self.0.files.begin(path).await?;
        let copied = write_body(&mut writer, content, u64::MAX).await.map_err(|error| match error {
            PutError::Body(error) | PutError::Storage(error) => error,
            PutError::TooLarge { .. } => StorageError::StorageFull,
        })?;

        if copied.sha256.to_hex() != sha256 {
            tracing::error!(object = path.as_str(), "a file in a shared store differs from the upload");
            return Err(StorageError::Damaged);
        }

        writer.finish().await?;
        self.0.growth.add(copied.size_bytes);
        Ok(())
    }

    /// Returns true if a store has a file as it was uploaded.
    pub(super) async fn has_intact(
        &self,
        store: &dyn SharedStore,
        path: &ObjectPath,
    ) -> Result<bool, StorageError> {
        let expected = self.expected_hash(path).await?;

        match async { measure(open(store, path).await?).await }.await {
            Err(StorageError::NotFound | StorageError::Damaged) => Ok(false),
            found => Ok(found?.sha256.to_hex() == expected),
        }
    }

    /// Gives a store a good copy of a file, and reads it back.
    pub(super) async fn copy_to(
        &self,
        store: &dyn SharedStore,
        path: &ObjectPath,
    ) -> Result<(), StorageError> {
        self.ensure_intact_copy(path).await?;
        let name = path.as_str().to_owned();
        store.put(name.clone(), self.0.files.open_file(path).await?).await?;

        if self.has_intact(store, path).await? {
            return Ok(());
        }

        // Otherwise the cache would take it for a reason to drop the good copy.
        store.delete(name).await?;
        Err(StorageError::Unavailable("the store returns another content than it was given".into()))
    }

    /// Ensures that a file is in its home. Returns true if it was copied.
    pub async fn bring_home(&self, key: &BlobKey) -> Result<bool, StorageError> {
        self.bring_to(self.home().as_deref(), key).await
    }

    async fn bring_to(&self, home: Option<&dyn SharedStore>, key: &BlobKey) -> Result<bool, StorageError> {
        let path = ObjectPath::original(key);

        match home {
            Some(home) if home.contains(path.as_str().to_owned()).await? => Ok(false),
            Some(home) => self.copy_to(home, &path).await.map(|()| true),
            None => self.make_local_copy(key).await,
        }
    }

    /// Ensures that a file is in its home, and deletes it from former ones. Returns true if that has changed anything.
    pub async fn move_home(&self, key: &BlobKey) -> Result<bool, StorageError> {
        let path = ObjectPath::original(key);
        let (home, others) = self.home_and_others();
        let mut has_changed = self.bring_to(home.as_deref(), key).await?;

        for former in others {
            if !former.contains(path.as_str().to_owned()).await? {
                continue;
            }

            // A copy that was there already may be from an interrupted attempt.
            match &home {
                _ if has_changed => {}
                Some(home) if self.has_intact(&**home, &path).await? => {}
                Some(home) => self.copy_to(&**home, &path).await?,
                None => self.ensure_intact_copy(&path).await?,
            }

            former.delete(path.as_str().to_owned()).await?;
            has_changed = true;
        }

        Ok(has_changed)
    }

    /// Ensures that the local folder has a file. Returns true if it was copied.
    pub async fn make_local_copy(&self, key: &BlobKey) -> Result<bool, StorageError> {
        let path = ObjectPath::original(key);
        if self.0.files.contains(&path).await? {
            return Ok(false);
        }

        self.fetch_if_missing(&path).await.map(|()| true)
    }
}

async fn open(
    store: &dyn SharedStore,
    path: &ObjectPath,
) -> Result<BoxStream<'static, Result<Bytes, StorageError>>, StorageError> {
    let reader = store.get(path.as_str().to_owned()).await?;

    let pieces = stream::try_unfold(reader, |mut reader| async move {
        let mut piece = BytesMut::with_capacity(PIECE_BYTES);
        let read = tokio::time::timeout(PIECE_TIMEOUT, reader.read_buf(&mut piece)).await;
        match read.unwrap_or_else(|elapsed| Err(elapsed.into())) {
            Ok(count) => Ok((count > 0).then(|| (piece.freeze(), reader))),
            Err(error) if error.kind() == std::io::ErrorKind::InvalidData => Err(StorageError::Damaged),
            Err(error) => Err(StorageError::Unavailable(error.into())),
        }
    });

    Ok(pieces.boxed())
}
