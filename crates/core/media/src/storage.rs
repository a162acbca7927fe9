//! Stores files in a local folder. That is their home on a single server. If their home is a [`SharedStore`], such as the log
//! servers of a cluster or a bucket, the folder is a cache.

mod cache;
mod local;
mod parts;
mod shared;
mod verify;

use std::{
    collections::{BTreeSet, HashMap},
    io,
    ops::Range,
    path::Path,
    sync::{Arc, Weak},
    time::SystemTime,
};

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream::BoxStream};
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};

use self::local::{LocalFiles, LocalWriter};
use crate::blob_key::BlobKey;

pub use parts::UploadPart;
pub use shared::{Buckets, MediaHashes, SharedStore, SharedStoreReader, UnusedKeys};

/// How often one read fetches a file.
const FETCHES_MAX: usize = 3;

/// Why a storage operation failed.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The file does not exist.
    #[error("file not found in the media storage")]
    NotFound,
    /// The storage is full. Files can still be read.
    #[error("media storage is full")]
    StorageFull,
    /// The space that files may take is used up.
    #[error("the space for files is used up")]
    NoRoom,
    /// The content differs from the upload.
    #[error("its content was modified")]
    Damaged,
    /// The requested range exceeds the file, or the file is shorter than its metadata says.
    #[error("range exceeds the stored {size_bytes} bytes")]
    OutOfRange {
        /// The size of the stored file in bytes.
        size_bytes: u64,
    },
    /// The storage does not respond or fails.
    #[error("media storage failed: {0}")]
    Unavailable(Box<dyn std::error::Error + Send + Sync>),
}

impl From<io::Error> for StorageError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::NotFound => Self::NotFound,
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::StorageFull,
            _ => Self::Unavailable(Box::new(error)),
        }
    }
}

/// Why an upload was not stored. No part of it remains.
#[derive(Debug, thiserror::Error)]
pub enum PutError<E> {
    /// The content exceeds the size limit.
    #[error("content is larger than {size_bytes_max} bytes")]
    TooLarge {
        /// The limit in bytes.
        size_bytes_max: u64,
    },
    /// The sender closed the connection or failed.
    #[error("content could not be read")]
    Body(#[source] E),
    /// The storage failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

/// The SHA-256 hash of stored content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ContentHash(pub [u8; 32]);

impl ContentHash {
    /// The hash in lowercase hexadecimal digits.
    #[must_use]
    pub fn to_hex(self) -> String {
        hex::encode(self.0)
    }
}

/// The size and hash of stored content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContentInfo {
    /// The size in bytes.
    pub size_bytes: u64,
    /// The hash.
    pub sha256: ContentHash,
}

/// An opened file.
pub struct BlobRead {
    /// The size of the whole file in bytes, whatever range was requested.
    pub size_bytes: u64,
    /// The content of the range. After an error, the response must be aborted.
    pub stream: BoxStream<'static, Result<Bytes, StorageError>>,
}

/// A stored upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredBlob {
    /// The key.
    pub key: BlobKey,
    /// When it was stored, in milliseconds since the Unix epoch.
    pub modified_ms: u64,
}

/// An entry of a folder.
#[derive(Debug, Clone)]
pub(crate) struct FolderEntry {
    pub(crate) path: ObjectPath,
    pub(crate) size_bytes: u64,
    pub(crate) modified: SystemTime,
}

/// The path of a stored file. It never contains untrusted input.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct ObjectPath(String);

impl ObjectPath {
    /// The path of an upload.
    pub(crate) fn original(key: &BlobKey) -> Self {
        Self(format!("{}/{}/{key}", key.shard(), key.subshard()))
    }

    /// The path of a thumbnail. `variant` must not be untrusted input.
    pub(crate) fn thumbnail(key: &BlobKey, variant: &str) -> Self {
        Self(format!("{}/{key}-{variant}", Self::thumbnail_folder(key)))
    }

    /// The folder with a 256th of all thumbnails.
    pub(crate) fn thumbnail_folder(key: &BlobKey) -> String {
        format!("thumbnails/{}", key.shard())
    }

    /// The key, if this is the path of an upload.
    pub(crate) fn key(&self) -> Option<BlobKey> {
        BlobKey::of_name(&self.0)
    }

