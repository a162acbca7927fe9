//! What became of recent calls. It is in memory only: after a restart, an attempt begins again with the first number.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use alphorn_model::alert::{DeliveryOutcome, Notice};
use parking_lot::Mutex;
use tokio::time::Instant;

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

/// If another number has rung in vain, the person is probably at the busy one. The attempt calls that again after these pauses.
const BUSY_PAUSES: [Duration; 3] = [Duration::from_secs(5), Duration::from_secs(10), Duration::from_secs(20)];

/// The last call to a number.
#[derive(Clone, Copy)]
struct LastCall {
    attempt: u32,
    /// The earlier calls of that attempt.
    repeats: usize,
    outcome: DeliveryOutcome,
    ended_at: Instant,
}

/// Identifies a message to one number. Recipients who share the number have the same key.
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
    outcomes: Mutex<HashMap<CallKey, LastCall>>,
    /// The systems, alerts and numbers that were refused since a phone last rang.
    refused: Mutex<HashSet<[String; 3]>>,
}

impl CallLog {
    pub(super) fn note(&self, job: &Job, number: &str, outcome: DeliveryOutcome) {
        let repeats = self.last_call(job, number).map_or(0, |last| last.repeats + 1);
        let mut outcomes = self.outcomes.lock();
        if outcomes.len() >= ENTRIES_MAX {
            outcomes.clear();
        }
        outcomes.insert(
            CallKey::of(job, number),
            LastCall { attempt: job.failures, repeats, outcome, ended_at: Instant::now() },
        );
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

    fn last_call(&self, job: &Job, number: &str) -> Option<LastCall> {
        let last = *self.outcomes.lock().get(&CallKey::of(job, number))?;
        (last.attempt >= job.failures || last.outcome == DeliveryOutcome::SharedPhone).then_some(last)
    }

    /// Returns how long the current attempt waits before it calls a number. `None` if it is done with it.
    fn wait_for(&self, job: &Job, number: &str) -> Option<Duration> {
        let Some(last) = self.last_call(job, number) else { return Some(Duration::ZERO) };
        let has_rung_elsewhere =
            matches!(self.best(job), Some(DeliveryOutcome::NoAnswer | DeliveryOutcome::Unconfirmed));

        let pause = BUSY_PAUSES
            .get(last.repeats)
            .filter(|_| last.outcome == DeliveryOutcome::Busy && has_rung_elsewhere)?;
        Some(pause.saturating_sub(last.ended_at.elapsed()))
    }

    /// Returns the numbers that the current attempt can call now.
    pub(super) fn due_numbers(&self, job: &Job) -> Vec<String> {
        job.addresses
            .iter()
            .filter(|number| self.wait_for(job, number) == Some(Duration::ZERO))
            .cloned()
            .collect()
    }

    /// Returns the outcome of the current attempt so far.
    pub(super) fn best(&self, job: &Job) -> Option<DeliveryOutcome> {
        let outcomes = Vec::from_iter(
            job.addresses.iter().filter_map(|number| Some(self.last_call(job, number)?.outcome)),
        );
        PRECEDENCE.into_iter().find(|outcome| outcomes.contains(outcome))
    }

    /// Returns the outcome of the current attempt, if it needs no further call.
    pub(super) fn settle(&self, job: &Job) -> Option<DeliveryOutcome> {
        let is_done = job.addresses.iter().all(|number| self.wait_for(job, number).is_none());
        self.best(job).filter(|best| *best == DeliveryOutcome::Sent || is_done)
    }
}
