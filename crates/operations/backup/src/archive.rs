//! Reads backups with a key: finds what can be restored, and restores the database and the files.

use std::{
    fs::File, io::Write as _, os::unix::fs::OpenOptionsExt as _, path::Path, sync::Arc, time::Duration,
};

use alphorn_config::time::format_time;
use alphorn_host::progress::Progress;
use alphorn_media::{BlobKey, PutError, storage::Storage};
use alphorn_model::{Seq, TimestampMs};
use alphorn_store::{
    MediaRow,
    maintenance::{self, RawRecord},
};
use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;

use crate::{
    error::{BackupError, Result, blocking},
    hash::Hex,
    keys::KeyFile,
    names::{SEGMENTS, SNAPSHOTS, SegmentName, SnapshotName, file_gone, file_part},
    seal,
    segment::{IdentityFiles, Segment},
    snapshot::{Manifest, parts_of},
    target::Target,
    time::CLOCK_ERROR_MS,
};

const DOWNLOADS_AT_ONCE: usize = 12;

/// Bytes of records in one transaction.
const BATCH_BYTES: usize = 32 << 20;

/// The seconds before a download is repeated. A short outage must not discard hours of work.
const RETRY_PAUSES: [u64; 6] = [1, 4, 15, 40, 60, 60];

/// The most records that are examined for removed content.
const REWRITTEN_MAX: usize = 100_000;

/// How much the clocks of nodes may differ before a restore warns.
const CLOCK_SKEW_MS_MAX: TimestampMs = 60_000;

const OTHER_CHAIN: &str = "the target has later segments of another chain, for example of newer keys, or of a plan \
                           without a snapshot yet: see `alphorn backup list`";
const WRONG_CLOCK: &str = "the server's clock was ahead before this time, and the restore ends where that began: \
                           choose a later time";

/// A target, and a key that opens its backups.
pub struct Archive {
    pub(crate) target: Target,
    pub(crate) key: Arc<KeyFile>,
    /// Later times were written while the server's clock was wrong.
    horizon_ms: TimestampMs,
    segments: OnceCell<Vec<SegmentName>>,
    /// Whether a restore ends before a damaged segment, instead of failing.
    pub(crate) stops_at_damage: bool,
    /// Whether a download is repeated for minutes.
    pub(crate) is_patient: bool,
}

/// A time of which every second can be restored.
#[derive(Debug, Clone, Serialize)]
pub struct Period {
    /// The chain of snapshots and segments.
    pub chain: String,
    /// Its first snapshot.
    pub from_ms: TimestampMs,
    /// Its last segment.
    pub until_ms: TimestampMs,
    /// The number of snapshots.
    pub snapshots: usize,
}

/// How far a log was restored.
pub struct RestoredLog {
    pub(crate) chain: String,
    pub(crate) digest: Hex,
    /// The last record.
    pub records: Seq,
    /// The time.
    pub at_ms: TimestampMs,
    /// The name, keys and certificates of the server at that time.
    pub identity: IdentityFiles,
    /// Why later snapshots could not be used, or the result may be older than expected.
    pub warnings: Vec<String>,
    /// The number of messages whose content a later deletion had removed before they reached the backup.
    pub emptied: u64,
    is_verified: bool,
}

impl RestoredLog {
    /// The digest of the log, in hexadecimal digits.
    #[must_use]
    pub fn digest(&self) -> String {
        self.digest.to_string()
    }
}

/// The result of restoring files.
#[derive(Debug, Default)]
pub struct RestoredFiles {
    /// The number of restored files.
    pub restored: u64,
    /// Files that the server no longer had when it was to back them up.
    pub gone: u64,
    /// The media ids of files that are missing or damaged, with the reason.
    pub problems: Vec<(String, String)>,
}

/// Returns when a record was written. A clock that was ahead must not end the restore early.
fn written_at(record: &RawRecord, segment: &SegmentName) -> Result<TimestampMs> {
    #[derive(Deserialize)]
    struct Head {
        time: TimestampMs,
    }
    Ok(serde_json::from_slice::<Head>(&record.body)?.time.min(segment.at_ms))
}

impl Archive {
    /// Prepares to read from a target.
    #[must_use]
    pub fn new(target: Target, key: KeyFile, now_ms: TimestampMs) -> Self {
        Self {
            target,
            key: Arc::new(key),
            horizon_ms: now_ms + CLOCK_ERROR_MS,
            segments: OnceCell::new(),
            stops_at_damage: false,
            is_patient: true,
        }
    }

    /// The key.
    #[must_use]
    pub fn key(&self) -> &KeyFile {
        &self.key
    }

