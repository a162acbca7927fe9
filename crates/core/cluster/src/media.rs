//! Uploaded files that all nodes share, in an object store of NATS with as many replicas as the log.

mod space;
mod sweep;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use alphorn_log::jetstream::{Names, media_config};
use alphorn_media::storage::{SharedStore, SharedStoreReader, StorageError, UnusedKeys};
use async_nats::Client;
use async_nats::jetstream::consumer::push::OrderedConfig;
use async_nats::jetstream::context::GetStreamErrorKind;
use async_nats::jetstream::object_store::{
    DeleteErrorKind, GetErrorKind, InfoErrorKind, ObjectInfo, ObjectMetadata, ObjectStore,
};
use async_nats::jetstream::stream::DirectGetErrorKind;
use async_nats::jetstream::{self, ErrorCode};
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, StreamExt as _};
use tokio::sync::OnceCell;
use tokio_util::io::StreamReader;

pub use self::space::{FileSpace, file_share_of};
use crate::Members;

/// Timeout for opening or deleting an object, and for storing one in addition to the time for its bytes.
const OBJECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Minimum speed at which an object is stored.
const BYTES_PER_SECOND_MIN: u64 = 1 << 20;

/// Most descriptions of objects that a standby site examines at a time.
const DESCRIPTIONS_MAX: usize = 50_000;

/// The object store of a cluster. It is created on first use.
#[derive(Debug, Clone)]
pub struct SharedMedia(Arc<Inner>);

struct Inner {
    client: Client,
    names: Names,
    /// Knows the size of the log servers, if Alphorn manages them.
    members: Option<Members>,
    /// The size of the files that this node is storing.
    arriving_bytes: AtomicU64,
    store: OnceCell<ObjectStore>,
}

impl std::fmt::Debug for Inner {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Inner").field("store", &self.store.initialized()).finish_non_exhaustive()
    }
}

