//! This node's view of the cluster's log: writable, catching up, read-only or fenced.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use alphorn_model::{ApplyOutcome, Digest, Seq};
use parking_lot::Mutex;
use tokio::{sync::watch, time::Instant};

use super::authentication::Claim;
use crate::LogError;

/// After this time without a response, no new records are sent. A broker without a quorum does not recover while
/// requests pile up (nats-server#8519).
const UNRESPONSIVE_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a write waits when the connection or the leader was lost. After an orderly stop of a server, both are
/// available again within moments.
const RECONNECT_GRACE: Duration = Duration::from_secs(2);

/// The state of a node in relation to the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// The node has not reached the log yet.
    Starting,
    /// The node is catching up. This is the number of missing records.
    CatchingUp(u64),
    /// The node is up to date and can write.
    Live,
    /// The node serves reads, but cannot write.
    ReadOnly(LogError),
    /// The node must not write until an administrator has solved the problem.
    Fenced(String),
}

/// The state of a standby site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standby {
    /// The number of records that the active site is known to have, and this one does not.
    pub lag: u64,
    /// The time since the last contact with the active site; `None` if there was none since this site's broker started.
    pub last_contact: Option<Duration>,
}

#[derive(Default)]
struct Inner {
    is_connected: bool,
    /// Set on standby sites.
    standby: Option<Standby>,
    /// Since when the broker does not respond to requests.
    unresponsive_since: Option<Instant>,
    /// Since when there is no connection, or no leader.
    unreachable_since: Option<Instant>,
    /// The number of missing records; `None` if the log was not reached yet.
    lag: Option<u64>,
    /// Whether the store has applied the records that were written while this node was stopped.
    has_reached_end: bool,
    /// Since when the broker reports fewer records than the store has applied.
    log_behind_since: Option<Instant>,
    disk_full: bool,
    /// A record that one of the replicas has left out.
    damaged: Option<Seq>,
    fenced: Option<String>,
    /// Whether the node was fenced because of its store.
    store_quarantined: bool,
    last_response: Option<Instant>,
    /// The log digests at the newest records, in order.
    digests: VecDeque<(Seq, Digest)>,
    /// Claims of record writers that were not compared yet, with the node number.
    claims: VecDeque<(u32, Claim)>,
    /// By node: whether its last claim that could be compared differs from the log that was applied here.
    disagreements: BTreeMap<u32, bool>,
}

/// Maximum number of digests. Nodes that are further behind are compared later.
const DIGESTS_MAX: usize = 4_096;

/// The state of this node, and the facts from which it is derived. Cheap to clone.
#[derive(Clone)]
pub(super) struct Health {
    inner: Arc<Mutex<Inner>>,
    state: Arc<watch::Sender<State>>,
}

impl Health {
    pub(super) fn new() -> Self {
        Self { inner: Arc::default(), state: Arc::new(watch::channel(State::Starting).0) }
    }

    pub(super) fn state(&self) -> watch::Receiver<State> {
        self.state.subscribe()
    }

    fn update(&self, update: impl FnOnce(&mut Inner)) {
        let mut inner = self.inner.lock();
        update(&mut inner);
        let now = inner.state();
        // Sent while the lock is held, so that observers see the states in the right order.
        self.state.send_if_modified(|state| {
            let is_changed = *state != now;
            if is_changed {
                tracing::debug!(?now, "log state changed");
                *state = now;
            }
            is_changed
        });
    }

    /// Notes that the connection was established or lost.
    pub(super) fn set_connected(&self, is_connected: bool) {
        self.update(|inner| {
            inner.is_connected = is_connected;
            if !is_connected {
                inner.unreachable_since.get_or_insert_with(Instant::now);
            }
        });
    }

    /// Notes that the broker responded to a write.
    pub(super) fn mark_responsive(&self) {
        self.update(|inner| {
            inner.unresponsive_since = None;
            inner.unreachable_since = None;
            inner.last_response = Some(Instant::now());
        });
    }

