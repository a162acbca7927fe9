//! Uploaded files in a bucket, one object each.
//!
//! A store that is slow must be waited for, and one that is silent must not. So a request that takes long makes the node read
//! the bucket's small marker. If that fails too, all requests fail at once until the marker can be read again.

use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use alphorn_media::storage::{SharedStore, SharedStoreReader, UnusedKeys};
use alphorn_media::{BlobKey, StorageError};
use alphorn_object_storage::{Bucket, S3Access, TargetError};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use parking_lot::Mutex;
use tokio::io::AsyncReadExt as _;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::io::StreamReader;

/// Names the server whose files a bucket has, and the id of the store.
const MARKER: &str = "alphorn-files.txt";
/// An object that tests the permissions.
const PROBE: &str = "alphorn-probe.txt";
/// The size of the parts in which files are sent and fetched.
const PIECE_BYTES: u64 = 8 << 20;
/// With [`PIECE_BYTES`], this limits the memory.
const TRANSFERS_MAX: usize = 12;
/// How long a request runs before the marker is read, and how long that may take.
const PATIENCE: Duration = Duration::from_secs(3);
const MARKER_TIMEOUT: Duration = Duration::from_secs(5);
const RECOVERY_INTERVAL: Duration = Duration::from_secs(1);

/// Cheap to clone.
#[derive(Clone)]
pub(super) struct BucketFiles(Arc<Inner>);

struct Inner {
    bucket: Bucket,
    location: String,
    id: String,
    is_read_only: bool,
    transfers: Arc<Semaphore>,
    /// Why the marker cannot be read.
    outage: Mutex<Option<String>>,
    /// Whether the last write has failed, as it does in a full bucket.
    refuses_writes: Mutex<bool>,
}

impl std::fmt::Debug for BucketFiles {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_tuple("BucketFiles").field(&self.0.location).finish()
    }
}

fn unavailable(why: impl ToString) -> StorageError {
    StorageError::Unavailable(why.to_string().into())
}

fn owner_line(server: &str) -> String {
    format!("Uploaded files of the Alphorn server {server}\n")
}

async fn test_writing(bucket: &Bucket) -> Result<(), TargetError> {
    let content = Bytes::from_static(b"This object is deleted at once.\n");
    bucket.put(PROBE, content, None).await?;

    match bucket.delete(PROBE).await? {
        true => Ok(()),
        false => Err(TargetError::Failed("it refuses to delete objects".to_owned())),
    }
}

/// Reserves a bucket for a server, and returns the id of its store. Two servers would delete each other's files.
pub(super) async fn claim(
    location: &str,
    access: &S3Access,
    server: &str,
    new_id: String,
) -> Result<String, TargetError> {
    let bucket = Bucket::new(location, access, MARKER)?;
    let found = tokio::time::timeout(MARKER_TIMEOUT * 2, bucket.get(MARKER)).await;
    let found = found.unwrap_or_else(|_| Err(TargetError::Failed("it does not respond".to_owned())))?;
    test_writing(&bucket).await?;

    let Some(marker) = found else {
        bucket.put(MARKER, format!("{}{new_id}\n", owner_line(server)).into(), None).await?;
        return Ok(new_id);
    };

    match String::from_utf8_lossy(&marker).strip_prefix(&owner_line(server)) {
        Some(id) => Ok(id.trim().to_owned()),
        None => Err(TargetError::Failed("it has the files of another server".to_owned())),
    }
}

impl BucketFiles {
    /// A bucket that is only read is also reached while the server is mute.
    pub(super) fn new(
        location: &str,
        access: &S3Access,
        id: String,
        is_read_only: bool,
    ) -> Result<Self, TargetError> {
        let mut bucket = Bucket::new(location, access, MARKER)?;
        if is_read_only {
            bucket.ignore_mute();
        }

        Ok(Self(Arc::new(Inner {
            bucket,
            location: location.to_owned(),
            id,
            is_read_only,
            transfers: Arc::new(Semaphore::new(TRANSFERS_MAX)),
            outage: Mutex::default(),
            refuses_writes: Mutex::default(),
        })))
    }

    pub(super) fn shared(&self) -> Arc<dyn SharedStore> {
        Arc::new(self.clone())
    }