    pub(crate) async fn read(&self, name: String) -> Result<Vec<u8>> {
        let mut found = self.target.get(&name).await;
        for seconds in RETRY_PAUSES {
            if found.is_err() && self.is_patient {
                tokio::time::sleep(Duration::from_secs(seconds)).await;
                found = self.target.get(&name).await;
            }
        }
        let Some(object) = found? else { return Err(BackupError::Missing(name)) };
        let key = Arc::clone(&self.key);
        blocking(move || seal::open(&key.identity, key.signer, &name, &object)).await
    }

    /// Returns the snapshots for this key, oldest first. There is at least one.
    pub(crate) async fn snapshots(&self) -> Result<Vec<SnapshotName>> {
        let names = self.target.list(SNAPSHOTS).await?;
        if names.is_empty() {
            self.target.check_presence().await?;
        }
        let mut snapshots: Vec<_> = names.iter().filter_map(|name| SnapshotName::parse(name)).collect();
        let mut what = if snapshots.is_empty() { "a snapshot" } else { "a snapshot for this key" };
        snapshots.retain(|snapshot| snapshot.chain.starts_with(&self.key.signer.short()));
        if !snapshots.is_empty() {
            what = "a snapshot from the past: check the clock of this machine";
        }
        snapshots.retain(|snapshot| snapshot.at_ms <= self.horizon_ms);
        snapshots.sort_unstable();
        if snapshots.is_empty() { Err(BackupError::Missing(what.to_owned())) } else { Ok(snapshots) }
    }

    /// Returns the segments of all days and chains, in order. After a wrong clock, any day can have the next one.
    async fn all_segments(&self) -> Result<&[SegmentName]> {
        let list = async || {
            let mut segments = Vec::new();
            for day in self.target.list(SEGMENTS).await?.iter().filter(|day| day.parse::<u64>().is_ok()) {
                let names = self.target.list(&format!("{SEGMENTS}/{day}")).await?;
                segments.extend(names.iter().filter_map(|name| SegmentName::parse(name)));
            }
            segments.sort_unstable();
            Ok::<_, BackupError>(segments)
        };
        Ok(self.segments.get_or_try_init(list).await?)
    }

    /// Returns the segments that follow a snapshot, in order.
    async fn segments(&self, snapshot: &SnapshotName) -> Result<Vec<SegmentName>> {
        Ok(self.all_segments().await?.iter().filter(|segment| snapshot.needs(segment)).cloned().collect())
    }

    /// Returns the latest time of these segments that is not in the future, and at least `start_ms`.
    fn end_of(&self, segments: &[SegmentName], start_ms: TimestampMs) -> TimestampMs {
        segments.iter().map(|one| one.at_ms).filter(|at| *at <= self.horizon_ms).fold(start_ms, u64::max)
    }

    /// Returns the periods that can be restored, oldest first. Each restore and each plan has started one.
    ///
    /// # Errors
    /// If the target fails, or has no snapshot for this key.
    pub async fn periods(&self) -> Result<Vec<Period>> {
        let snapshots = self.snapshots().await?;
        let mut periods: Vec<Period> = Vec::new();
        for first in &snapshots {
            if periods.iter().all(|period| period.chain != first.chain) {
                let all: Vec<_> = snapshots.iter().filter(|snapshot| snapshot.chain == first.chain).collect();
                let last = all.last().copied().unwrap_or(first);
                let until_ms = self.end_of(&self.segments(last).await?, last.at_ms);
                periods.push(Period {
                    chain: first.chain.clone(),
                    from_ms: first.at_ms,
                    until_ms,
                    snapshots: all.len(),
                });
            }
        }
        Ok(periods)
    }

    /// Creates the database as it was at a time, or at the end of the backup. If a snapshot is damaged, an earlier one
    /// is used with more segments, or else an earlier chain.
    ///
    /// # Errors
    /// If the backup does not cover that time, or anything that is needed is missing, damaged or forged.
    pub async fn restore_database(
        &self,
        at_ms: Option<TimestampMs>,
        database: &Path,
        is_quiet: bool,
    ) -> Result<RestoredLog> {
        let all = self.snapshots().await?;
        let mut failures: Vec<BackupError> = Vec::new();

        for snapshot in all.iter().rev().filter(|snapshot| at_ms.is_none_or(|at| snapshot.at_ms <= at)) {
            let log = match self.restore_snapshot(snapshot, database, is_quiet).await {
                Err(error @ (BackupError::Missing(_) | BackupError::Invalid { .. })) => {
                    failures.push(error);
                    continue;
                }
                log => log?,
            };

            let warnings =
                failures.iter().map(|failure| format!("an earlier snapshot was used, because {failure}"));
            let log = RestoredLog { warnings: warnings.collect(), ..log };
            match self.replay(snapshot, log, at_ms, database, is_quiet).await {
                Err(error @ BackupError::Discontinuity(_)) => failures.push(error),
                Err(BackupError::Store(error)) if error.is_damage() => {
                    failures.push(BackupError::invalid(&snapshot.manifest(), error));
                }
                // An earlier chain ends before that time.
                Err(BackupError::Impossible(_)) if !failures.is_empty() => break,
                restored => return restored,
            }
        }

        Err(failures.into_iter().next().unwrap_or_else(|| {
            let first = format_time(all.first().map_or(0, |first| first.at_ms).saturating_add(999));
            BackupError::Impossible(format!("the backup begins at {first}"))
        }))
    }

