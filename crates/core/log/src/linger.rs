//! Most records of a crowd can wait a moment, and then share one commit.

use std::{collections::VecDeque, time::Duration};

use alphorn_model::{
    Aggregate, Fact, Record,
    fact::{AccountFact, KeysFact},
};
use parking_lot::Mutex;
use tokio::time::Instant;

/// How long such records are collected.
pub(crate) const LINGER_TIMEOUT: Duration = Duration::from_millis(30);

/// They are collected only for this long after several records were in progress at the same time.
pub(crate) const CROWD_TIMEOUT: Duration = Duration::from_secs(1);

/// Most aggregates whose conflict is remembered.
const CONFLICTS_MAX: usize = 256;

/// Returns true if no person waits for a record: it has only read marks, and keys that were delivered, replaced or backed up.
pub(crate) fn can_linger(record: &Record) -> bool {
    record.facts.iter().all(|fact| match fact {
        Fact::Account(AccountFact::AccountDataSet { kind, .. }) => kind == "m.fully_read",
        Fact::Account(AccountFact::ReceiptMoved { .. })
        | Fact::Keys(
            KeysFact::BackupKeysStored { .. }
            | KeysFact::ToDeviceReceived { .. }
            | KeysFact::OneTimeKeysUploaded { .. },
        ) => true,
        _ => false,
    })
}

/// Lets a node of a cluster publish such records in bursts, which the log servers and all nodes commit together.
#[derive(Default)]
pub(crate) struct Bursts(Mutex<BurstState>);

#[derive(Default)]
struct BurstState {
    crowded_until: Option<Instant>,
    next_at: Option<Instant>,
    conflicts: VecDeque<Aggregate>,
}

impl Bursts {
    /// Returns when to publish a record that can linger, or `None` for at once. `has_company` says whether others are being published.
    pub(crate) fn join(&self, aggregate: &Aggregate, now: Instant, has_company: bool) -> Option<Instant> {
        let mut state = self.0.lock();
        if let Some(index) = state.conflicts.iter().position(|other| other == aggregate) {
            state.conflicts.remove(index);
            return None;
        }

        let planned = state.next_at.filter(|at| now < *at);
        if has_company || planned.is_some() {
            state.crowded_until = Some(now + CROWD_TIMEOUT);
        }

        let is_crowded = state.crowded_until.is_some_and(|until| now < until);
        state.next_at = planned.or(is_crowded.then_some(now + LINGER_TIMEOUT));
        state.next_at
    }

    /// Lets the next attempt go at once. If it waited again, other writers could overtake it every time.
    pub(crate) fn note_conflict(&self, aggregate: &Aggregate) {
        let conflicts = &mut self.0.lock().conflicts;
        conflicts.push_front(aggregate.clone());
        conflicts.truncate(CONFLICTS_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_records_of_a_crowd_wait_for_a_burst() {
        let bursts = Bursts::default();
        let anna = Aggregate::User("@anna:here.test".to_owned());
        let start = Instant::now();
        let join = |(at_ms, has_company)| {
            bursts
                .join(&anna, start + Duration::from_millis(at_ms), has_company)
                .map(|at| (at - start).as_millis())
        };

        let arrivals = [(0, false), (10, true), (39, false), (50, false), (2_000, false)];
        assert_eq!(arrivals.map(join), [None, Some(40), Some(40), Some(80), None]);

        bursts.note_conflict(&anna);
        assert_eq!([(3_000, true); 2].map(join), [None, Some(3_030)]);
    }
}
