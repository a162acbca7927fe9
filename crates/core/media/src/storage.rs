//! Stores files in a local folder, or in any store that the `object_store` crate supports.
//!
//! The local folder has its own implementation, although `object_store` supports local file systems, too. Unfinished
//! uploads must be in one folder, so that deleting them at start is limited work (`object_store` writes them next to
//! their targets). A folder that a concurrent upload has just created must be durable before the response is sent. And
//! a full disk must be distinguished from other failures.

mod local;
#[cfg(feature = "object-store")]
mod objects;
mod parts;
mod replicated;

use std::{io, ops::Range, path::Path, time::SystemTime};

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream::BoxStream};
use sha2::{Digest as _, Sha256};

use crate::blob_key::BlobKey;

pub use parts::UploadPart;
pub use replicated::{SharedStore, SharedStoreReader};

/// Why a storage operation failed.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The file does not exist.
    #[error("file not found in the media storage")]
    NotFound,
    /// The storage is full. Files can still be read.
    #[error("media storage is full")]
    StorageFull,
    /// The requested range exceeds the file, or the file is shorter than its metadata says.
    #[error("range exceeds the stored {size_bytes} bytes")]
    OutOfRange {
        /// The size of the stored file in bytes.
        size_bytes: u64,
    },
    /// The storage does not respond or fails.
    #[error("media storage failed")]
    Unavailable(#[source] Box<dyn std::error::Error + Send + Sync>),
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

    pub(crate) fn is_thumbnail(&self) -> bool {
        self.0.starts_with("thumbnails/")
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

/// The media storage of this server.
#[derive(Debug, Clone)]
pub struct Storage(Backend);

#[derive(Debug, Clone)]
enum Backend {
    Local(local::LocalFiles),
    Replicated(replicated::ReplicatedFiles),
    #[cfg(feature = "object-store")]
    Objects(objects::Objects),
}

enum Writer {
    Local(local::LocalWriter),
    Replicated(replicated::ReplicatedWriter),
    #[cfg(feature = "object-store")]
    Objects(objects::ObjectWriter),
}

impl Storage {
    /// Opens a local folder, or creates it, and deletes unfinished uploads that remained after a crash.
    pub fn open_local(folder: &Path) -> Result<Self, StorageError> {
        Ok(Self(Backend::Local(local::LocalFiles::open(folder)?)))
    }

    /// Opens a local folder for reading, without changing anything in it. Another process may be using it.
    #[must_use]
    pub fn open_local_read_only(folder: &Path) -> Self {
        Self(Backend::Local(local::LocalFiles::open_read_only(folder)))
    }

    /// Opens a local folder as a cache of a store that all nodes of a cluster share.
    pub fn replicated(folder: &Path, shared: std::sync::Arc<dyn SharedStore>) -> Result<Self, StorageError> {
        let files = local::LocalFiles::open(folder)?;
        Ok(Self(Backend::Replicated(replicated::ReplicatedFiles { files, shared })))
    }

    /// Uses any store that the `object_store` crate supports.
    #[cfg(feature = "object-store")]
    #[must_use]
    pub fn from_object_store(store: std::sync::Arc<dyn object_store::ObjectStore>) -> Self {
        Self(Backend::Objects(objects::Objects::new(store)))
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
        let mut writer = self.begin(path).await.map_err(to_write_error)?;
        match write_body(&mut writer, body, size_bytes_max).await {
            Ok(stored) => {
                writer.finish().await.map_err(to_write_error)?;
                Ok(stored)
            }
            Err(error) => {
                writer.abort().await;
                Err(error)
            }
        }
    }

    async fn begin(&self, path: &ObjectPath) -> Result<Writer, StorageError> {
        match &self.0 {
            Backend::Local(files) => Ok(Writer::Local(files.begin(path).await?)),
            Backend::Replicated(files) => Ok(Writer::Replicated(files.begin(path).await?)),
            #[cfg(feature = "object-store")]
            Backend::Objects(objects) => Ok(Writer::Objects(objects.begin(path))),
        }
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
        match &self.0 {
            Backend::Local(files) => files.read(path, range).await,
            Backend::Replicated(files) => files.read(path, range).await,
            #[cfg(feature = "object-store")]
            Backend::Objects(objects) => objects.read(path, range).await,
        }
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
        let result = match &self.0 {
            Backend::Local(files) => files.delete(path).await,
            Backend::Replicated(files) => files.delete(path).await,
            #[cfg(feature = "object-store")]
            Backend::Objects(objects) => objects.delete(path).await,
        };
        match result {
            Err(StorageError::NotFound) => Ok(()),
            other => other,
        }
    }

    /// Lists at most `count_max` files in a folder, without its subfolders.
    pub(crate) async fn list(
        &self,
        folder: &str,
        count_max: usize,
    ) -> Result<Vec<FolderEntry>, StorageError> {
        match &self.0 {
            Backend::Local(files) => files.list(folder, count_max).await,
            Backend::Replicated(replicated) => replicated.files.list(folder, count_max).await,
            #[cfg(feature = "object-store")]
            Backend::Objects(objects) => objects.list(folder, count_max).await,
        }
    }

    /// Lists at most `count_max` uploads of one of 256 equal shards.
    pub async fn list_blobs(&self, shard: u8, count_max: usize) -> Result<Vec<StoredBlob>, StorageError> {
        let folder = hex::encode([shard]);
        let listed = match &self.0 {
            Backend::Local(files) => files.list_below(&folder, count_max).await?,
            Backend::Replicated(replicated) => replicated.files.list_below(&folder, count_max).await?,
            #[cfg(feature = "object-store")]
            Backend::Objects(objects) => objects.list(&folder, count_max).await?,
        };
        let blobs = listed.into_iter().filter_map(|entry| {
            let key = BlobKey::parse(entry.path.as_str().rsplit('/').next()?).ok()?;
            let age = entry.modified.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            let modified_ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
            Some(StoredBlob { key, modified_ms })
        });
        Ok(blobs.collect())
    }

    /// Ensures that an upload exists both in the local folder and in the store that all nodes share, if there is one.
    /// Returns true if it was copied.
    pub async fn ensure_replicated(&self, key: &BlobKey) -> Result<bool, StorageError> {
        match &self.0 {
            Backend::Replicated(files) => files.ensure_replicated(&ObjectPath::original(key)).await,
            _ => Ok(false),
        }
    }

    /// Reads an upload and returns its size and hash, for integrity checks and verified restores.
    pub async fn measure(&self, key: &BlobKey) -> Result<ContentInfo, StorageError> {
        let mut read = self.read(key, None).await?;
        let (mut hasher, mut size_bytes) = (Sha256::new(), 0_u64);
        while let Some(piece) = read.stream.next().await {
            let piece = piece?;
            size_bytes = size_bytes.saturating_add(piece_bytes(&piece));
            hasher.update(&piece);
        }
        Ok(ContentInfo { size_bytes, sha256: ContentHash(hasher.finalize().into()) })
    }
}

/// When writing fails because something does not exist, it is the storage's folder that is missing.
fn to_write_error(error: StorageError) -> StorageError {
    match error {
        StorageError::NotFound => StorageError::Unavailable("the media folder does not exist".into()),
        other => other,
    }
}

async fn write_body<S, E>(
    writer: &mut Writer,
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
        writer.write(piece).await?;
    }
    Ok(ContentInfo { size_bytes, sha256: ContentHash(hasher.finalize().into()) })
}

fn piece_bytes(piece: &Bytes) -> u64 {
    u64::try_from(piece.len()).unwrap_or(u64::MAX)
}

impl Writer {
    async fn write(&mut self, piece: Bytes) -> Result<(), StorageError> {
        match self {
            Self::Local(writer) => writer.write(&piece).await,
            Self::Replicated(writer) => writer.local.write(&piece).await,
            #[cfg(feature = "object-store")]
            Self::Objects(writer) => writer.write(piece).await,
        }
    }

    async fn finish(self) -> Result<(), StorageError> {
        match self {
            Self::Local(writer) => writer.finish().await,
            Self::Replicated(writer) => writer.finish().await,
            #[cfg(feature = "object-store")]
            Self::Objects(writer) => writer.finish().await,
        }
    }

    async fn abort(self) {
        match self {
            // Dropping the writer deletes its file.
            Self::Local(writer) => drop(writer),
            Self::Replicated(writer) => drop(writer),
            #[cfg(feature = "object-store")]
            Self::Objects(writer) => writer.abort().await,
        }
    }
}

#[cfg(test)]
mod tests;
