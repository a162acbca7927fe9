//! A local folder as a cache of a store that all nodes of a cluster share. An upload is acknowledged when both have it.
//! Files that another node stored are fetched when they are first requested.

use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::{
    BlobRead, ContentHash, ObjectPath, StorageError,
    local::{LocalFiles, LocalWriter},
};

/// Number of bytes that are fetched at once.
const PIECE_BYTES: usize = 128 * 1024;

/// Reads an object from the shared store.
pub type SharedStoreReader = Box<dyn AsyncRead + Send + Unpin>;

/// The store that all nodes of a cluster share. An object is either complete or does not exist.
pub trait SharedStore: std::fmt::Debug + Send + Sync + 'static {
    /// Stores the content of a file. Afterwards, the failure of a single node cannot lose it.
    fn put(&self, name: String, file: tokio::fs::File) -> BoxFuture<'static, Result<(), StorageError>>;

    /// Opens an object.
    fn get(&self, name: String) -> BoxFuture<'static, Result<SharedStoreReader, StorageError>>;

    /// The expected SHA-256 hash of an object, in hexadecimal digits; `None` if no upload with this name is known.
    fn expected_sha256(&self, name: &str) -> BoxFuture<'static, Option<String>>;

    /// Deletes an object. It is not an error if it does not exist.
    fn delete(&self, name: String) -> BoxFuture<'static, Result<(), StorageError>>;
}

/// The local folder and the shared store.
#[derive(Debug, Clone)]
pub(super) struct ReplicatedFiles {
    pub(super) files: LocalFiles,
    pub(super) shared: Arc<dyn SharedStore>,
}

impl ReplicatedFiles {
    pub(super) async fn begin(&self, path: &ObjectPath) -> Result<ReplicatedWriter, StorageError> {
        let local = self.files.begin(path).await?;
        Ok(ReplicatedWriter { local, path: path.clone(), files: self.clone() })
    }

    pub(super) async fn read(
        &self,
        path: &ObjectPath,
        range: Option<Range<u64>>,
    ) -> Result<BlobRead, StorageError> {
        match self.files.read(path, range.clone()).await {
            // Each node creates its own thumbnails.
            Err(StorageError::NotFound) if !path.is_thumbnail() => {
                self.fetch(path).await?;
                self.files.read(path, range).await
            }
            read => read,
        }
    }

    /// Ensures that both have an object. Returns true if it was copied.
    pub(super) async fn ensure_replicated(&self, path: &ObjectPath) -> Result<bool, StorageError> {
        let name = path.as_str().to_owned();
        let local = match self.files.open_file(path).await {
            Ok(file) => Some(file),
            Err(StorageError::NotFound) => None,
            Err(error) => return Err(error),
        };
        match (self.shared.get(name.clone()).await, local) {
            (Ok(_), Some(_)) => Ok(false),
            (Ok(_), None) => self.fetch(path).await.map(|()| true),
            (Err(StorageError::NotFound), Some(file)) => self.shared.put(name, file).await.map(|()| true),
            (Err(error), _) => Err(error),
        }
    }

    /// Copies an object from the shared store to the local folder. Others can write to the shared store, so the hash is
    /// verified.
    async fn fetch(&self, path: &ObjectPath) -> Result<(), StorageError> {
        let expected = self.shared.expected_sha256(path.as_str()).await.ok_or(StorageError::NotFound)?;
        self.fetch_with_hash(path, &expected).await
    }

    pub(super) async fn fetch_with_hash(
        &self,
        path: &ObjectPath,
        expected: &str,
    ) -> Result<(), StorageError> {
        let mut hasher = Sha256::new();
        let mut shared = self.shared.get(path.as_str().to_owned()).await?;
        let mut local = self.files.begin(path).await?;
        let mut piece = vec![0; PIECE_BYTES];
        loop {
            let count = shared.read(&mut piece).await?;
            let Some(read) = piece.get(..count).filter(|read| !read.is_empty()) else { break };
            hasher.update(read);
            local.write(&Bytes::copy_from_slice(read)).await?;
        }
        if ContentHash(hasher.finalize().into()).to_hex() != expected {
            tracing::error!(object = path.as_str(), "a file in the shared store differs from the upload");
            return Err(StorageError::Unavailable(
                "the file in the shared store differs from the upload".into(),
            ));
        }
        local.finish().await
    }

    pub(super) async fn delete(&self, path: &ObjectPath) -> Result<(), StorageError> {
        if !path.is_thumbnail() {
            self.shared.delete(path.as_str().to_owned()).await?;
        }
        self.files.delete(path).await
    }
}

/// Writes an upload to both.
pub(super) struct ReplicatedWriter {
    pub(super) local: LocalWriter,
    path: ObjectPath,
    files: ReplicatedFiles,
}

impl ReplicatedWriter {
    /// Makes the upload durable locally, and then in the shared store.
    pub(super) async fn finish(self) -> Result<(), StorageError> {
        let Self { local, path, files } = self;
        local.finish().await?;
        if path.is_thumbnail() {
            return Ok(());
        }
        let stored = match files.files.open_file(&path).await {
            Ok(file) => files.shared.put(path.as_str().to_owned(), file).await,
            Err(error) => Err(error),
        };
        if stored.is_err() {
            // The upload fails, so the local file is deleted. If this fails, garbage collection retries.
            let _result = files.files.delete(&path).await;
        }
        stored
    }
}
