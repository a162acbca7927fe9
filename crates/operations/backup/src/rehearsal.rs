//! A rehearsal: restores a random second of yesterday, verifies all that the backup has received since, and reports to
//! the server. The program checks the restored store between these steps.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use alphorn_host::show::readable_time;
use alphorn_media::storage::Storage;
use alphorn_model::{Clock, Entropy, TimestampMs};
use alphorn_store::maintenance;

use crate::{
    archive::{Archive, Period, RestoredFiles, RestoredLog},
    error::{BackupError, Result},
    names::RESULTS,
    report::Report,
    seal::signature_line,
    target::Target,
    time::{DAY_MS, HOUR_MS},
};

/// The number of files that are restored.
const FILES: usize = 200;

/// A rehearsal in progress.
pub struct Rehearsal<'a> {
    archive: &'a Archive,
    clock: &'a dyn Clock,
    entropy: &'a dyn Entropy,
    start: Instant,
    /// The time for comparing the digest, which a real restore does not need: every part of the log is signed.
    comparison: Duration,
    report: Report,
}

pub(crate) fn result_path(report: &Report) -> String {
    format!("{RESULTS}/{:013}.txt", report.finished_at_ms)
}

/// Tells the server that a rehearsal could not start, because its key is lost or damaged. The result has no signature, and the
/// server counts every such result as a failure.
///
/// # Errors
/// If the target does not store the result.
pub async fn report_lost_key(target: &Target, clock: &dyn Clock) -> Result<()> {
    let path = result_path(&Report { finished_at_ms: clock.now_ms(), ..Report::default() });
    Ok(target.put(&path, "The rehearsal machine has no usable key.\n".into(), None).await?)
}

fn random_below(entropy: &dyn Entropy, limit: u64) -> u64 {
    let mut bytes = [0; 8];
    entropy.fill(&mut bytes);
    u64::from_le_bytes(bytes) % limit.max(1)
}

/// Returns a random second of yesterday in UTC, or of the whole period if it does not include yesterday.
fn choose_time(period: &Period, now: TimestampMs, entropy: &dyn Entropy) -> TimestampMs {
    let today = now - now % DAY_MS;
    let yesterday = (period.from_ms.max(today.saturating_sub(DAY_MS)), period.until_ms.min(today));
    let (from, until) = if yesterday.0 < yesterday.1 { yesterday } else { (period.from_ms, period.until_ms) };
    let time = from + random_below(entropy, until.saturating_sub(from));
    (time - time % 1_000).max(from)
}

impl<'a> Rehearsal<'a> {
    /// Starts a rehearsal.
    #[must_use]
    pub fn new(archive: &'a Archive, clock: &'a dyn Clock, entropy: &'a dyn Entropy) -> Self {
        Self {
            archive,
            clock,
            entropy,
            start: Instant::now(),
            comparison: Duration::ZERO,
            report: Report::default(),
        }
    }

    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Restores the database at a given or random time.
    ///
    /// # Errors
    /// If that fails, or the backup has not received anything for an hour.
    pub async fn restore(&mut self, at_ms: Option<TimestampMs>, database: &Path) -> Result<RestoredLog> {
        let now = self.clock.now_ms();
        let period = self.archive.periods().await?.pop();
        let period = period.ok_or_else(|| BackupError::Missing("a snapshot".to_owned()))?;
        if period.until_ms.saturating_add(HOUR_MS) < now {
            return Err(BackupError::Missing(format!("everything since {}", readable_time(period.until_ms))));
        }
        let at_ms = at_ms.unwrap_or_else(|| choose_time(&period, now, self.entropy));
        self.report.restored_to_ms = Some(at_ms);
        let log = Box::pin(self.archive.restore_database(Some(at_ms), database, true)).await?;
        if let Some(warning) = log.warnings.first() {
            return Err(BackupError::impossible(warning));
        }
        let start = Instant::now();
        if maintenance::digest_at(database)? != log.digest.0 {
            return Err(BackupError::impossible("the restored log differs from the one that was backed up"));
        }
        self.comparison = start.elapsed();
        self.report.records = log.records;
        (self.report.chain, self.report.digest) = (Some(log.chain.clone()), Some(log.digest()));
        Ok(log)
    }

    /// Notes that a real restore would have its database now.
    pub fn note_restored(&mut self) {
        self.report.restore_ms =
            self.start.elapsed().saturating_sub(self.comparison).as_millis().try_into().ok();
    }

    /// Restores random files, and verifies the snapshots and segments that follow the restored time.
    ///
    /// # Errors
    /// If anything is missing, damaged or forged.
    pub async fn verify(&mut self, mut log: RestoredLog, database: &Path, media: &Path) -> Result<()> {
        let (mut sample, mut after, mut seen) = (Vec::new(), String::new(), 0);
        loop {
            let page = maintenance::media_at(database, &after, 1_000)?;
            let Some(last) = page.last() else { break };
            after.clone_from(&last.id);
            for row in page.into_iter().filter(|row| row.object.is_some()) {
                seen += 1;
                let index = usize::try_from(random_below(self.entropy, seen)).unwrap_or(usize::MAX);
                if sample.len() < FILES {
                    sample.push(row);
                } else if let Some(chosen) = sample.get_mut(index) {
                    *chosen = row;
                }
            }
        }
        let storage = Storage::open_local(media).map_err(BackupError::impossible)?;
        let mut files = RestoredFiles::default();
        self.archive.restore_files(&sample, &storage, &mut files).await?;
        self.report.files = files.restored;
        // The result is not encrypted, and a media id is enough to download the file.
        if let Some((_, problem)) = files.problems.first() {
            return Err(BackupError::impossible(problem));
        }
        let mut snapshots = self.archive.snapshots().await?;
        snapshots.retain(|snapshot| snapshot.chain == log.chain);
        let (earlier, later) =
            snapshots.split_at(snapshots.partition_point(|snapshot| snapshot.at_ms <= log.at_ms));
        for snapshot in later {
            self.archive.read_snapshot(snapshot, |_, _| Ok(())).await?;
        }
        let base = earlier.last().ok_or_else(|| BackupError::Missing("a snapshot".to_owned()))?;
        self.archive.read_segments(base, &mut log, None, |_| Ok(())).await?;
        (self.report.last_record, self.report.last_digest) = (Some(log.records), Some(log.digest()));
        Ok(())
    }

    /// Signs the result, and stores it for the server. Returns it, and whether that has worked.
    pub async fn finish(mut self, problem: Option<&str>) -> (Report, Result<()>) {
        (self.report.finished_at_ms, self.report.duration_ms) = (self.clock.now_ms(), self.elapsed_ms());
        if let Some(problem) = problem {
            self.report.fail(problem);
        }
        let send = async {
            let (path, json) = (result_path(&self.report), serde_json::to_string(&self.report)?);
            let signed = signature_line(&self.archive.key.reporter(), &path, json.as_bytes()) + &json;
            Ok(self.archive.target.put(&path, signed.into(), None).await?)
        };
        let sent: Result<()> = send.await;
        (self.report, sent)
    }
}
