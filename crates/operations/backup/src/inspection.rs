//! Looks whether the target still has what the server has written. The saved state only says what was once there.
//!
//! A loss is written to the audit log. So every node knows it, the alarm lasts until a rehearsal succeeds, and the node with the
//! lease begins a new chain.

use std::time::Duration;

use alphorn_host::show::readable_time;
use alphorn_model::fact::{Actor, AdministrationFact, AuditAction};
use alphorn_model::{Aggregate, Fact, TimestampMs, secret};
use serde::{Deserialize, Serialize};

use crate::{
    Backups, Target,
    error::{BackupError, Result},
    history::{self, OBJECTS_MISSING},
    keys::public_key,
    names::{SEGMENTS, SNAPSHOTS, SegmentName, SnapshotName, file_part},
    state::State,
    time::DAY_MS,
};

/// The number of uploaded files that are looked for.
const FILES: usize = 20;

/// How much is examined.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Depth {
    /// The latest snapshot and the last segment.
    Quick,
    /// Also all parts of that snapshot, all segments since, some files, and the earliest snapshot.
    Thorough,
}

impl Depth {
    /// A network share whose server is down can block indefinitely.
    const fn timeout(self) -> Duration {
        Duration::from_secs(match self {
            Self::Quick => 5,
            Self::Thorough => 300,
        })
    }
}

impl Backups {
    /// Records it and returns true if the target has lost something. Fails if it cannot be reached.
    pub(crate) async fn inspect(&self, depth: Depth) -> Result<bool> {
        let Some(plan) = self.plan_unless_paused().await? else { return Ok(false) };
        if alphorn_egress::check_unmuted().is_err() {
            return Ok(false);
        }

        let secrets = plan.secrets(&self.engine)?;
        let target = Target::new(&plan.target, secrets.access.as_ref())?;
        let state =
            State::load(&*self.cursors, &plan, self.engine.epochs().current()).await?.unwrap_or_default();
        let key_id = public_key(&secrets.signing_key()).short();

        let search = async {
            let mut missing = match state.snapshot() {
                Some(snapshot) => self.find_missing(&target, &state, &snapshot, &key_id, depth).await?,
                None => None,
            };
            if missing.is_none() && depth == Depth::Thorough {
                let is_kept = |at_ms: &TimestampMs| plan.expiry_of(*at_ms) > self.engine.now_ms();
                missing = find_lost_snapshot(&target, state.earliest_at_ms.filter(is_kept)).await?;
            }
            // A share that is not mounted lacks everything.
            target.check(self.engine.server_name().as_str()).await?;
            Ok(missing)
        };
        let silent = |_| Err(BackupError::Target("it does not respond".to_owned()));
        let Some(missing) =
            tokio::time::timeout(depth.timeout(), Box::pin(search)).await.unwrap_or_else(silent)?
        else {
            return Ok(false);
        };

        let chain = state.chain;
        let action = AuditAction::new(Actor::script(), OBJECTS_MISSING).on_target(plan.target.as_str());
        let action = action.with("chain", chain.as_str()).with("missing", missing.as_str());
        let record = self.engine.decide(Aggregate::Server, move |reader| {
            let is_new = history::broken_chain(reader)?.is_none_or(|broken| broken.chain != chain);
            let fact = Fact::Administration(AdministrationFact::Acted(action.clone()));
            Ok((Vec::from_iter(is_new.then_some(fact)), is_new))
        });
        if record.await? {
            tracing::error!(missing, "the target has lost a part of the backup: beginning a new one");
        }

        Ok(true)
    }

    /// Describes the first thing that a restore of the latest state would lack.
    async fn find_missing(
        &self,
        target: &Target,
        state: &State,
        snapshot: &SnapshotName,
        key_id: &str,
        depth: Depth,
    ) -> Result<Option<String>> {
        let mut expected = vec![snapshot.manifest(), snapshot.part(0)];
        expected.extend(state.last_segment.clone().filter(|_| state.segment_at_ms >= state.snapshot_at_ms));
        if depth == Depth::Thorough && state.has_all_files && state.lost_files.is_empty() {
            expected.extend(self.some_files(snapshot, key_id).await?);
        }

        for name in expected {
            if !target.retain(&name, None).await? {
                return Ok(Some(name));
            }
        }
        if depth == Depth::Quick {
            return Ok(None);
        }

        let first_part = snapshot.part(0);
        let (folder, _) = first_part.rsplit_once('/').unwrap_or_default();
        if (target.list(folder).await?.len() as u64) < state.snapshot_parts {
            return Ok(Some(format!("a part in {folder}")));
        }

        find_gap(target, snapshot).await
    }

    /// Returns the names of some files that the target must have.
    async fn some_files(&self, snapshot: &SnapshotName, key_id: &str) -> Result<Vec<String>> {
        let start = secret::alphanumeric(self.engine.entropy(), 2);
        let rows = self.engine.read(move |reader| {
            let rows = reader.media_after(&start, FILES)?;
            Ok(if rows.is_empty() { reader.media_after("", FILES)? } else { rows })
        });

        // Younger ones may still be on their way.
        let old =
            rows.await?.into_iter().filter(|row| row.created_at.saturating_add(DAY_MS) < snapshot.at_ms);
        Ok(old.filter_map(|row| Some(file_part(&row.object?, key_id, 0))).collect())
    }
}

/// Describes the snapshot of this time, if the target lacks it.
async fn find_lost_snapshot(target: &Target, at_ms: Option<TimestampMs>) -> Result<Option<String>> {
    let Some(at_ms) = at_ms else { return Ok(None) };
    let names = target.list(SNAPSHOTS).await?;
    let exists = names.iter().filter_map(|name| SnapshotName::parse(name)).any(|one| one.at_ms == at_ms);

    Ok((!exists).then(|| format!("the snapshot of {}", readable_time(at_ms))))
}

/// Finds records between a snapshot and the last segment that no segment has.
async fn find_gap(target: &Target, snapshot: &SnapshotName) -> Result<Option<String>> {
    let mut segments = Vec::new();
    for day in target.list(SEGMENTS).await?.iter().filter(|day| day.parse::<u64>().is_ok()) {
        let names = target.list(&format!("{SEGMENTS}/{day}")).await?;
        segments.extend(
            names.iter().filter_map(|name| SegmentName::parse(name)).filter(|one| snapshot.needs(one)),
        );
    }
    segments.sort_unstable();

    let mut last = snapshot.records;
    for segment in segments {
        if segment.after > last {
            return Ok(Some(format!("the records {} to {}", last + 1, segment.after)));
        }
        last = last.max(segment.last);
    }

    Ok(None)
}