    pub(super) fn location(&self) -> &str {
        &self.0.location
    }

    /// Returns why the bucket does not work.
    pub(super) async fn examine(&self) -> Result<(), String> {
        if let Some(outage) = self.0.outage.lock().clone() {
            return Err(outage);
        }
        self.read_marker().await?;

        if *self.0.refuses_writes.lock() {
            let written = tokio::time::timeout(MARKER_TIMEOUT, test_writing(&self.0.bucket)).await;
            written.map_err(|_| "it stores nothing".to_owned())?.map_err(|error| error.to_string())?;
            *self.0.refuses_writes.lock() = false;
        }

        Ok(())
    }

    /// Begins or ends an outage.
    async fn read_marker(&self) -> Result<(), String> {
        let has_id = |marker: &Bytes| String::from_utf8_lossy(marker).lines().nth(1) == Some(&self.0.id);
        let outage = match tokio::time::timeout(MARKER_TIMEOUT, self.0.bucket.get(MARKER)).await {
            Ok(Ok(Some(marker))) if has_id(&marker) => None,
            Ok(Ok(_)) => {
                Some(format!("it lacks this server's {MARKER}, so it is another bucket, or was emptied"))
            }
            Ok(Err(error)) => Some(error.to_string()),
            Err(_) => Some("it does not respond".to_owned()),
        };

        let before = std::mem::replace(&mut *self.0.outage.lock(), outage.clone());
        match (&before, &outage) {
            (None, Some(why)) => {
                tracing::warn!(why, location = self.0.location, "the store of files has failed");
                tokio::spawn(Self::until_recovered(Arc::downgrade(&self.0)));
            }
            (Some(_), None) => tracing::info!(location = self.0.location, "the store of files works again"),
            _ => {}
        }

        outage.map_or(Ok(()), Err)
    }

    fn until_recovered(inner: Weak<Inner>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            loop {
                tokio::time::sleep(RECOVERY_INTERVAL).await;
                let Some(this) = inner.upgrade().map(Self) else { return };
                if this.read_marker().await.is_ok() {
                    return;
                }
            }
        })
    }

    /// Runs a request for as long as the bucket is alive.
    async fn watched<T>(
        &self,
        request: impl Future<Output = Result<T, TargetError>>,
    ) -> Result<T, StorageError> {
        if let Some(outage) = self.0.outage.lock().clone() {
            return Err(unavailable(outage));
        }

        let watchdog = async {
            loop {
                tokio::time::sleep(PATIENCE).await;
                if let Err(outage) = self.read_marker().await {
                    return outage;
                }
            }
        };

        tokio::select! {
            outage = watchdog => Err(unavailable(outage)),
            result = Box::pin(request) => match result {
                Ok(value) => Ok(value),
                Err(error) => Err(unavailable(self.read_marker().await.err().unwrap_or_else(|| error.to_string()))),
            },
        }
    }

    async fn begin_transfer(&self) -> Result<OwnedSemaphorePermit, StorageError> {
        Arc::clone(&self.0.transfers).acquire_owned().await.map_err(unavailable)
    }

    async fn send(&self, name: &str, mut file: tokio::fs::File) -> Result<(), StorageError> {
        let (bucket, _transfer) = (&self.0.bucket, self.begin_transfer().await?);
        let pieces = file.metadata().await?.len().div_ceil(PIECE_BYTES);
        if pieces <= 1 {
            return self.watched(bucket.put(name, next_piece(&mut file).await?, None)).await;
        }

        let mut upload = self.watched(bucket.begin_upload(name)).await?;
        let sent = async {
            for _ in 0..pieces {
                self.watched(bucket.put_part(&mut upload, next_piece(&mut file).await?)).await?;
            }
            self.watched(bucket.complete_upload(&upload)).await
        };

        let sent = sent.await;
        if sent.is_err() {
            // If this fails too, the daily sweep retries.
            drop(self.watched(bucket.abort_upload(&upload)).await);
        }
        sent
    }

    /// Returns a piece of an object, and the object's size.
    async fn fetch(&self, name: &str, offset: u64) -> Result<(Bytes, u64), StorageError> {
        match self.watched(self.0.bucket.get_piece(name, offset, PIECE_BYTES)).await? {
            Some(piece) => Ok(piece),
            // A bucket that has vanished gives the same answer.
            None => Err(self.read_marker().await.map_or_else(unavailable, |()| StorageError::NotFound)),
        }
    }

    async fn remove_unused(&self, before_ms: u64, unused: UnusedKeys) -> Result<u64, StorageError> {
        let (bucket, mut removed) = (&self.0.bucket, 0);
        let is_old = |name: &str, time: Option<u64>| {
            BlobKey::of_name(name).is_some() && time.is_some_and(|at| at < before_ms)
        };
        self.read_marker().await.map_err(unavailable)?;

        let mut token = None;
        loop {
            let page = self.watched(bucket.list_page(token)).await?;
            let old = page.objects.into_iter().filter(|(name, time)| is_old(name, *time));
            for name in unused(old.map(|(name, _)| name).collect()).await? {
                self.delete(name).await?;
                removed += 1;
            }

            token = page.next;
            if token.is_none() {
                break;
            }
        }

        for (name, began_ms, upload) in self.watched(bucket.open_uploads()).await? {
            if is_old(&name, began_ms) {
                self.watched(bucket.abort_upload(&upload)).await?;
                removed += 1;
            }
        }

        Ok(removed)
    }
}