fn failed(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> StorageError {
    StorageError::Unavailable(error.into())
}

async fn with_timeout<T>(
    limit: Duration,
    operation: impl Future<Output = Result<T, StorageError>>,
) -> Result<T, StorageError> {
    tokio::time::timeout(limit, operation).await.unwrap_or_else(|error| Err(failed(error)))
}

impl SharedMedia {
    /// Creates a handle without connecting.
    pub fn new(client: Client, names: Names, members: Option<Members>) -> Self {
        Self(Arc::new(Inner {
            client,
            names,
            members,
            arriving_bytes: AtomicU64::new(0),
            store: OnceCell::new(),
        }))
    }

    async fn store(&self) -> Result<&ObjectStore, StorageError> {
        self.0.store.get_or_try_init(|| self.open()).await
    }

    async fn open(&self) -> Result<ObjectStore, StorageError> {
        let Inner { client, names, .. } = &*self.0;
        let bucket = names.media_bucket();
        let context = jetstream::new(client.clone());
        let found = context.get_stream(names.media_stream()).await;
        let missing = match found {
            Ok(_) => false,
            Err(error) => match error.kind() {
                GetStreamErrorKind::JetStream(error) if error.error_code() == ErrorCode::STREAM_NOT_FOUND => {
                    true
                }
                _ => return Err(failed(error)),
            },
        };
        if !missing {
            return context.get_object_store(&bucket).await.map_err(failed);
        }
        let mut log = context.get_stream(names.stream()).await.map_err(failed)?;
        let num_replicas = log.info().await.map_err(failed)?.config.num_replicas;
        context.create_object_store(media_config(names, num_replicas)).await.map_err(failed)
    }
}

impl SharedMedia {
    /// Reads an object that was mirrored from another site. The object names the bucket of that site, but its chunks are in
    /// the bucket of this one.
    async fn read_mirrored(&self, info: &ObjectInfo) -> Result<SharedStoreReader, StorageError> {
        let Inner { client, names, .. } = &*self.0;
        let stream = jetstream::new(client.clone()).get_stream(names.media_stream()).await.map_err(failed)?;
        let config = OrderedConfig {
            deliver_subject: client.new_inbox(),
            filter_subject: format!("$O.{}.C.{}", names.media_bucket(), info.nuid),
            ..OrderedConfig::default()
        };
        let consumer = stream.create_consumer(config).await.map_err(failed)?;
        let chunks = consumer.messages().await.map_err(failed)?.take(info.chunks);
        let chunks =
            chunks.map(|chunk| chunk.map(|chunk| chunk.payload.clone()).map_err(std::io::Error::other));
        Ok(Box::new(StreamReader::new(chunks)))
    }
}

/// Removes the contents of deleted files at a standby site, whose mirror learns of a deletion but keeps the chunks. `cursor` is
/// the last message that was examined.
pub(crate) async fn purge_deleted_files(
    client: &Client,
    names: &Names,
    cursor: &mut u64,
) -> Result<(), async_nats::Error> {
    let stream = jetstream::new(client.clone()).get_stream(names.media_stream()).await?;
    let bucket = names.media_bucket();
    for _ in 0..DESCRIPTIONS_MAX {
        let message =
            match stream.direct_get_next_for_subject(format!("$O.{bucket}.M.>"), Some(*cursor + 1)).await {
                Err(error) if error.kind() == DirectGetErrorKind::NotFound => break,
                found => found?,
            };
        // A wildcard would select the chunks of all files.
        if let Ok(object) = serde_json::from_slice::<ObjectInfo>(&message.payload)
            && object.deleted
            && object.nuid.bytes().all(|byte| byte.is_ascii_alphanumeric())
        {
            stream.purge().filter(format!("$O.{bucket}.C.{}", object.nuid)).await?;
        }
        *cursor = message.sequence;
    }
    Ok(())
}

impl SharedStore for SharedMedia {
    fn put(&self, name: String, mut file: tokio::fs::File) -> BoxFuture<'static, Result<(), StorageError>> {
        let this = self.clone();
        async move {
            let bytes = file.metadata().await?.len();
            let limit = OBJECT_TIMEOUT + Duration::from_secs(bytes / BYTES_PER_SECOND_MIN);
            with_timeout(limit, async {
                let _reservation = this.reserve(bytes).await?;
                let metadata = ObjectMetadata { name, ..ObjectMetadata::default() };
                this.store().await?.put(metadata, &mut file).await.map_err(failed)?;
                Ok(())
            })
            .await
        }
        .boxed()
    }

    fn get(&self, name: String) -> BoxFuture<'static, Result<SharedStoreReader, StorageError>> {
        let this = self.clone();
        with_timeout(OBJECT_TIMEOUT, async move {
            match this.store().await?.get(&name).await {
                Ok(object) if object.info().deleted => Err(StorageError::NotFound),
                Ok(object) if object.info().bucket != this.0.names.media_bucket() => {
                    this.read_mirrored(object.info()).await
                }
                Ok(object) => Ok(Box::new(object) as SharedStoreReader),
                Err(error) if error.kind() == GetErrorKind::NotFound => Err(StorageError::NotFound),
                Err(error) => Err(failed(error)),
            }
        })
        .boxed()
    }

    fn contains(&self, name: String) -> BoxFuture<'static, Result<bool, StorageError>> {
        let this = self.clone();
        with_timeout(OBJECT_TIMEOUT, async move {
            match this.store().await?.info(&name).await {
                Ok(object) => Ok(!object.deleted),
                Err(error) if error.kind() == InfoErrorKind::NotFound => Ok(false),
                Err(error) => Err(failed(error)),
            }
        })
        .boxed()
    }

    fn sweep(&self, before_ms: u64, unused: UnusedKeys) -> BoxFuture<'static, Result<u64, StorageError>> {
        let this = self.clone();
        async move { sweep::sweep(&this.0.client, &this.0.names, before_ms, unused).await.map_err(failed) }
            .boxed()
    }

    fn delete(&self, name: String) -> BoxFuture<'static, Result<(), StorageError>> {
        let this = self.clone();
        with_timeout(OBJECT_TIMEOUT, async move {
            match this.store().await?.delete(&name).await {
                Ok(()) => Ok(()),
                Err(error) if error.kind() == DeleteErrorKind::NotFound => Ok(()),
                Err(error) => Err(failed(error)),
            }
        })
        .boxed()
    }
}