    pub(crate) fn is_thumbnail(&self) -> bool {
        self.0.starts_with("thumbnails/")
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

/// The media storage of this server. Cheap to clone.
#[derive(Clone)]
pub struct Storage(Arc<Inner>);

struct Inner {
    files: LocalFiles,
    /// The log servers of a cluster.
    embedded: Option<Arc<dyn SharedStore>>,
    hashes: MediaHashes,
    buckets: Mutex<Buckets>,
    /// The backup, while files are restored from it.
    backup: Mutex<Option<Arc<dyn SharedStore>>>,
    /// Further requests for a file that is being fetched wait for it.
    fetching: PathLocks,
    growth: cache::Growth,
    /// Files of which no good copy was found.
    lost: Mutex<BTreeSet<BlobKey>>,
}

impl std::fmt::Debug for Storage {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_tuple("Storage").field(&self.0.files).finish()
    }
}

/// A lock for each path. Unused ones are removed, so there are never more locks than waiting requests.
#[derive(Debug, Default)]
pub(crate) struct PathLocks(pub(crate) Mutex<HashMap<ObjectPath, Weak<tokio::sync::Mutex<()>>>>);

impl PathLocks {
    pub(crate) fn of(&self, path: &ObjectPath) -> Arc<tokio::sync::Mutex<()>> {
        let mut locks = self.0.lock();
        locks.retain(|_, lock| lock.strong_count() > 0);
        if let Some(lock) = locks.get(path).and_then(Weak::upgrade) {
            return lock;
        }

        let lock = Arc::default();
        locks.insert(path.clone(), Arc::downgrade(&lock));
        lock
    }
}

impl Storage {
    fn new(files: LocalFiles, embedded: Option<Arc<dyn SharedStore>>, hashes: MediaHashes) -> Self {
        Self(Arc::new(Inner {
            files,
            embedded,
            hashes,
            buckets: Mutex::default(),
            backup: Mutex::default(),
            fetching: PathLocks::default(),
            growth: cache::Growth::default(),
            lost: Mutex::default(),
        }))
    }

    /// Opens a local folder, or creates it, and deletes unfinished uploads that remained after a crash. `embedded` is the store
    /// of a cluster. Files that come from elsewhere are verified with `hashes`.
    pub fn open(
        folder: &Path,
        embedded: Option<Arc<dyn SharedStore>>,
        hashes: MediaHashes,
    ) -> Result<Self, StorageError> {
        Ok(Self::new(LocalFiles::open(folder)?, embedded, hashes))
    }

    /// Like [`Storage::open`], for the local folder alone.
    pub fn open_local(folder: &Path) -> Result<Self, StorageError> {
        Self::open(folder, None, shared::no_hashes())
    }

    /// Opens a local folder for reading, without changing anything in it. Another process may be using it.
    #[must_use]
    pub fn open_local_read_only(folder: &Path) -> Self {
        Self::new(LocalFiles::open_read_only(folder), None, shared::no_hashes())
    }

    /// Stores a body that is received as a stream, and computes its hash. Only one piece is held in memory, and the
    /// upload is aborted as soon as it exceeds `size_bytes_max`. When this function returns, the content is durable;
    /// before, it is not visible to readers.
    pub async fn put<S, E>(
        &self,
        key: &BlobKey,
        body: S,
        size_bytes_max: u64,
    ) -> Result<ContentInfo, PutError<E>>
    where
        S: Stream<Item = Result<Bytes, E>> + Send,
    {
        self.put_at(&ObjectPath::original(key), body, size_bytes_max).await
    }

    pub(crate) async fn put_at<S, E>(
        &self,
        path: &ObjectPath,
        body: S,
        size_bytes_max: u64,
    ) -> Result<ContentInfo, PutError<E>>
    where
        S: Stream<Item = Result<Bytes, E>> + Send,
    {
        // Dropping the writer deletes its file.
        let mut writer = self.0.files.begin(path).await.map_err(to_write_error)?;
        let stored = write_body(&mut writer, body, size_bytes_max).await?;
        writer.finish().await.map_err(to_write_error)?;

        // Each node creates its own thumbnails.
        if !path.is_thumbnail() {
            self.share_upload(path, stored.size_bytes).await.map_err(to_write_error)?;
        }

        Ok(stored)
    }

    /// Opens an upload, or a range of it.
    pub async fn read(&self, key: &BlobKey, range: Option<Range<u64>>) -> Result<BlobRead, StorageError> {
        self.read_at(&ObjectPath::original(key), range).await
    }

