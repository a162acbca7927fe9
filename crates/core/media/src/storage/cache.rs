//! Limits the local copies of files whose home is elsewhere. The oldest ones go first.

use std::{
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};

use super::{Storage, StorageError};

/// The shortest time between two checks of the growth of the cache.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// After this time, the cache is trimmed even if it has not grown, because its files may have reached their home.
const IDLE_INTERVAL: Duration = Duration::from_secs(600);
/// The cache is trimmed whenever it has grown by this part of its limit, to the limit less that part.
const SLACK_DIVISOR: u64 = 4;
/// The most files of each of the 256 shards that are considered at once.
const FILES_PER_SHARD_MAX: usize = 400;
/// After this many files that their home lacks, a move is probably under way.
const MISSES_MAX: usize = 200;

/// The bytes that were added since the cache was trimmed.
#[derive(Default)]
pub(super) struct Growth(AtomicU64, tokio::sync::Notify);

impl Growth {
    pub(super) fn add(&self, bytes: u64) {
        self.0.fetch_add(bytes, Relaxed);
        self.1.notify_one();
    }
}

impl Storage {
    /// Keeps the cache within a limit until the future is dropped.
    pub async fn limit_cache(&self, bytes_max: u64) {
        let slack = bytes_max / SLACK_DIVISOR;

        loop {
            self.0.growth.0.store(0, Relaxed);
            match self.trim_cache(bytes_max - slack).await {
                // The folder can have more files than were listed.
                Ok(true) => {}
                Ok(false) => drop(tokio::time::timeout(IDLE_INTERVAL, self.until_grown_by(slack)).await),
                Err(error) => {
                    tracing::debug!(%error, "could not trim the cache of files");
                    tokio::time::sleep(POLL_INTERVAL * 20).await;
                }
            }
        }
    }

    /// Lets the cache be trimmed soon.
    pub fn request_trimming(&self) {
        self.0.growth.0.store(u64::MAX / 2, Relaxed);
        self.0.growth.1.notify_one();
    }

    async fn until_grown_by(&self, bytes: u64) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            if self.0.growth.0.load(Relaxed) > bytes {
                return;
            }
            self.0.growth.1.notified().await;
        }
    }

    /// Deletes the oldest copies beyond a size, each after its home has confirmed that it has the file. Returns true if it has
    /// deleted any, and not seen all.
    pub(super) async fn trim_cache(&self, bytes_max: u64) -> Result<bool, StorageError> {
        let Some(home) = self.home() else { return Ok(false) };

        let (mut copies, mut is_partial) = (Vec::new(), false);
        for shard in 0..=u8::MAX {
            let listed = self.0.files.list_below(&hex::encode([shard]), FILES_PER_SHARD_MAX).await?;
            is_partial |= listed.len() == FILES_PER_SHARD_MAX;
            copies.extend(listed);
        }
        copies.sort_by_key(|copy| copy.modified);

        let total: u64 = copies.iter().map(|copy| copy.size_bytes).sum();
        let wanted = if is_partial { bytes_max.min(total / 2) } else { bytes_max };
        // Somebody is about to read the newest one, however large it is.
        copies.pop();

        let (mut used, mut misses) = (total, 0);
        for copy in copies {
            let has_moved = !self.home().is_some_and(|now| std::sync::Arc::ptr_eq(&now, &home));
            if used <= wanted || misses >= MISSES_MAX || has_moved {
                break;
            }

            if !home.contains(copy.path.as_str().to_owned()).await? && !self.is_unused(&copy).await? {
                misses += 1;
                continue;
            }

            match self.0.files.delete(&copy.path).await {
                Ok(()) | Err(StorageError::NotFound) => used -= copy.size_bytes,
                Err(error) => return Err(error),
            }
        }

        Ok(is_partial && used < total)
    }

    /// Another node has deleted the file, or has joined the part.
    async fn is_unused(&self, copy: &super::FolderEntry) -> Result<bool, StorageError> {
        if self.0.embedded.is_none() {
            return Ok(false);
        }

        match self.expected_hash(&copy.path).await {
            Err(StorageError::NotFound) => Ok(true),
            found => found.map(|_| false),
        }
    }
}
