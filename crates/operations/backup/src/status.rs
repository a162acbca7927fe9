//! The status of backups, which every node can tell: for the page, the command line, metrics and alarms.

use alphorn_model::{Seq, TimestampMs};
use alphorn_store::{Reader, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    alarm::Alarm,
    file_order::FileProgress,
    history::{self, REHEARSAL_AGE_MS_MAX, REHEARSAL_FAILED, REHEARSAL_PASSED},
    plan::Plan,
    report::Report,
    state::State,
    time::{DAY_MS, HOUR_MS},
};

const PAUSED: &str = "backups are paused since the restore, until `alphorn backup resume` or `alphorn backup plan --to TARGET` confirms the plan";

/// The plan of backups, without its secrets.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct PlanSummary {
    /// When backups began.
    pub since_ms: TimestampMs,
    /// A folder, or the URL of a bucket.
    pub target: String,
    /// Whether the folder was on the disk of the data directory when the plan was made.
    #[serde(default)]
    pub same_disk: bool,
    /// Whether the bucket says that it has Object Lock.
    pub object_lock: bool,
    /// After this many days, nothing of a snapshot or segment remains.
    pub keep_days: u16,
    /// The days between two snapshots.
    pub snapshot_days: u16,
    /// The seconds between two segments.
    pub interval_seconds: u16,
}

/// The status of backups.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct Status {
    /// The time to which the server was restored, as long as it is mute.
    pub muted_restore_ms: Option<TimestampMs>,
    /// The plan, if there is one.
    pub plan: Option<PlanSummary>,
    /// Whether backups wait, after a restore, until `alphorn backup plan` confirms the plan.
    pub paused: bool,
    /// Whether the target has a snapshot and all files that it refers to.
    pub complete: bool,
    /// If the backup is complete, it has all records and files up to this record.
    pub records: Seq,
    /// The last record of the log.
    pub last_record: Seq,
    /// The age of the oldest change that the backup lacks.
    pub lag_ms: u64,
    /// When the last segment was written.
    pub last_segment_at_ms: Option<TimestampMs>,
    /// When the last snapshot was made.
    pub last_snapshot_at_ms: Option<TimestampMs>,
    /// The earliest time that can be restored.
    pub earliest_at_ms: Option<TimestampMs>,
    /// Whether the last attempt to delete a locked object failed, as it must.
    pub lock_verified: Option<bool>,
    /// When the last successful rehearsal ended.
    pub last_success_at_ms: Option<TimestampMs>,
    /// Whether the backup has begun again since then, so that this rehearsal does not count any more.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub last_success_outdated: bool,
    /// How far this node is, while it fetches uploaded files from a backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file_restore: Option<FileProgress>,
    /// The latest rehearsals, newest first.
    pub rehearsals: Vec<Report>,
    /// Why the backup fails now.
    pub errors: Vec<String>,
    /// Why this node could not look at the target, if the command line has asked it to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub unreachable: Option<String>,
    /// What needs an administrator.
    pub alarms: Vec<Alarm>,
}

/// After this time, a missing segment is an alarm: five minutes by default.
pub(crate) fn stall_ms(interval_seconds: u16) -> TimestampMs {
    u64::from(interval_seconds) * 60_000
}

impl Status {
    /// Reads the status, with at most `limit` rehearsals of each result.
    pub(crate) fn read(
        reader: &Reader<'_>,
        progress: Option<(Plan, Option<State>)>,
        limit: usize,
        now: TimestampMs,
    ) -> Result<Self, StoreError> {
        let mut entries = history::latest(reader, REHEARSAL_PASSED, limit)?;
        entries.extend(history::latest(reader, REHEARSAL_FAILED, limit)?);
        entries.sort_by_key(|entry| std::cmp::Reverse(entry.entry));
        let details = entries.into_iter().map(|entry| Value::Object(entry.action.details));
        let mut status = Self {
            last_record: reader.applied()?,
            muted_restore_ms: history::muted_restore(reader)?,
            last_success_at_ms: history::last_rehearsal_at(reader, REHEARSAL_PASSED)?,
            last_success_outdated: history::is_proof_outdated(reader)?,
            rehearsals: details.filter_map(|details| serde_json::from_value(details).ok()).collect(),
            ..Self::default()
        };
        if let Some((plan, state)) = progress {
            let empty = |started_at_ms| State { started_at_ms, ..State::default() };
            let state = match (state, history::broken_chain(reader)?) {
                (Some(state), Some(broken)) if state.chain == broken.chain => empty(broken.noticed_at_ms),
                (state, _) => state.unwrap_or_else(|| empty(plan.changed_at_ms)),
            };
            status.add_progress(reader, plan, &state, now)?;
        }
        Ok(status)
    }

