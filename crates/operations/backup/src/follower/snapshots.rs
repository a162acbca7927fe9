//! Writes snapshots of the database.

use std::{fs::File, io::Read as _, sync::Arc, time::Duration};

use alphorn_model::TimestampMs;
use alphorn_store::{Store, maintenance};
use alphorn_worker::{activity, clock, clock::Instant};
use bytes::Bytes;
use flate2::Compression;
use parking_lot::Mutex;

use super::{Follower, Next};
use crate::{
    error::{BackupError, Result, blocking},
    hash::Hex,
    inspection::Depth,
    names::{SNAPSHOTS, SnapshotName},
    snapshot::{Manifest, PART_BYTES, parts_of},
    state::Checkpoint,
    time::{CLOCK_ERROR_MS, DAY_MS},
};

/// The copy next to the database.
const COPY: &str = "backup-snapshot.db";

/// A copy continues when its follower is dropped, and must end before the next one starts.
static COPYING: Mutex<()> = Mutex::new(());

/// The space that a copy leaves to the server.
const FREE_BYTES_MIN: u64 = 512 << 20;

/// How long a copy waits for a target that fails. Making another one costs more.
const PATIENCE: Duration = Duration::from_secs(3_600);

/// The number of snapshots from whose digests those of rehearsals are computed.
const CHECKPOINTS_MAX: usize = 16;

/// Writes a verified copy of the database to a file without a name, which disappears when it is closed. Its log must be the one
/// that the segments have up to `backed_up`.
fn copy(store: &Store, backed_up: Option<Checkpoint>) -> Result<(File, Checkpoint)> {
    let _guard = COPYING.lock();
    let path = store.path().with_file_name(COPY);

    let (seq, digest) = store.copy_verified(&path, backed_up.map(|end| (end.seq, end.digest.0)))?;
    let file = File::open(&path);
    maintenance::discard(&path);

    Ok((file?, Checkpoint { seq, digest: Hex(digest) }))
}

impl Follower {
    /// A target that is too slow for a thorough inspection must still receive snapshots.
    async fn has_lost_something(&self) -> Result<bool> {
        match self.backups.inspect(Depth::Thorough).await {
            Err(BackupError::Target(_)) => self.backups.inspect(Depth::Quick).await,
            found => found,
        }
    }

    pub(super) async fn write_snapshot(&self) -> Result<Next> {
        let state = self.state();
        let period_ms = u64::from(self.plan.snapshot_days) * DAY_MS;
        // Restores ignore a snapshot from the future.
        let is_current =
            |at: TimestampMs| (at.saturating_sub(CLOCK_ERROR_MS)..at + period_ms).contains(&self.now());
        if state.snapshot_at_ms.is_some_and(is_current) {
            return Ok(Next::Later);
        }
        self.check_clock().await?;
        self.target.check(self.engine().server_name().as_str()).await?;
        // The new snapshot would hide the loss of the previous one.
        if state.snapshot_at_ms.is_some() && self.has_lost_something().await? {
            return Ok(Next::Later);
        }
        let (file, end) = self.copy_database(state.log).await?;
        let name = SnapshotName { at_ms: self.now(), chain: state.chain, records: end.seq };
        self.state.lock().copied_at_ms = Some(name.at_ms);
        if state.log.is_none() {
            let mut state = self.state.lock();
            (state.log, state.files) = (Some(end), end.seq);
        }
        let (parts, lock) = (parts_of(file.metadata()?.len()), self.lock().await?);
        let file = Arc::new(file);
        for number in 0..parts {
            let file = Arc::clone(&file);
            let read = blocking(move || {
                let mut part = Vec::with_capacity(PART_BYTES);
                (&*file).take(PART_BYTES as u64).read_to_end(&mut part)?;
                Ok(part)
            });
            let object = self.seal(&name.part(number), read.await?, Compression::fast()).await?;
            self.put_patiently(&name.part(number), object, lock).await?;
        }
        let identity = self.identity_files().await?;
        let manifest = Manifest { records: end.seq, digest: end.digest, parts, identity, is_verified: true };
        let object = self.seal(&name.manifest(), serde_json::to_vec(&manifest)?, Compression::fast()).await?;
        self.put_patiently(&name.manifest(), object, lock).await?;
        tracing::info!(records = end.seq, parts, "snapshot backed up");
        // Earlier chains with the same key can still be restored.
        let others = self.target.list(SNAPSHOTS).await.unwrap_or_default();
        let others = others.iter().filter_map(|other| SnapshotName::parse(other));
        let earliest =
            others.filter(|other| other.chain.starts_with(&self.key_id)).map(|other| other.at_ms).min();
        let mut state = self.state.lock();
        state.snapshots.insert(0, end);
        state.snapshots.truncate(CHECKPOINTS_MAX);
        state.snapshot_parts = parts;
        state.earliest_at_ms.get_or_insert(earliest.unwrap_or(name.at_ms));
        (state.snapshot_at_ms, state.sweep) = (Some(name.at_ms), Some(String::new()));
        self.backups.hurry();
        Ok(Next::Later)
    }

    async fn copy_database(&self, backed_up: Option<Checkpoint>) -> Result<(File, Checkpoint)> {
        // Reading the whole log again would not help.
        if let Some(why) = self.log_damage.get() {
            return Err(BackupError::impossible(why));
        }

        // A killed server may have left its copy.
        let store = self.engine().store().clone();
        if let Some(_guard) = COPYING.try_lock() {
            maintenance::discard(&store.path().with_file_name(COPY));
        }
        self.check_space(tokio::fs::metadata(store.path()).await?.len())?;

        let why = match blocking(move || copy(&store, backed_up)).await {
            Err(BackupError::Store(error)) if error.is_damage() => {
                format!("no snapshot is made of a damaged log ({error}): see `alphorn doctor`")
            }
            Err(BackupError::Store(alphorn_store::StoreError::Inconsistent(why))) => {
                format!(
                    "{why}: run `alphorn store check` on each node, and then `alphorn backup plan --new-chain`"
                )
            }
            copied => return copied,
        };

        Err(BackupError::impossible(self.log_damage.get_or_init(|| why)))
    }

    fn check_space(&self, copy_bytes: u64) -> Result<()> {
        let needed = copy_bytes + FREE_BYTES_MIN;
        if self.backups.host.free_bytes().is_some_and(|free| free < needed) {
            let why = format!("a snapshot needs {} MiB of free space in the data directory", needed >> 20);
            return Err(BackupError::Impossible(why));
        }
        Ok(())
    }

    async fn put_patiently(&self, name: &str, object: Bytes, lock: Option<TimestampMs>) -> Result<()> {
        let start = Instant::now();
        loop {
            // The server needs the space more than the copy does.
            self.check_space(0)?;
            match self.target.put(name, object.clone(), lock).await.map_err(BackupError::from) {
                Err(error) if start.elapsed() < PATIENCE => self.note("snapshot", Some(&error)),
                result => return result.inspect(|()| self.note("snapshot", None)),
            }
            activity::rest(clock::sleep(self.plan.interval())).await;
        }
    }
}
