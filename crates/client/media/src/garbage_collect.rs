//! Deletes media files that no record refers to: those of removed media, and of uploads that a crash interrupted
//! between storage and log. Files are only deleted after a grace period of one day, so that uploads in progress are not
//! affected.

use std::{sync::Arc, time::Duration};

use alphorn_engine::Engine;
use alphorn_http::App;
use alphorn_media::{BlobKey, MediaRepository};
use alphorn_model::Refusal;
use alphorn_worker::{Backoff, NextRound, Worker, clock::Instant};

/// The grace period.
const GRACE_PERIOD_MS: u64 = 24 * 60 * 60 * 1_000;
/// The maximum number of files to examine in a shard at once. Further files are examined in later runs.
const FILES_PER_SHARD_MAX: usize = 20_000;
/// The pause between two of the 256 shards. Each is examined about once a day.
const SHARD_INTERVAL: Duration = Duration::from_secs(300);

/// How long a check of the index counts. It reads the rows of all files.
const INDEX_CHECK_INTERVAL: Duration = Duration::from_secs(3_600);

/// The result for one shard.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct GarbageReport {
    /// The number of examined files.
    pub examined: usize,
    /// The number of deleted files.
    pub deleted: usize,
}

/// Deletes unused files in one of the 256 shards of the storage.
///
/// # Errors
/// If the store or the storage fails. The next run continues.
pub async fn collect_garbage_in_shard(
    engine: &Engine,
    media: &MediaRepository,
    shard: u8,
) -> Result<GarbageReport, Refusal> {
    collect(engine, media, shard, &mut MediaIndex::default()).await
}

/// A file that a damaged index has lost would look unused.
#[derive(Default)]
struct MediaIndex {
    confirmed_at: Option<Instant>,
}

impl MediaIndex {
    async fn confirm(&mut self, engine: &Engine) -> Result<(), Refusal> {
        if self.confirmed_at.is_some_and(|at| at.elapsed() < INDEX_CHECK_INTERVAL) {
            return Ok(());
        }

        let store = engine.store().clone();
        let checked = tokio::task::spawn_blocking(move || store.check_table("media")).await;
        checked.map_err(|error| Refusal::caused_by(&error))?.map_err(|error| Refusal::caused_by(&error))?;

        self.confirmed_at = Some(Instant::now());
        Ok(())
    }
}

/// Returns the time up to which this node knows all uploads. It would delete the others from the shared store too.
async fn known_until_ms(engine: &Engine) -> Result<u64, Refusal> {
    if !engine.is_behind() {
        return Ok(engine.now_ms());
    }
    let last = engine.read(|reader| Ok(reader.record(reader.applied()?)?)).await?;
    Ok(last.map_or(0, |last| last.time).min(engine.now_ms()))
}

async fn collect(
    engine: &Engine,
    media: &MediaRepository,
    shard: u8,
    index: &mut MediaIndex,
) -> Result<GarbageReport, Refusal> {
    let now = known_until_ms(engine).await?;
    let blobs = media.storage().list_blobs(shard, FILES_PER_SHARD_MAX).await.map_err(|error| {
        tracing::warn!(%error, shard, "could not list the media storage");
        Refusal::internal()
    })?;
    let mut report = GarbageReport { examined: blobs.len(), deleted: 0 };
    let expired = blobs.into_iter().filter(|blob| blob.modified_ms.saturating_add(GRACE_PERIOD_MS) < now);
    let keys: Vec<BlobKey> = expired.map(|blob| blob.key).collect();
    let unused = engine
        .read(move |reader| {
            let mut unused = Vec::new();
            for key in keys {
                if !reader.object_is_used(key.as_str())? {
                    unused.push(key);
                }
            }
            Ok(unused)
        })
        .await?;
    if !unused.is_empty() {
        index.confirm(engine).await?;
    }
    for key in unused {
        match media.delete(&key).await {
            Ok(()) => report.deleted += 1,
            Err(error) => tracing::warn!(%error, blob = %key, "could not delete an unused media file"),
        }
    }
    Ok(report)
}

/// Deletes unused files in one shard after the other until the server stops.
pub async fn collect_garbage_regularly(app: App, media: Arc<MediaRepository>) {
    let worker = Worker::new("orphaned files")
        .first_after(SHARD_INTERVAL)
        .error_backoff(Backoff::constant(SHARD_INTERVAL));

    worker
        .run_with((app, media, MediaIndex::default(), u8::MAX), |(app, media, index, shard)| {
            Box::pin(async move {
                *shard = shard.wrapping_add(1);
                let report = collect(app.engine(), media, *shard, index).await?;
                if report.deleted > 0 {
                    tracing::info!(shard = *shard, deleted = report.deleted, "removed orphaned media files");
                }
                Ok(NextRound::After(SHARD_INTERVAL))
            })
        })
        .await;
}
