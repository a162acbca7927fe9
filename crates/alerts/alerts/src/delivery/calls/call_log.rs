//! What became of recent calls. It is in memory only: after a restart, an attempt begins again with the first number.

use std::collections::{HashMap, HashSet};

use alphorn_model::alert::{DeliveryOutcome, Notice};
use parking_lot::Mutex;

use crate::delivery::outbox::Job;

/// With more entries, all are forgotten, and some phones ring once more.
const ENTRIES_MAX: usize = 100_000;

/// The outcome of an attempt is the first of these that any of its calls has. A phone of the person's own is tried again, even if
/// somebody has listened at a shared one.
const PRECEDENCE: [DeliveryOutcome; 7] = [
    DeliveryOutcome::Sent,
    DeliveryOutcome::NoAnswer,
    DeliveryOutcome::Unconfirmed,
    DeliveryOutcome::Busy,
    DeliveryOutcome::Retrying,
    DeliveryOutcome::SharedPhone,
    DeliveryOutcome::Refused,
];

/// A message at a phone, whoever it is for.
#[derive(PartialEq, Eq, Hash)]
struct CallKey {
    alert: String,
    notice: Notice,
    cause: i64,
    number: String,
}

impl CallKey {
    fn of(Job { key, .. }: &Job, number: &str) -> Self {
        Self { alert: key.alert.clone(), notice: key.notice, cause: key.cause.0, number: number.to_owned() }
    }
}

#[derive(Default)]
pub(super) struct CallLog {
    /// Each with the number of its attempt.
    outcomes: Mutex<HashMap<CallKey, (u32, DeliveryOutcome)>>,
    /// The systems, alerts and numbers that were refused since a phone last rang.
    refused: Mutex<HashSet<[String; 3]>>,
}

impl CallLog {
    pub(super) fn note(&self, job: &Job, number: &str, outcome: DeliveryOutcome) {
        let mut outcomes = self.outcomes.lock();
        if outcomes.len() >= ENTRIES_MAX {
            outcomes.clear();
        }
        outcomes.insert(CallKey::of(job, number), (job.failures, outcome));
    }

    pub(super) fn forget_outcomes(&self) {
        *self.outcomes.lock() = HashMap::new();
    }

    /// Returns true if a system had not refused this number yet. One wrong number must not make it count as failing.
    pub(super) fn note_refusal(&self, system: &str, job: &Job, number: &str) -> bool {
        let mut refused = self.refused.lock();
        refused.len() >= ENTRIES_MAX || refused.insert([system, &job.key.alert, number].map(str::to_owned))
    }

    pub(super) fn note_ring(&self, system: &str) {
        self.refused.lock().retain(|[other, ..]| other != system);
    }

    fn outcome(&self, job: &Job, number: &str) -> Option<DeliveryOutcome> {
        let (attempt, outcome) = *self.outcomes.lock().get(&CallKey::of(job, number))?;
        (attempt >= job.failures || outcome == DeliveryOutcome::SharedPhone).then_some(outcome)
    }

    /// Returns the numbers that the current attempt has not called.
    pub(super) fn untried(&self, job: &Job) -> Vec<String> {
        job.addresses.iter().filter(|number| self.outcome(job, number).is_none()).cloned().collect()
    }

    /// Returns the outcome of the current attempt so far.
    pub(super) fn best(&self, job: &Job) -> Option<DeliveryOutcome> {
        let outcomes = Vec::from_iter(job.addresses.iter().filter_map(|number| self.outcome(job, number)));
        PRECEDENCE.into_iter().find(|outcome| outcomes.contains(outcome))
    }

    /// Returns the outcome of the current attempt, if it needs no further call.
    pub(super) fn settle(&self, job: &Job) -> Option<DeliveryOutcome> {
        self.best(job).filter(|best| *best == DeliveryOutcome::Sent || self.untried(job).is_empty())
    }
}