    pub(crate) async fn read_at(
        &self,
        path: &ObjectPath,
        range: Option<Range<u64>>,
    ) -> Result<BlobRead, StorageError> {
        // A small cache can drop a copy between fetching and opening it.
        for _ in 0..FETCHES_MAX {
            match self.0.files.read(path, range.clone()).await {
                Err(StorageError::NotFound) if !path.is_thumbnail() => self.fetch_if_missing(path).await?,
                read => return read,
            }
        }

        self.0.files.read(path, range).await
    }

    /// Reads a whole file into memory. Returns `None` if it exceeds the limit.
    pub(crate) async fn read_whole(
        &self,
        path: &ObjectPath,
        size_bytes_max: u64,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let mut read = self.read_at(path, None).await?;
        let Ok(size) = usize::try_from(read.size_bytes) else { return Ok(None) };
        if read.size_bytes > size_bytes_max {
            return Ok(None);
        }
        let mut bytes = Vec::with_capacity(size);
        while let Some(piece) = read.stream.next().await {
            bytes.extend_from_slice(&piece?);
        }
        Ok(Some(bytes))
    }

    /// Deletes an upload. It is not an error if it does not exist.
    pub async fn delete(&self, key: &BlobKey) -> Result<(), StorageError> {
        self.delete_at(&ObjectPath::original(key)).await
    }

    pub(crate) async fn delete_at(&self, path: &ObjectPath) -> Result<(), StorageError> {
        // A store that fails must not keep the other copies.
        let mut result = match self.0.files.delete(path).await {
            Err(StorageError::NotFound) => Ok(()),
            other => other,
        };

        for store in self.stores().into_iter().filter(|_| !path.is_thumbnail()) {
            result = result.and(store.delete(path.as_str().to_owned()).await);
        }

        result
    }

    /// Lists at most `count_max` files in a folder, without its subfolders.
    pub(crate) async fn list(
        &self,
        folder: &str,
        count_max: usize,
    ) -> Result<Vec<FolderEntry>, StorageError> {
        self.0.files.list(folder, count_max).await
    }

    /// Lists at most `count_max` uploads in the local folder, of one of 256 equal shards.
    pub async fn list_blobs(&self, shard: u8, count_max: usize) -> Result<Vec<StoredBlob>, StorageError> {
        let listed = self.0.files.list_below(&hex::encode([shard]), count_max).await?;
        let blobs = listed.into_iter().filter_map(|entry| {
            let key = entry.path.key()?;
            let age = entry.modified.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            let modified_ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
            Some(StoredBlob { key, modified_ms })
        });
        Ok(blobs.collect())
    }

    /// Reads an upload and returns its size and hash, for integrity checks and verified restores.
    pub async fn measure(&self, key: &BlobKey) -> Result<ContentInfo, StorageError> {
        measure(self.read(key, None).await?.stream).await
    }
}

async fn measure(
    mut pieces: impl Stream<Item = Result<Bytes, StorageError>> + Unpin,
) -> Result<ContentInfo, StorageError> {
    let (mut hasher, mut size_bytes) = (Sha256::new(), 0_u64);
    while let Some(piece) = pieces.next().await {
        let piece = piece?;
        size_bytes = size_bytes.saturating_add(piece_bytes(&piece));
        hasher.update(&piece);
    }
    Ok(ContentInfo { size_bytes, sha256: ContentHash(hasher.finalize().into()) })
}

/// When writing fails because something does not exist, it is the storage's folder that is missing.
fn to_write_error(error: StorageError) -> StorageError {
    match error {
        StorageError::NotFound => StorageError::Unavailable("the media folder does not exist".into()),
        other => other,
    }
}

async fn write_body<S, E>(
    writer: &mut LocalWriter,
    body: S,
    size_bytes_max: u64,
) -> Result<ContentInfo, PutError<E>>
where
    S: Stream<Item = Result<Bytes, E>> + Send,
{
    let mut body = std::pin::pin!(body);
    let (mut hasher, mut size_bytes) = (Sha256::new(), 0_u64);
    while let Some(piece) = body.next().await {
        let piece = piece.map_err(PutError::Body)?;
        size_bytes = size_bytes.saturating_add(piece_bytes(&piece));
        if size_bytes > size_bytes_max {
            return Err(PutError::TooLarge { size_bytes_max });
        }
        hasher.update(&piece);
        writer.write(&piece).await?;
    }
    Ok(ContentInfo { size_bytes, sha256: ContentHash(hasher.finalize().into()) })
}

fn piece_bytes(piece: &Bytes) -> u64 {
    u64::try_from(piece.len()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