async fn next_piece(file: &mut tokio::fs::File) -> io::Result<Bytes> {
    let mut piece = Vec::new();
    file.take(PIECE_BYTES).read_to_end(&mut piece).await?;

    Ok(piece.into())
}

impl SharedStore for BucketFiles {
    fn put(&self, name: String, file: tokio::fs::File) -> BoxFuture<'static, Result<(), StorageError>> {
        let this = self.clone();

        async move {
            if this.0.is_read_only {
                return Err(unavailable(
                    "a mute server does not write to its bucket: run `alphorn backup resume`",
                ));
            }

            let sent = Box::pin(this.send(&name, file)).await;
            *this.0.refuses_writes.lock() = sent.is_err();
            sent
        }
        .boxed()
    }

    fn get(&self, name: String) -> BoxFuture<'static, Result<SharedStoreReader, StorageError>> {
        let this = self.clone();

        async move {
            let transfer = this.begin_transfer().await?;
            let (first, size) = this.fetch(&name, 0).await?;

            let state = (first.len() as u64, this, name, transfer);
            let rest = stream::try_unfold(state, move |(offset, this, name, transfer)| async move {
                if offset >= size {
                    return Ok::<_, io::Error>(None);
                }
                let (piece, _) = this.fetch(&name, offset).await.map_err(io::Error::other)?;
                let next = offset + piece.len() as u64;
                Ok((next > offset).then_some((piece, (next, this, name, transfer))))
            });

            Ok(Box::new(StreamReader::new(stream::iter([Ok(first)]).chain(rest).boxed()))
                as SharedStoreReader)
        }
        .boxed()
    }

    fn contains(&self, name: String) -> BoxFuture<'static, Result<bool, StorageError>> {
        let this = self.clone();

        async move {
            let exists = this.watched(this.0.bucket.contains(&name)).await?;
            Ok(exists || this.read_marker().await.map(|()| false).map_err(unavailable)?)
        }
        .boxed()
    }

    fn delete(&self, name: String) -> BoxFuture<'static, Result<(), StorageError>> {
        let this = self.clone();

        async move {
            if this.0.is_read_only {
                return Ok(());
            }

            // If the bucket has got another marker, it may be the new home of this very file.
            let outage = this.0.outage.lock().clone();
            outage.map_or(Ok(()), Err).map_err(unavailable)?;
            this.read_marker().await.map_err(unavailable)?;
            if this.watched(this.0.bucket.delete(&name)).await? {
                return Ok(());
            }

            *this.0.refuses_writes.lock() = true;
            Err(unavailable("it refuses to delete objects"))
        }
        .boxed()
    }

    fn sweep(&self, before_ms: u64, unused: UnusedKeys) -> BoxFuture<'static, Result<u64, StorageError>> {
        let this = self.clone();

        async move { this.remove_unused(before_ms, unused).await }.boxed()
    }
}
