//! Where followers of the log save their cursors: in files on a single server, and in NATS in a cluster.

use std::sync::Arc;

use alphorn_config::Config;
use alphorn_engine::{CursorError, Cursors, FileCursors};
use alphorn_log::jetstream::ClusterHandle;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;

/// Returns the cursors of a cluster, or those in a folder of the data directory.
pub(crate) fn open(config: &Config, cluster: Option<&ClusterHandle>, folder: &str) -> Arc<dyn Cursors> {
    match cluster {
        Some(cluster) => Arc::new(ClusterCursors(cluster.clone())),
        None => Arc::new(FileCursors::new(config.data_dir.join(folder))),
    }
}

/// Cursors that all nodes share.
struct ClusterCursors(ClusterHandle);

impl Cursors for ClusterCursors {
    fn load<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<Option<(String, u64)>, CursorError>> {
        async move { Ok(self.0.shared_values().get(key).await?) }.boxed()
    }

    fn save<'a>(
        &'a self,
        key: &'a str,
        value: String,
        revision: u64,
    ) -> BoxFuture<'a, Result<u64, CursorError>> {
        async move {
            let saved = self.0.shared_values().replace(key, &value, revision).await?;
            saved.ok_or_else(|| "another follower has saved the cursor".into())
        }
        .boxed()
    }
}