    async fn restore_snapshot(
        &self,
        snapshot: &SnapshotName,
        database: &Path,
        is_quiet: bool,
    ) -> Result<RestoredLog> {
        maintenance::discard(database);
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(database)?;

        let (mut progress, mut done) = (Progress::awaited("restoring the snapshot", is_quiet), 0);
        let write = |part: &[u8], parts| {
            done += 1;
            progress.show(done, parts);
            Ok(file.write_all(part)?)
        };
        let log = self.read_snapshot(snapshot, write).await?;
        file.sync_all()?;
        drop((file, progress));

        // It can have any damage that the server's database had.
        if !log.is_verified {
            let mut progress = Progress::awaited("verifying the snapshot of an earlier release", is_quiet);
            maintenance::rebuild_at(database, |done, all| progress.show(done, all)).map_err(|error| {
                match error.is_damage() {
                    true => BackupError::invalid(&snapshot.manifest(), error),
                    false => error.into(),
                }
            })?;
        }

        Ok(log)
    }

    pub(crate) async fn read_snapshot(
        &self,
        name: &SnapshotName,
        mut sink: impl FnMut(&[u8], u64) -> Result<()>,
    ) -> Result<RestoredLog> {
        let Manifest { records, digest, parts, identity, is_verified } =
            serde_json::from_slice(&self.read(name.manifest()).await?)?;
        let mut contents =
            stream::iter(0..parts).map(|number| self.read(name.part(number))).buffered(DOWNLOADS_AT_ONCE);
        while let Some(part) = contents.try_next().await? {
            sink(&part, parts)?;
        }
        Ok(RestoredLog {
            chain: name.chain.clone(),
            digest,
            records,
            at_ms: name.at_ms,
            identity,
            warnings: Vec::new(),
            emptied: 0,
            is_verified,
        })
    }

    async fn replay(
        &self,
        snapshot: &SnapshotName,
        mut log: RestoredLog,
        at_ms: Option<TimestampMs>,
        database: &Path,
        is_quiet: bool,
    ) -> Result<RestoredLog> {
        maintenance::upgrade_at(database)?;
        let segments = self.segments(snapshot).await?;
        let last =
            segments.iter().filter(|one| at_ms.is_none_or(|at| one.at_ms <= at)).map(|one| one.last).max();
        let (first, last) = (log.records, last.unwrap_or(0).max(log.records));
        let mut progress = Progress::awaited("applying later records", is_quiet);
        let (mut batch, mut bytes, mut rewritten) = (Vec::new(), 0, Vec::new());
        let append = |record: RawRecord| {
            if record.original_hash.is_some() && rewritten.len() < REWRITTEN_MAX {
                rewritten.push(record.seq);
            }
            bytes += record.body.len();
            let done = record.seq - first;
            batch.push(record);
            if bytes >= BATCH_BYTES {
                maintenance::append_at(database, &std::mem::take(&mut batch))?;
                bytes = 0;
                progress.show(done, last - first);
            }
            Ok(())
        };
        match self.read_segments(snapshot, &mut log, at_ms, append).await {
            Err(error @ (BackupError::Missing(_) | BackupError::Invalid { .. })) if self.stops_at_damage => {
                log.warnings.push(error.to_string());
            }
            read => read?,
        }
        maintenance::append_at(database, &batch)?;
        if at_ms.is_some() {
            log.emptied = maintenance::count_emptied_at(database, &rewritten)?;
        }
        progress.show(1, 1);
        let is_later = |one: &SegmentName| one.chain != log.chain && one.at_ms > log.at_ms;
        if at_ms.is_none() && self.all_segments().await?.iter().any(is_later) {
            log.warnings.push(OTHER_CHAIN.to_owned());
        }
        Ok(log)
    }

