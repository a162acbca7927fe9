//! Chooses the node that sends alerts, among those that hear each other. See `docs/decisions/0049`.

use std::time::{Duration, Instant};

use alphorn_log::{LogError, jetstream::State};
use serde::{Deserialize, Serialize};

/// How long a node listens for others after its start, before it sends without the lease.
const START_WAIT: Duration = Duration::from_secs(3);

/// How long a node has to be the first candidate. After a pause of its process, it has not read its messages yet.
const CONFIRM_WAIT: Duration = Duration::from_millis(300);

/// How long it waits at most for the previous sender to finish, and for the entries of others.
const HANDOVER_WAIT: Duration = Duration::from_secs(3);

/// How long a node with a working log sends without the lease. By then, the lease has a holder, even if this node does not
/// hear it.
const SUBSTITUTE_TIME: Duration = Duration::from_secs(30);

/// The claim of a node to send alerts. The lowest rank wins, and then the lowest number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Rank {
    LeaseHolder,
    Substitute,
    None,
}

/// What a node knows when it chooses.
pub(super) struct Situation {
    pub(super) log: State,
    pub(super) has_lease: bool,
    pub(super) has_entries: bool,
    /// The rank and number of the first candidate among the others.
    pub(super) rival: Option<(Rank, u32)>,
    /// Whether another node still sends, or has entries that this one lacks.
    pub(super) awaits_others: bool,
}

pub(super) struct Choice {
    node: u32,
    started_at: Instant,
    substitute_until: Instant,
    first_since: Option<Instant>,
    pub(super) rank: Rank,
    pub(super) is_chosen: bool,
}

impl Choice {
    pub(super) const fn new(node: u32, now: Instant) -> Self {
        Self {
            node,
            started_at: now,
            substitute_until: now,
            first_since: None,
            rank: Rank::None,
            is_chosen: false,
        }
    }

    pub(super) fn update(&mut self, situation: &Situation, now: Instant) {
        let Situation { log, has_lease, has_entries, rival, awaits_others } = situation;
        let hears_holder = rival.is_some_and(|(rank, _)| rank == Rank::LeaseHolder);
        if *has_lease || hears_holder || *has_entries || *log != State::Live {
            self.substitute_until = now + SUBSTITUTE_TIME;
        }
        self.rank = match log {
            State::Fenced(_) | State::CatchingUp(_) | State::ReadOnly(LogError::DiskFull) => Rank::None,
            _ if *has_lease => Rank::LeaseHolder,
            _ if (self.started_at + START_WAIT..self.substitute_until).contains(&now) => Rank::Substitute,
            _ => Rank::None,
        };
        let is_first = self.rank != Rank::None && rival.is_none_or(|rival| (self.rank, self.node) < rival);
        self.first_since = is_first.then(|| self.first_since.unwrap_or(now));
        let wait = if *awaits_others && !self.is_chosen { HANDOVER_WAIT } else { CONFIRM_WAIT };
        self.is_chosen = self.first_since.is_some_and(|since| since + wait <= now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of a minute in which node 2 sends, after it has heard the holder of the lease.
    fn seconds_chosen(log: State, has_lease: bool, rival: Option<(Rank, u32)>, awaits_others: bool) -> usize {
        let start = Instant::now();
        let mut choice = Choice::new(2, start);
        let mut situation = Situation {
            log,
            has_lease,
            has_entries: false,
            rival: Some((Rank::LeaseHolder, 1)),
            awaits_others,
        };
        let is_chosen = |second: &u64| {
            choice.update(&situation, start + START_WAIT + Duration::from_secs(*second));
            situation.rival = rival;
            choice.is_chosen
        };
        (0..60).filter(is_chosen).count()
    }

    #[test]
    fn the_lease_holder_sends_and_otherwise_the_lowest_number() {
        let cut_off = || State::ReadOnly(LogError::NoQuorum);
        assert_eq!(seconds_chosen(State::Live, true, Some((Rank::Substitute, 1)), false), 58);
        assert_eq!(seconds_chosen(State::Live, true, Some((Rank::Substitute, 1)), true), 56);
        assert_eq!(seconds_chosen(cut_off(), false, Some((Rank::Substitute, 3)), false), 58);
        assert_eq!(seconds_chosen(cut_off(), false, Some((Rank::Substitute, 1)), false), 0);
        assert_eq!(seconds_chosen(cut_off(), false, Some((Rank::LeaseHolder, 3)), false), 0);
        assert_eq!(seconds_chosen(State::Live, false, None, false), 28);
        assert_eq!(seconds_chosen(State::CatchingUp(9_000), true, None, false), 0);
    }
}
