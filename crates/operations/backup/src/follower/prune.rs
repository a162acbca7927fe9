//! Deletes what has expired, once a day. A snapshot goes first, and then all that no remaining snapshot needs.

use std::collections::HashSet;

use alphorn_model::TimestampMs;
use bytes::Bytes;

use super::{Follower, Next};
use crate::{
    error::{BackupError, Result, blocking},
    history,
    inspection::Depth,
    names::{
        FILES, PARTS, PROBES, REMOVED, SEGMENTS, SNAPSHOTS, SegmentName, SnapshotName, file_path, parse_file,
        time_of,
    },
    plan::Plan,
    report::Report,
    state::State,
    time::{CLOCK_ERROR_MS, DAY_MS, HOUR_MS},
};

/// A little less than a day, so that deletions do not become later and later.
const INTERVAL_MS: TimestampMs = DAY_MS - HOUR_MS;

/// Returns the snapshots that are deleted now. These are at most those of one day, so that a wrong clock cannot delete
/// all history at once. The one that was written last stays, and so does the one that the last successful rehearsal restored.
fn expired(
    snapshots: &[SnapshotName],
    proof: Option<&Report>,
    plan: &Plan,
    state: &State,
    now: TimestampMs,
) -> Vec<SnapshotName> {
    let proven = snapshots.iter().rfind(|one| {
        proof.is_some_and(|proof| {
            proof.chain.as_ref() == Some(&one.chain) && Some(one.at_ms) <= proof.restored_to_ms
        })
    });
    let candidates = || snapshots.iter().filter(|one| Some(*one) != proven);
    let is_past = |snapshot: &SnapshotName| snapshot.at_ms <= now + CLOCK_ERROR_MS;
    // One that a wrong clock has dated in the future goes together with its successor.
    let written_at = |one: &SnapshotName| {
        let follows = |other: &&SnapshotName| match other.chain == one.chain {
            true => other.records >= one.records,
            false => other.chain == state.chain,
        };
        let successor = snapshots.iter().filter(follows).map(|other| other.at_ms).min();
        successor.filter(|_| !is_past(one)).unwrap_or(one.at_ms)
    };
    let limit = candidates().map(written_at).min().unwrap_or(0).saturating_add(DAY_MS);
    let is_expired = |one: &&SnapshotName| {
        Some(one.at_ms) != state.snapshot_at_ms
            && plan.expiry_of(written_at(one)) < now
            && written_at(one) <= limit
    };
    candidates().filter(is_expired).cloned().collect()
}

impl Follower {
    pub(super) async fn prune(&self) -> Result<Next> {
        let (state, now) = (self.state(), self.now());
        // Older chains are needed until this one is complete.
        let is_complete = state.has_all_files && state.snapshot_at_ms.is_some();
        if !is_complete || now.abs_diff(state.pruned_at_ms) < INTERVAL_MS {
            return Ok(Next::Later);
        }
        self.check_clock().await?;
        self.target.check(self.engine().server_name().as_str()).await?;
        // What follows would remove the traces of a loss, so the alarm has to come first.
        if self.backups.inspect(Depth::Thorough).await? {
            return Ok(Next::Later);
        }
        let names = self.target.list(SNAPSHOTS).await?;
        let mut remaining: Vec<_> = names.iter().filter_map(|name| SnapshotName::parse(name)).collect();
        remaining.sort_unstable();
        if !remaining.iter().any(|snapshot| Some(snapshot.at_ms) == state.snapshot_at_ms) {
            return Err(BackupError::Missing("its snapshot".to_owned()));
        }
        // After a failure, the rest is repeated without deleting the next snapshots.
        let is_retry = now.abs_diff(state.snapshots_pruned_at_ms) < INTERVAL_MS;
        let proof = self.engine().read(|reader| Ok(history::last_proof(reader)?)).await?;
        let snapshots =
            if is_retry { Vec::new() } else { expired(&remaining, proof.as_ref(), &self.plan, &state, now) };
        remaining.retain(|snapshot| !snapshots.contains(snapshot));
        for expired in snapshots {
            if !self.target.delete(&expired.manifest()).await? {
                return Err(BackupError::Target("it refuses to delete an expired snapshot".to_owned()));
            }
            self.state.lock().snapshots_pruned_at_ms = now;
        }
        let oldest_ms = remaining.first().map_or(0, |oldest| oldest.at_ms);
        self.delete_parts(&remaining, &state).await?;
        self.delete_segments(&remaining, oldest_ms).await?;
        // A file that a damaged index has lost would look unused.
        let store = self.engine().store().clone();
        blocking(move || Ok(store.check_table("media")?)).await?;
        let noted = self.delete_files(state.epoch, oldest_ms).await?;
        self.note_removed_files(state.epoch, &noted).await?;
        for name in self.target.list(PROBES).await? {
            if time_of(&name).is_some_and(|at| at.saturating_add(2 * DAY_MS) < now) {
                self.target.delete(&format!("{PROBES}/{name}")).await?;
            }
        }
        self.target.delete_unfinished(now.saturating_sub(DAY_MS)).await?;
        let earliest = remaining.iter().find(|snapshot| snapshot.chain.starts_with(&self.key_id));
        let mut state = self.state.lock();
        (state.pruned_at_ms, state.earliest_at_ms) = (now, earliest.map(|snapshot| snapshot.at_ms));
        Ok(Next::Later)
    }