    /// Passes the records after those of `log` to `sink`, up to a time or to the end.
    pub(crate) async fn read_segments(
        &self,
        snapshot: &SnapshotName,
        log: &mut RestoredLog,
        until_ms: Option<TimestampMs>,
        mut sink: impl FnMut(RawRecord) -> Result<()>,
    ) -> Result<()> {
        let mut names = self.segments(snapshot).await?;
        let end_ms = self.end_of(&names, log.at_ms);
        if until_ms.is_some_and(|until| until > end_ms) {
            let end = format_time(end_ms);
            return Err(BackupError::Impossible(format!(
                "the backup ends at {end}: choose that time, or `latest`"
            )));
        }
        // The end of the backup has all records, whatever their times are.
        let until_ms = until_ms.filter(|until| *until < end_ms).unwrap_or(TimestampMs::MAX);
        names.retain(|name| (name.last, name.at_ms) >= (log.records, log.at_ms));
        let read = async |name: SegmentName| (self.read(name.path()).await, name);
        let mut segments = stream::iter(names.clone()).map(read).buffered(DOWNLOADS_AT_ONCE);
        // What follows the requested time does not matter, even if it is damaged.
        while log.at_ms < until_ms
            && let Some((content, name)) = segments.next().await
        {
            let complete =
                format!("the backup is intact up to {0}, which `--at {0}` restores", format_time(log.at_ms));
            if name.after > log.records {
                let (first, last) = (log.records + 1, name.after);
                return Err(BackupError::Missing(format!("the records {first} to {last}; {complete}")));
            }
            let content = content.map_err(|error| match error {
                BackupError::Invalid { name, why } => {
                    BackupError::Invalid { name, why: format!("{why}; {complete}") }
                }
                error => error,
            })?;
            let segment = Segment::parse(&content)
                .ok_or_else(|| BackupError::invalid(&name.path(), "it is no segment"))?;
            if !log.add(&name, segment, until_ms, &mut sink)? {
                break;
            }
        }
        log.at_ms = until_ms.min(end_ms);
        let earlier = snapshot.at_ms..log.at_ms.saturating_sub(CLOCK_SKEW_MS_MAX);
        if names.iter().any(|name| name.last > log.records && earlier.contains(&name.at_ms)) {
            log.warnings.push(WRONG_CLOCK.to_owned());
        }
        Ok(())
    }

    /// Restores files to a storage, and compares them with the hashes in the database.
    ///
    /// # Errors
    /// If the target or the storage fails.
    pub async fn restore_files(
        &self,
        rows: &[MediaRow],
        storage: &Storage,
        result: &mut RestoredFiles,
    ) -> Result<()> {
        let restore = async |row: &MediaRow| (self.restore_file(row, storage).await, row.id.clone());
        let files = rows.iter().filter(|row| row.object.is_some());
        let mut outcomes = stream::iter(files).map(restore).buffer_unordered(DOWNLOADS_AT_ONCE);
        while let Some((outcome, id)) = outcomes.next().await {
            match outcome {
                Ok(true) => result.restored += 1,
                Ok(false) => result.gone += 1,
                Err(error @ (BackupError::Missing(_) | BackupError::Invalid { .. })) => {
                    result.problems.push((id, error.to_string()));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Returns false if the server states that it no longer had the file.
    async fn restore_file(&self, row: &MediaRow, storage: &Storage) -> Result<bool> {
        let (object, key_id) = (row.object.as_deref().unwrap_or_default(), self.key.signer.short());
        let key = BlobKey::parse(object).map_err(|error| BackupError::invalid(object, error))?;
        let names =
            (0..parts_of(row.size_bytes.unwrap_or(0))).map(|number| file_part(object, &key_id, number));
        let parts = stream::iter(names.collect::<Vec<_>>()).then(|name| self.read(name)).map_ok(Bytes::from);
        match Box::pin(storage.put(&key, parts, u64::MAX)).await {
            Ok(found) if row.sha256.as_ref().is_none_or(|hash| *hash == found.sha256.to_hex()) => Ok(true),
            Ok(_) => {
                Err(BackupError::invalid(&file_part(object, &key_id, 0), "the file differs from the upload"))
            }
            Err(PutError::Body(error @ BackupError::Missing(_))) => {
                self.read(file_gone(object, &key_id)).await.map(|_| false).map_err(|_| error)
            }
            Err(PutError::Body(error)) => Err(error),
            Err(error) => Err(BackupError::impossible(format!("cannot store a file: {error}"))),
        }
    }
}

impl RestoredLog {
    /// Continues with a segment. Returns false if it has a record after `until_ms`.
    fn add(
        &mut self,
        name: &SegmentName,
        Segment { header, records }: Segment,
        until_ms: TimestampMs,
        sink: &mut impl FnMut(RawRecord) -> Result<()>,
    ) -> Result<bool> {
        if let Some(identity) = header.identity {
            self.identity = identity;
        }
        for record in records {
            if record.seq <= self.records {
                continue;
            }
            if written_at(&record, name)? > until_ms {
                return Ok(false);
            }
            (self.records, self.digest) = (record.seq, Hex(record.digest_after(&self.digest.0)));
            sink(record)?;
        }
        if name.last > self.records || (name.last == self.records && header.digest != self.digest) {
            return Err(BackupError::Discontinuity(name.path()));
        }
        self.at_ms = self.at_ms.max(name.at_ms);
        Ok(true)
    }
}
