//! The media repository: storage and thumbnails.

use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use futures_util::{Stream, stream};

use crate::{
    BlobKey, BlobRead, ContentInfo, ImageFormat, ImageHeader, MediaConfig, PutError, StorageError,
    ThumbnailError, ThumbnailRequest,
    image_header::{detect_format, inspect_header},
    storage::{ObjectPath, PathLocks, Storage},
    thumbnail::{RenderResult, Workers, render},
};

/// The number of thumbnail folders. Each one has an equal share of the space.
const FOLDER_COUNT: u64 = 256;
/// Maximum number of thumbnails in a folder. All of them are listed whenever one is stored.
const FOLDER_ENTRIES_MAX: usize = 2048;

/// The response to a thumbnail request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Thumbnail {
    /// The original file. It must be served with the detected type, whatever type the uploader specified.
    Original(ImageFormat),
    /// A scaled image.
    Image {
        /// The format.
        format: ImageFormat,
        /// The encoded image.
        bytes: Bytes,
    },
}

/// Stores and reads uploads, and creates thumbnails.
#[derive(Debug, Clone)]
pub struct MediaRepository {
    storage: Storage,
    workers: Workers,
    config: Arc<MediaConfig>,
    /// Locks of thumbnails that are being created. Further requests for the same thumbnail wait for it.
    in_progress: Arc<PathLocks>,
}

impl MediaRepository {
    /// Creates a repository.
    #[must_use]
    pub fn new(storage: Storage, config: MediaConfig) -> Self {
        let workers =
            Workers::new(config.thumbnail_workers, config.thumbnail_queue_max, config.thumbnail_time_max());
        Self { storage, workers, config: Arc::new(config), in_progress: Arc::default() }
    }

    /// The configured limits.
    #[must_use]
    pub fn config(&self) -> &MediaConfig {
        &self.config
    }

    /// The storage, for backups and checks.
    #[must_use]
    pub fn storage(&self) -> &Storage {
        &self.storage
    }

    /// Stores an upload within the configured size limit. See [`Storage::put`].
    pub async fn put<S, E>(&self, key: &BlobKey, body: S) -> Result<ContentInfo, PutError<E>>
    where
        S: Stream<Item = Result<Bytes, E>> + Send,
    {
        self.storage.put(key, body, self.config.upload_size_bytes_max).await
    }

    /// Opens an upload, or a range of it.
    pub async fn read(&self, key: &BlobKey, range: Option<Range<u64>>) -> Result<BlobRead, StorageError> {
        self.storage.read(key, range).await
    }

    /// Deletes an upload and its thumbnails.
    pub async fn delete(&self, key: &BlobKey) -> Result<(), StorageError> {
        let deleted = self.storage.delete(key).await;
        let prefix = ObjectPath::thumbnail(key, "");
        for entry in self.storage.list(&ObjectPath::thumbnail_folder(key), FOLDER_ENTRIES_MAX).await? {
            if entry.path.as_str().starts_with(prefix.as_str()) {
                self.storage.delete_at(&entry.path).await?;
            }
        }
        deleted
    }

    /// Returns a stored thumbnail, or creates it.
    pub async fn thumbnail(
        &self,
        key: &BlobKey,
        request: ThumbnailRequest,
    ) -> Result<Thumbnail, ThumbnailError> {
        if request.animated()
            && let Some(format) = self.animated_original(key).await?
        {
            return Ok(Thumbnail::Original(format));
        }
        let variant = request.variant();
        let path = ObjectPath::thumbnail(key, &variant.name());
        if let Some(found) = self.cached(&path).await {
            return Ok(found);
        }
        self.workers
            .run(async |slot| {
                let lock = self.in_progress.of(&path);
                let _guard = lock.lock().await;
                if let Some(found) = self.cached(&path).await {
                    return Ok(found);
                }
                let worker = slot.worker().await?;
                let original = ObjectPath::original(key);
                let source =
                    self.storage.read_whole(&original, self.config.thumbnail_source_bytes_max).await?;
                let source = source.ok_or(ThumbnailError::TooLarge)?;
                let config = Arc::clone(&self.config);
                match worker.decode(move |cancel| render(&source, variant, &config, cancel)).await? {
                    RenderResult::Original(header) => Ok(Thumbnail::Original(header.format)),
                    RenderResult::Image(bytes) => self.store_thumbnail(key, &path, bytes.into()).await,
                }
            })
            .await
    }

    /// Small animated images are served unchanged, because scaling every frame costs more than it saves.
    async fn animated_original(&self, key: &BlobKey) -> Result<Option<ImageFormat>, ThumbnailError> {
        let bytes_max = self.config.animated_bytes_max;
        self.workers
            .run(async |slot| {
                // The worker also limits the memory for files.
                let _worker = slot.worker().await?;
                let source = self.storage.read_whole(&ObjectPath::original(key), bytes_max).await?;
                let header: Option<ImageHeader> = source.and_then(|source| inspect_header(&source).ok());
                Ok(header.filter(|header| header.animated).map(|header| header.format))
            })
            .await
    }

    /// Returns a stored thumbnail. One that cannot be read is created again.
    async fn cached(&self, path: &ObjectPath) -> Option<Thumbnail> {
        let bytes = self.storage.read_whole(path, self.folder_bytes_max()).await.ok()??;
        let format = detect_format(&bytes)?;
        Some(Thumbnail::Image { format, bytes: bytes.into() })
    }

    /// The space for one folder, which also limits the size of a thumbnail.
    fn folder_bytes_max(&self) -> u64 {
        self.config.thumbnail_cache_bytes_max / FOLDER_COUNT
    }

    /// Stores a thumbnail, unless it is so large that it would displace all others. The thumbnail is returned even if
    /// storing it fails, for example because the disk is full.
    async fn store_thumbnail(
        &self,
        key: &BlobKey,
        path: &ObjectPath,
        bytes: Bytes,
    ) -> Result<Thumbnail, ThumbnailError> {
        let format = detect_format(&bytes).ok_or(ThumbnailError::NotAnImage)?;
        if bytes.len() as u64 > self.folder_bytes_max() / 2 {
            return Ok(Thumbnail::Image { format, bytes });
        }
        let stored = async {
            self.evict_thumbnails(key, bytes.len() as u64).await?;
            let body = stream::iter([Ok::<_, StorageError>(bytes.clone())]);
            self.storage.put_at(path, body, self.folder_bytes_max()).await.map_err(|error| match error {
                PutError::Storage(error) | PutError::Body(error) => error,
                PutError::TooLarge { .. } => StorageError::StorageFull,
            })
        };
        if let Err(error) = stored.await {
            tracing::warn!(%error, "could not store a thumbnail");
        }
        Ok(Thumbnail::Image { format, bytes })
    }

    /// Deletes the oldest thumbnails of a folder until a new one fits.
    async fn evict_thumbnails(&self, key: &BlobKey, size_bytes: u64) -> Result<(), StorageError> {
        let mut entries = self.storage.list(&ObjectPath::thumbnail_folder(key), FOLDER_ENTRIES_MAX).await?;
        entries.sort_by_key(|entry| entry.modified);
        let mut used = entries.iter().fold(size_bytes, |sum, entry| sum.saturating_add(entry.size_bytes));
        let mut count = entries.len();
        for entry in entries {
            if used <= self.folder_bytes_max() && count < FOLDER_ENTRIES_MAX {
                break;
            }
            self.storage.delete_at(&entry.path).await?;
            used = used.saturating_sub(entry.size_bytes);
            count = count.saturating_sub(1);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