    /// Deletes the parts of expired and interrupted snapshots, but not of one that was begun since `before`.
    async fn delete_parts(&self, snapshots: &[SnapshotName], before: &State) -> Result<()> {
        for folder in self.target.list(PARTS).await? {
            let latest = [before.copied_at_ms, self.state().copied_at_ms];
            let is_unused =
                |name: SnapshotName| !snapshots.contains(&name) && !latest.contains(&Some(name.at_ms));
            if SnapshotName::parse(&folder).is_some_and(is_unused) {
                for part in self.target.list(&format!("{PARTS}/{folder}")).await? {
                    self.target.delete(&format!("{PARTS}/{folder}/{part}")).await?;
                }
            }
        }
        Ok(())
    }

    async fn delete_segments(&self, snapshots: &[SnapshotName], oldest_ms: TimestampMs) -> Result<()> {
        for day in self.target.list(SEGMENTS).await? {
            // A wrong clock may have written to days in the future.
            let current = oldest_ms / DAY_MS + 1..=self.now() / DAY_MS + 1;
            if day.parse::<u64>().ok().is_none_or(|day| current.contains(&day)) {
                continue;
            }
            for name in self.target.list(&format!("{SEGMENTS}/{day}")).await? {
                let is_unused =
                    |segment: SegmentName| !snapshots.iter().any(|snapshot| snapshot.needs(&segment));
                if SegmentName::parse(&name).is_some_and(is_unused) {
                    self.target.delete(&format!("{SEGMENTS}/{day}/{name}")).await?;
                }
            }
        }
        Ok(())
    }

    /// Deletes files that the server removed before the oldest snapshot. Returns those that still have to wait.
    async fn delete_files(&self, epoch: u32, oldest_ms: TimestampMs) -> Result<HashSet<String>> {
        let mut noted = HashSet::new();
        for note in self.target.list(REMOVED).await? {
            let mut fields = note.splitn(3, '-');
            let (Some(at_ms), Some(of), Some(file)) = (time_of(&note), fields.nth(1), fields.next()) else {
                continue;
            };
            // A restore may have brought back a file that was removed in another epoch. A note from the future is replaced.
            let is_own = of.parse() == Ok(epoch) && at_ms <= self.now() + CLOCK_ERROR_MS;
            // A snapshot is named after the end of its copy, which may have begun before the note was written.
            if is_own && at_ms.saturating_add(HOUR_MS) >= oldest_ms {
                noted.insert(file.to_owned());
                continue;
            }
            let is_unused = is_own && !self.unused_of(vec![file.to_owned()]).await?.is_empty();
            if is_unused && !self.target.delete(&file_path(file)).await? {
                noted.insert(file.to_owned());
                continue;
            }
            self.target.delete(&format!("{REMOVED}/{note}")).await?;
        }
        Ok(noted)
    }

    async fn note_removed_files(&self, epoch: u32, noted: &HashSet<String>) -> Result<()> {
        for folder in self.target.list(FILES).await? {
            let mut names = self.target.list(&format!("{FILES}/{folder}")).await?;
            names.retain(|name| !noted.contains(name));
            for name in self.unused_of(names).await? {
                let note = format!("{REMOVED}/{}-{epoch}-{name}", self.now());
                self.target.put(&note, Bytes::from_static(b"\n"), None).await?;
            }
        }
        Ok(())
    }

    /// Returns the parts of files that the server no longer has, or that were written for other keys.
    async fn unused_of(&self, names: Vec<String>) -> Result<Vec<String>> {
        let current = self.key_id.clone();
        let read = self.engine().read(move |reader| {
            let mut unused = Vec::new();
            for name in names {
                if let Some((object, key_id)) = parse_file(&name)
                    && (key_id != current || !reader.object_is_used(object)?)
                {
                    unused.push(name);
                }
            }
            Ok(unused)
        });
        Ok(read.await?)
    }
}
