//! The status of the journal. The log says what it has; the follower saves how its tasks are doing.

use std::collections::BTreeMap;

use alphorn_archive_tables::prelude::*;
use alphorn_model::TimestampMs;
use alphorn_room_journal_format::PublicKey;
use alphorn_store::{Reader, StoreError};
use alphorn_worker::Cursors;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    CLOCK_ERROR_MS, DAY_MS,
    alarm::Alarm,
    error::{JournalError, Result},
    plan::{PROBE, Plan, since_plan},
};

/// The tasks of the follower.
pub(crate) const SEGMENTS: &str = "segments";
pub(crate) const TIMESTAMPS: &str = "timestamps";
pub(crate) const PROBING: &str = "probe";
pub(crate) const DISPOSAL: &str = "disposal";

const CURSOR: &str = "journal-progress";

/// The time without a complete round after which the journal has stalled.
pub(crate) fn stall_ms(interval_seconds: u16) -> TimestampMs {
    u64::from(interval_seconds) * 3_000 + 60_000
}

/// What the follower reports to all nodes. What it writes never depends on this.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    pub(crate) complete_until_ms: Option<TimestampMs>,
    pub(crate) failures: BTreeMap<String, Failure>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub(crate) since_ms: TimestampMs,
    pub(crate) error: String,
}

impl Progress {
    pub(crate) async fn load(cursors: &dyn Cursors) -> Result<Self> {
        let saved = cursors.load(CURSOR).await.map_err(JournalError::impossible)?;
        Ok(saved.and_then(|(text, _)| serde_json::from_str(&text).ok()).unwrap_or_default())
    }

    pub(crate) async fn save(&self, cursors: &dyn Cursors) -> Result<()> {
        let revision =
            cursors.load(CURSOR).await.map_err(JournalError::impossible)?.map_or(0, |saved| saved.1);
        let text = serde_json::to_string(self)?;
        cursors.save(CURSOR, text, revision).await.map(drop).map_err(JournalError::impossible)
    }
}

/// Where the journal goes.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct PlanSummary {
    /// A folder, or the URL of a bucket.
    pub target: String,
    /// Whether the bucket claims Object Lock.
    pub object_lock: bool,
    /// The seconds between two rounds.
    pub interval_seconds: u16,
    /// The origin of the timestamp authority, if there is one.
    pub authority: Option<String>,
    /// The Ed25519 key that verifies the journal, in hexadecimal.
    pub public_key: String,
}

/// The status of the journal. Times are in milliseconds since the Unix epoch.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct Status {
    /// The plan; null if there is no journal.
    pub plan: Option<PlanSummary>,
    /// Whether the server was restored, and an operator must confirm the plan.
    pub paused: bool,
    /// The number of segments, including those that were disposed of.
    pub segments: u64,
    /// The number of their entries.
    pub entries: u64,
    /// The hash of the last head, in hexadecimal.
    pub last_head: Option<String>,
    /// When the last segment was written.
    pub last_segment_at_ms: Option<TimestampMs>,
    /// The journal has all events from before this time.
    pub complete_until_ms: Option<TimestampMs>,
    /// The number of heads without a timestamp, counted up to 10,000.
    pub without_timestamp: u64,
    /// When the server last tried to delete a locked object.
    pub probed_at_ms: Option<TimestampMs>,
    /// Whether that object stayed.
    pub lock_verified: Option<bool>,
    /// Why tasks fail at the moment.
    pub errors: Vec<String>,
    /// What administrators are alerted about.
    pub alarms: Vec<Alarm>,
}

impl Status {
    pub(crate) fn read(
        reader: &Reader<'_>,
        plan: Plan,
        paused: bool,
        key: &PublicKey,
        progress: &Progress,
        now: TimestampMs,
    ) -> std::result::Result<Self, StoreError> {
        let (totals, probe) = (reader.journal_totals()?, since_plan(reader, PROBE)?);
        let lock_verified = probe.as_ref().and_then(|probe| probe.action.details.get("holds")?.as_bool());
        let has_failed_long = |task: &str| {
            progress.failures.get(task).is_some_and(|one| now.saturating_sub(one.since_ms) > DAY_MS)
        };
        let working_at = progress.complete_until_ms.unwrap_or(0).max(plan.changed_at_ms);
        let is_late = now.saturating_sub(working_at) > stall_ms(plan.interval_seconds);
        let last = reader.last_journal_segment()?;
        let is_ahead = last.as_ref().is_some_and(|last| last.until > now + CLOCK_ERROR_MS);
        let alarms = [
            (Alarm::Stalled, is_late || is_ahead || has_failed_long(PROBING) || has_failed_long(DISPOSAL)),
            (Alarm::LockBroken, lock_verified == Some(false)),
            (Alarm::TimestampsOverdue, has_failed_long(TIMESTAMPS)),
        ];
        let mut errors: Vec<_> = progress.failures.values().map(|failure| failure.error.clone()).collect();
        errors.dedup();
        errors.extend(
            is_ahead.then(|| "entries have a time in the future: a clock is or was wrong".to_owned()),
        );
        let Plan { target, object_lock, interval_seconds, authority, .. } = plan;
        Ok(Self {
            plan: Some(PlanSummary {
                target,
                object_lock,
                interval_seconds,
                authority,
                public_key: key.to_string(),
            }),
            paused,
            segments: totals.segments,
            entries: totals.entries,
            last_head: last.map(|last| last.head),
            last_segment_at_ms: totals.written_at,
            complete_until_ms: progress.complete_until_ms,
            without_timestamp: totals.without_timestamp,
            probed_at_ms: probe.map(|probe| probe.time),
            lock_verified,
            errors,
            alarms: alarms.into_iter().filter_map(|(alarm, is_raised)| is_raised.then_some(alarm)).collect(),
        })
    }
}