    /// Notes that the broker did not respond to a write that was sent at `since`.
    pub(super) fn request_timed_out(&self, since: Instant) {
        self.update(|inner| {
            // A response to a later request shows that the broker works.
            if inner.last_response.is_none_or(|last| last < since) {
                inner.unresponsive_since.get_or_insert(since);
            }
        });
    }

    /// Notes that no server accepted a record.
    pub(super) fn no_responder(&self) {
        self.inner.lock().unreachable_since.get_or_insert_with(Instant::now);
    }

    /// How long to wait for the connection or the leader to return.
    pub(super) fn reconnect_grace(&self) -> Duration {
        let since = self.inner.lock().unreachable_since;
        since.map_or(Duration::ZERO, |since| RECONNECT_GRACE.saturating_sub(since.elapsed()))
    }

    /// Marks the log as unresponsive, even if there is a connection.
    pub(super) fn mark_unresponsive(&self) {
        self.update(|inner| {
            inner.unresponsive_since =
                Some(Instant::now().checked_sub(UNRESPONSIVE_TIMEOUT * 2).unwrap_or_else(Instant::now));
        });
    }

    /// Stores the digests of applied records, for comparison with other nodes.
    pub(super) fn record_digests(&self, outcomes: &[ApplyOutcome]) {
        let mut inner = self.inner.lock();
        for outcome in outcomes {
            if inner.digests.len() >= DIGESTS_MAX {
                inner.digests.pop_front();
            }
            inner.digests.push_back((outcome.seq, outcome.digest));
        }
        inner.compare_claims();
    }

    /// Stores the claim of the next record's writer.
    pub(super) fn record_claim(&self, node: u32, claim: Claim) {
        let mut inner = self.inner.lock();
        if inner.claims.len() >= DIGESTS_MAX {
            inner.claims.pop_front();
        }
        inner.claims.push_back((node, claim));
    }

    /// Whether every node that wrote to the log had applied a different log than this node.
    pub(super) fn all_writers_disagree(&self) -> bool {
        let inner = self.inner.lock();
        !inner.disagreements.is_empty() && inner.disagreements.values().all(|disagrees| *disagrees)
    }

    /// The newest digest.
    pub(super) fn newest_digest(&self) -> Option<(Seq, Digest)> {
        self.inner.lock().digests.back().copied()
    }

    /// The digest up to a record, if it is still available.
    pub(super) fn digest_at(&self, seq: Seq) -> Option<Digest> {
        self.inner.lock().digest_at(seq)
    }

    /// Sets the number of missing records.
    pub(super) fn set_lag(&self, records: u64) {
        self.update(|inner| inner.lag = Some(records));
    }

    /// Notes that the store has applied the log up to its end. Until then, even a few missing records can be old.
    pub(super) fn mark_end_reached(&self) {
        self.update(|inner| inner.has_reached_end = true);
    }

    /// Sets the state of a standby site; `None` if this site is active.
    pub(super) fn set_standby(&self, standby: Option<Standby>) {
        self.update(|inner| inner.standby = standby);
    }

    /// The state of a standby site; `None` if this site is active.
    pub(super) fn standby(&self) -> Option<Standby> {
        self.inner.lock().standby.clone()
    }

    /// Notes whether the broker reports fewer records than the store has applied. Returns for how long this has been
    /// the case; `None` if it is not.
    pub(super) fn log_behind_store_for(&self, is_behind: bool) -> Option<Duration> {
        let mut inner = self.inner.lock();
        inner.log_behind_since =
            if is_behind { inner.log_behind_since.or_else(|| Some(Instant::now())) } else { None };
        inner.log_behind_since.map(|since| since.elapsed())
    }

    /// Notes that a replica lacks a record.
    pub(super) fn note_damage(&self, seq: Seq) {
        if self.inner.lock().damaged.replace(seq) != Some(seq) {
            tracing::warn!(seq, "a replica of the log lacks a record, asking the others");
        }
    }

    pub(super) fn damaged_record(&self) -> Option<Seq> {
        self.inner.lock().damaged
    }

