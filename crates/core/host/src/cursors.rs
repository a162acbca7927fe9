//! Where followers of the log save their cursors: in files on a single server, and in NATS in a cluster.

use std::sync::Arc;

use alphorn_config::Config;
use alphorn_log::jetstream::ClusterHandle;
use alphorn_log::jetstream::leases::Leases;
use alphorn_worker::{CursorError, Cursors, FileCursors};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;

/// Returns the cursors of a cluster, or those in a folder of the data directory.
pub(crate) fn open(config: &Config, cluster: Option<&ClusterHandle>, folder: &str) -> Arc<dyn Cursors> {
    match cluster {
        Some(cluster) => Arc::new(ClusterCursors(cluster.clone())),
        None => Arc::new(FileCursors::new(config.data_dir.join(folder))),
    }
}

/// Returns the cursors that consist of a position, and have no revision.
pub(crate) fn open_positions(config: &Config, leases: Option<Leases>) -> Arc<dyn Cursors> {
    match leases {
        Some(leases) => Arc::new(LeaseCursors(leases)),
        None => Arc::new(FileCursors::without_revisions(config.data_dir.clone())),
    }
}

/// The positions that belong to leases.
struct LeaseCursors(Leases);

fn lease_of(key: &str) -> &str {
    key.trim_end_matches(".cursor")
}

impl Cursors for LeaseCursors {
    fn load<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<Option<(String, u64)>, CursorError>> {
        async move { Ok(self.0.load_cursor(lease_of(key)).await?.map(|position| (position.to_string(), 0))) }
            .boxed()
    }

    fn save<'a>(&'a self, key: &'a str, value: String, _: u64) -> BoxFuture<'a, Result<u64, CursorError>> {
        async move { self.0.save_cursor(lease_of(key), value.parse()?).await.map(|()| 0) }.boxed()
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
