//! Deletes from the shared stores, once a day, what no record refers to: abandoned parts, interrupted uploads, and files whose
//! deletion has failed. A node's cache does not know all of these.

use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::Engine;
use alphorn_host::node::Node;
use alphorn_log::jetstream::ClusterHandle;
use alphorn_media::storage::{Storage, UnusedKeys};
use alphorn_media::{BlobKey, StorageError};
use alphorn_model::TimestampMs;
use alphorn_worker::{Backoff, NextRound, Worker};
use futures_util::FutureExt as _;

const HOUR_MS: TimestampMs = 3_600_000;
/// Younger objects may belong to an upload that is under way.
const GRACE_MS: TimestampMs = 24 * HOUR_MS;
const INTERVAL_MS: TimestampMs = 24 * HOUR_MS;
/// The wait after a start, and after a failure.
const RETRY_MS: TimestampMs = HOUR_MS;
const CLOCK_INTERVAL: Duration = Duration::from_secs(5);

pub(super) struct Sweeper {
    engine: Engine,
    storage: Storage,
    cluster: Option<ClusterHandle>,
    is_responsible: Box<dyn Fn() -> bool + Send + Sync>,
}

impl Sweeper {
    pub(super) fn new(node: &Node) -> Self {
        Self {
            engine: node.engine.clone(),
            storage: node.media.storage().clone(),
            cluster: node.cluster.clone(),
            is_responsible: Box::new(node.is_first_at_site()),
        }
    }

    pub(super) async fn run(self) {
        let schedule = (self.engine.now_ms(), RETRY_MS);
        let worker =
            Worker::new("unused files").error_backoff(Backoff::constant(Duration::from_millis(RETRY_MS)));

        // The time of day decides, so that a machine that was suspended catches up.
        worker
            .run_with((self, schedule), |(sweeper, (last_ms, wait_ms))| {
                Box::pin(async move {
                    if sweeper.engine.now_ms().abs_diff(*last_ms) >= *wait_ms && (sweeper.is_responsible)() {
                        (*last_ms, *wait_ms) = (sweeper.engine.now_ms(), 0);
                        sweeper.sweep().await?;
                        *wait_ms = INTERVAL_MS;
                    }
                    Ok(NextRound::Every(CLOCK_INTERVAL))
                })
            })
            .await;
    }

    async fn sweep(&self) -> anyhow::Result<()> {
        // The bucket belongs to the active site.
        let is_standby = self.cluster.as_ref().is_some_and(|cluster| cluster.standby().is_some());
        let stores = if is_standby { Vec::from_iter(self.storage.embedded()) } else { self.storage.stores() };
        if stores.is_empty() || self.cluster.as_ref().is_some_and(ClusterHandle::is_fenced) {
            return Ok(());
        }

        // A file that a damaged index has lost would look unused, and so would one whose record has not arrived yet.
        let store = self.engine.store().clone();
        tokio::task::spawn_blocking(move || store.check_table("media")).await??;
        let last = self.engine.read(|reader| Ok(reader.record(reader.applied()?)?)).await?;
        let before_ms = last.map_or(0, |last| last.time).min(self.engine.now_ms()).saturating_sub(GRACE_MS);

        let mut result = Ok(());
        for store in stores {
            match store.sweep(before_ms, self.unused_keys()).await {
                Ok(0) => {}
                Ok(removed) => tracing::info!(removed, "removed unused objects"),
                Err(error) => result = Err(error.into()),
            }
        }

        result
    }

    fn unused_keys(&self) -> UnusedKeys {
        let engine = self.engine.clone();

        Arc::new(move |names| {
            let engine = engine.clone();
            async move {
                let unused = engine.read(move |reader| {
                    let mut unused = Vec::new();
                    for name in names {
                        if let Some(key) = BlobKey::of_name(&name)
                            && !reader.object_is_used(key.as_str())?
                        {
                            unused.push(name);
                        }
                    }
                    Ok(unused)
                });
                unused.await.map_err(|refusal| StorageError::Unavailable(refusal.message.into()))
            }
            .boxed()
        })
    }
}