    /// Sets whether the local disk is full.
    pub(super) fn set_disk_full(&self, full: bool) {
        self.update(|inner| inner.disk_full = full);
    }

    /// Fences this node: it must not write any more.
    pub(super) fn fence(&self, reason: &str) {
        tracing::error!(reason, "node fenced: it no longer takes part in the cluster");
        self.update(|inner| {
            inner.fenced.get_or_insert_with(|| reason.to_owned());
        });
    }

    /// Fences this node, and marks its store for a rebuild.
    pub(super) fn quarantine_store(&self, reason: &str) {
        let mut inner = self.inner.lock();
        // The first reason for fencing is kept.
        inner.store_quarantined |= inner.fenced.is_none();
        drop(inner);
        self.fence(reason);
    }

    /// Whether this node was fenced because of its store.
    pub(super) fn is_store_quarantined(&self) -> bool {
        self.inner.lock().store_quarantined
    }

    /// Whether this node was fenced.
    pub(super) fn is_fenced(&self) -> bool {
        self.inner.lock().fenced.is_some()
    }

    /// Updates the state, which also depends on the time.
    pub(super) fn refresh(&self) {
        self.update(|_| {});
    }

    /// Checks whether a new record can be sent.
    pub(super) fn check_writable(&self) -> Result<(), LogError> {
        self.inner.lock().check_writable()
    }
}

/// Up to this number of missing records, a node is considered up to date: they are applied within moments.
pub(super) const CAUGHT_UP_LAG_MAX: u64 = 2_000;

impl Inner {
    fn digest_at(&self, seq: Seq) -> Option<Digest> {
        let first = self.digests.front()?.0;
        let index = usize::try_from(seq.checked_sub(first)?).ok()?;
        self.digests.get(index).filter(|(at, _)| *at == seq).map(|(_, digest)| *digest)
    }

    /// Compares the claims of record writers with the log that was applied here.
    fn compare_claims(&mut self) {
        let newest = self.digests.back().map_or(0, |(seq, _)| *seq);
        while let Some((node, claim)) = self.claims.pop_front_if(|(_, claim)| claim.applied <= newest) {
            let digest = self.digest_at(claim.applied);
            if let Some(disagrees) = digest.and_then(|digest| claim.contradicts(&digest)) {
                self.disagreements.insert(node, disagrees);
            }
        }
    }

    fn check_writable(&self) -> Result<(), LogError> {
        if let Some(reason) = &self.fenced {
            return Err(LogError::Broken(reason.clone()));
        }
        if self.disk_full {
            return Err(LogError::DiskFull);
        }
        let is_unresponsive =
            self.unresponsive_since.is_some_and(|since| since.elapsed() > UNRESPONSIVE_TIMEOUT);
        if !self.is_connected || is_unresponsive {
            return Err(LogError::NoQuorum);
        }
        if !self.has_reached_end || self.lag.is_none_or(|records| records > CAUGHT_UP_LAG_MAX) {
            return Err(LogError::Behind);
        }
        if self.standby.is_some() {
            return Err(LogError::Standby);
        }
        Ok(())
    }

    fn state(&self) -> State {
        match (self.check_writable(), self.lag) {
            (Err(LogError::Broken(reason)), _) => State::Fenced(reason),
            (Ok(()), _) => State::Live,
            (Err(LogError::Behind), Some(records)) => State::CatchingUp(records),
            (Err(_), None) => State::Starting,
            (Err(reason), _) => State::ReadOnly(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_starts_is_live_only_after_it_has_applied_what_it_missed() {
        let health = Health::new();
        health.set_connected(true);
        health.set_lag(3);
        assert_eq!(*health.state().borrow(), State::CatchingUp(3));
        health.mark_end_reached();
        assert_eq!(*health.state().borrow(), State::Live);
        health.set_lag(CAUGHT_UP_LAG_MAX + 1);
        assert_eq!(health.check_writable(), Err(LogError::Behind));
    }
}