    fn add_progress(
        &mut self,
        reader: &Reader<'_>,
        plan: Plan,
        state: &State,
        now: TimestampMs,
    ) -> Result<(), StoreError> {
        let age = |time: TimestampMs| now.saturating_sub(time);
        let lag_after =
            |seq: Seq| Ok::<_, StoreError>(reader.record(seq + 1)?.map_or(0, |next| age(next.time)));
        let (log_lag, files_lag) = match state.log {
            Some(log) => (lag_after(log.seq)?, lag_after(state.files)?),
            None => (0, 0),
        };
        self.complete = state.has_all_files;
        self.records = state.log.filter(|_| self.complete).map_or(0, |log| log.seq.min(state.files));
        self.lag_ms = if self.complete { log_lag.max(files_lag) } else { age(state.started_at_ms) };
        self.last_segment_at_ms = state.segment_at_ms;
        self.last_snapshot_at_ms = state.snapshot_at_ms;
        self.earliest_at_ms = state.earliest_at_ms;
        self.lock_verified = state.lock_verified;
        self.errors = state.failures.values().map(|failure| failure.error.clone()).collect();
        self.paused = history::is_paused(reader)?;
        if self.paused {
            self.errors = vec![PAUSED.to_owned()];
        }
        self.errors.sort_unstable();
        self.errors.dedup();

        let stall_ms = stall_ms(plan.interval_seconds);
        // The first copy of a large database, and the upload of a large file, may take longer than a segment.
        let lacks_segment =
            state.segment_at_ms.map_or(age(state.started_at_ms) > HOUR_MS, |at| age(at) > stall_ms);
        let snapshot_due = state.snapshot_at_ms.map(|at| at + u64::from(plan.snapshot_days) * DAY_MS);
        let failure_ms_max = if self.complete { HOUR_MS } else { stall_ms };
        let is_stalled = self.paused
            || lacks_segment
            || log_lag > stall_ms
            || files_lag > HOUR_MS
            || age(snapshot_due.unwrap_or(state.started_at_ms)) > DAY_MS
            || state.failures.values().any(|failure| age(failure.since_ms) > failure_ms_max);
        let alarms = [
            (Alarm::Stalled, is_stalled),
            (Alarm::RehearsalFailed, self.rehearsals.first().is_some_and(|last| last.problem.is_some())),
            (
                Alarm::RehearsalOverdue,
                age(self.last_success_at_ms.unwrap_or(0).max(plan.since_ms)) > REHEARSAL_AGE_MS_MAX,
            ),
            (Alarm::LockBroken, state.lock_verified == Some(false)),
            (Alarm::ObjectsMissing, history::are_objects_missing(reader)?),
        ];
        // A mute server makes no backups, and says why.
        let is_active = self.muted_restore_ms.is_none();
        self.alarms =
            alarms.into_iter().filter(|(_, holds)| *holds && is_active).map(|(alarm, _)| alarm).collect();
        let Plan {
            since_ms, target, same_disk, object_lock, keep_days, snapshot_days, interval_seconds, ..
        } = plan;
        self.plan = Some(PlanSummary {
            since_ms,
            target,
            same_disk,
            object_lock,
            keep_days,
            snapshot_days,
            interval_seconds,
        });
        Ok(())
    }
}
