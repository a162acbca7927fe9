//! Where uploaded files live: in the data directory, on the log servers of a cluster, or in a bucket of an S3 server
//! (`docs/decisions/0141-files-can-live-in-a-bucket.md`).

mod bucket;
pub mod cli;
mod control;
mod doctor;
mod setting;
mod sweep;

use std::sync::Arc;

use alphorn_engine::Engine;
use alphorn_host::node::{Node, after_unmute};
use alphorn_host::os;
use alphorn_media::storage::Storage;
use alphorn_model::fact::AdministrationFact;
use alphorn_model::{Fact, Refusal};
use alphorn_worker::{NextRound, Worker};
use tokio::sync::Mutex;

use self::bucket::BucketFiles;
pub use self::setting::FileStore;

/// The size of a node's cache, unless its disk is small.
pub const CACHE_BYTES_MAX: u64 = 512 << 20;
/// The cache takes at most this part of the disk.
const CACHE_DISK_DIVISOR: u64 = 20;

/// What an administrator does about missing or damaged files.
pub const LOST_FILES_REMEDY: &str =
    "run `alphorn backup fetch` while the server runs, and find out why the disk or the store has lost them";

/// Follows the setting on one node. Cheap to clone.
#[derive(Clone)]
pub struct Files {
    engine: Engine,
    storage: Storage,
    is_node: bool,
    applied: Arc<Mutex<Applied>>,
}

/// The setting that the storage has.
#[derive(Default)]
struct Applied {
    setting: FileStore,
    is_muted: bool,
    buckets: Vec<BucketFiles>,
    /// Why a bucket cannot be used at all.
    failure: Option<String>,
}

impl Files {
    /// Gives the storage its buckets, and starts the tasks and the check of files.
    pub async fn start(node: &Node) -> anyhow::Result<Self> {
        let files = Self {
            engine: node.engine.clone(),
            storage: node.media.storage().clone(),
            is_node: node.cluster.is_some(),
            applied: Arc::default(),
        };

        files.apply().await?;
        tokio::spawn(files.clone().follow());

        let disk_bytes = os::disk_space(&node.config.data_dir).map_or(u64::MAX, |(_, total)| total);
        let cache = files.storage.clone();
        tokio::spawn(
            async move { cache.limit_cache(CACHE_BYTES_MAX.min(disk_bytes / CACHE_DISK_DIVISOR)).await },
        );

        tokio::spawn(after_unmute(sweep::Sweeper::new(node).run()));

        doctor::add_check(node, &files);
        Ok(files)
    }

    /// Returns the ids of some files of which this node has found no good copy.
    async fn lost(&self) -> Result<Vec<String>, Refusal> {
        let keys = self.storage.lost();
        if keys.is_empty() {
            return Ok(Vec::new());
        }

        let ids = self.engine.read(move |reader| {
            let ids = keys.iter().filter_map(|key| reader.media_of_object(key.as_str()).transpose());
            Ok(ids.collect::<Result<_, _>>()?)
        });
        ids.await
    }

    async fn follow(self) {
        let unmuted = || async {
            if !self.applied.lock().await.is_muted {
                std::future::pending::<()>().await;
            }
            alphorn_egress::wait_until_unmuted().await;
        };
        let round = || async {
            self.apply().await?;
            Ok(NextRound::OnTrigger)
        };
        Worker::new("storage of files")
            .on_change(&self.engine.changes(is_change))
            .on(unmuted)
            .run(round)
            .await;
    }

    /// Gives the storage the buckets of the current setting, and returns it.
    async fn apply(&self) -> Result<FileStore, Refusal> {
        let mut applied = self.applied.lock().await;
        let setting = self.engine.read(|reader| Ok(FileStore::read(reader)?)).await?;
        let is_muted = alphorn_egress::check_unmuted().is_err();
        if (&applied.setting, applied.is_muted) == (&setting, is_muted) {
            return Ok(setting);
        }

        // A mute server may be a copy for tests, which must only read the real server's files.
        let (opened, failure) = match setting.open_each(self.engine.signer(), is_muted) {
            Ok(opened) => (opened, None),
            Err(error) => ([None, None], Some(error.to_string())),
        };
        let buckets: Vec<_> = opened.iter().flatten().cloned().collect();

        self.storage.set_buckets(setting::buckets_of(&opened));
        self.storage.request_trimming();

        *applied = Applied { setting: setting.clone(), is_muted, buckets, failure };
        Ok(setting)
    }
}

fn is_change(fact: &Fact) -> bool {
    matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { changes }) if changes.contains_key(setting::NAME))
}

/// Returns a size as people read it.
#[must_use]
pub fn size_text(bytes: u64) -> String {
    const UNITS: [(f64, &str); 4] = [(1e12, "TB"), (1e9, "GB"), (1e6, "MB"), (1e3, "kB")];

    match UNITS.into_iter().find(|(size, _)| bytes as f64 >= *size) {
        Some((size, unit)) => format!("{:.1} {unit}", bytes as f64 / size),
        None => format!("{bytes} bytes"),
    }
}
