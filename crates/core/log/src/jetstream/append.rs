//! Appends a record and retries until the outcome is known.

use std::{sync::Arc, time::Duration};

use alphorn_model::{Aggregate, ApplyOutcome, Record, Seq};
use bytes::Bytes;
use rand::RngExt as _;
use tokio::{sync::oneshot, time::Instant};

use super::{
    IN_FLIGHT_MAX, SharedState,
    apply::Task,
    health::State,
    pending_appends::PendingAppend,
    publish::{Attempt, publish},
};
use crate::{LogError, Outcome, linger::can_linger};

/// How long one call retries. If the outcome is still unknown, the caller repeats the call with the same record.
const APPEND_TIMEOUT: Duration = Duration::from_secs(6);

/// How long a repeated call for the same record retries. The caller decides how often to repeat it.
const REPEATED_APPEND_TIMEOUT: Duration = Duration::from_secs(2);

/// How long to wait until a stored record is applied on this node. Then the outcome is unknown.
const APPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// Appends a record, unless the broker is known to be unresponsive.
pub(super) async fn append(shared: Arc<SharedState>, record: Arc<Record>) -> Outcome {
    let has_company = shared.in_flight.available_permits() < IN_FLIGHT_MAX;
    if can_linger(&record)
        && let Some(burst_at) = shared.bursts.join(&record.aggregate, Instant::now(), has_company)
    {
        tokio::time::sleep_until(burst_at).await;
    }

    let outcome = append_with(&shared, &record, HealthCheck::Required).await;
    if outcome == Outcome::Conflict && can_linger(&record) {
        shared.bursts.note_conflict(&record.aggregate);
    }
    outcome
}

/// Appends a record even if the broker was unresponsive, to check whether it responds again.
pub(super) async fn probe(shared: &SharedState, record: Record) -> Outcome {
    append_with(shared, &record, HealthCheck::Skipped).await
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum HealthCheck {
    Required,
    Skipped,
}

async fn append_with(shared: &SharedState, record: &Record, health_check: HealthCheck) -> Outcome {
    let body = match serde_json::to_vec(record) {
        Ok(body) if body.len() <= shared.record_bytes_max() => Bytes::from(body),
        Ok(_) => return Outcome::NotCommitted(LogError::TooLarge),
        Err(error) => return Outcome::NotCommitted(LogError::Broken(error.to_string())),
    };
    let pending = shared.pending_appends.register(&record.id);
    if !pending.is_retry
        && health_check == HealthCheck::Required
        && let Err(error) = wait_until_writable(shared).await
    {
        shared.pending_appends.forget(&record.id);
        return Outcome::NotCommitted(error);
    }
    let Ok(_permit) = shared.in_flight.acquire().await else {
        return Outcome::NotCommitted(LogError::Stopping);
    };
    let attempts = Attempts {
        shared,
        subject: shared.names.aggregate_subject(&record.aggregate),
        expected: record.prev,
        may_be_stored: pending.is_retry,
        deadline: Instant::now() + if pending.is_retry { REPEATED_APPEND_TIMEOUT } else { APPEND_TIMEOUT },
        record,
        pending,
        auth_header: shared.claim().header_value(&shared.settings.keys, &body),
        body,
    };
    let outcome = attempts.run().await;
    if outcome != Outcome::Unknown {
        shared.pending_appends.forget(&record.id);
    }
    outcome
}

/// Checks whether a new record can be sent. If the connection was lost recently, this waits until it is restored.
async fn wait_until_writable(shared: &SharedState) -> Result<(), LogError> {
    let result = shared.health.check_writable();
    let grace = shared.health.reconnect_grace();
    if result != Err(LogError::NoQuorum) || grace.is_zero() {
        return result;
    }
    let mut state = shared.health.state();
    drop(tokio::time::timeout(grace, state.wait_for(|state| *state == State::Live)).await);
    shared.health.check_writable()
}

struct Attempts<'a> {
    shared: &'a SharedState,
    record: &'a Record,
    body: Bytes,
    /// The authentication header for the body.
    auth_header: String,
    subject: String,
    /// The expected last record of the aggregate for the broker's comparison, including void ones.
    expected: Option<Seq>,
    pending: PendingAppend,
    /// Whether an earlier attempt may have stored the record.
    may_be_stored: bool,
    deadline: Instant,
}

impl Attempts<'_> {
    async fn run(mut self) -> Outcome {
        loop {
            let sent = Instant::now();
            let attempt = tokio::select! {
                biased;
                outcome = self.pending.outcome() => {
                    self.shared.health.mark_responsive();
                    return to_outcome(outcome);
                }
                attempt = publish(self.shared, &self.subject, &self.record.id, self.expected, (self.body.clone(), &self.auth_header)) => attempt,
            };
            match attempt {
                Attempt::Ambiguous => self.shared.health.request_timed_out(sent),
                Attempt::NoResponder => self.shared.health.no_responder(),
                _ => self.shared.health.mark_responsive(),
            }
            if let Some(outcome) = self.evaluate(attempt).await {
                return outcome;
            }
            if Instant::now() > self.deadline {
                return self.unresolved(LogError::NoQuorum);
            }
            let pause_ms = rand::rng().random_range(5..50);
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        }
    }

    /// Returns the outcome of an attempt; `None` to try again.
    async fn evaluate(&mut self, attempt: Attempt) -> Option<Outcome> {
        match attempt {
            Attempt::Stored(_) => {
                self.may_be_stored = true;
                let applied = tokio::time::timeout(APPLY_TIMEOUT, self.pending.outcome()).await;
                Some(applied.map_or(Outcome::Unknown, to_outcome))
            }
            Attempt::Conflict(last) => self.resolve_conflict(last).await,
            Attempt::Busy => None,
            Attempt::Ambiguous => {
                self.may_be_stored = true;
                None
            }
            Attempt::NoResponder if self.may_be_stored => None,
            Attempt::NoResponder if !self.shared.health.reconnect_grace().is_zero() => None,
            Attempt::NoResponder => Some(Outcome::NotCommitted(LogError::NoQuorum)),
            Attempt::Refused(error) => Some(self.unresolved(error)),
        }
    }

    fn unresolved(&self, error: LogError) -> Outcome {
        if self.may_be_stored { Outcome::Unknown } else { Outcome::NotCommitted(error) }
    }

    /// Handles a conflict: the subject has a newer record, from another node, from an earlier attempt, or a void one.
    async fn resolve_conflict(&mut self, last: Seq) -> Option<Outcome> {
        let mut applied = self.shared.applied.clone();
        let reached = applied.wait_for(|applied| *applied >= last);
        if tokio::time::timeout(APPLY_TIMEOUT, reached).await.is_err() {
            return Some(self.unresolved(LogError::Behind));
        }
        if let Some(outcome) = self.pending.try_outcome() {
            return Some(to_outcome(outcome));
        }
        match head(self.shared, &self.record.aggregate).await {
            None => Some(self.unresolved(LogError::Stopping)),
            Some(head) if Some(head) == self.record.prev => {
                self.expected = Some(last);
                None
            }
            Some(_) => Some(Outcome::Conflict),
        }
    }
}

async fn head(shared: &SharedState, aggregate: &Aggregate) -> Option<Seq> {
    let (responder, head) = oneshot::channel();
    shared.tasks.send(Task::Head(aggregate.clone(), responder)).await.ok()?;
    head.await.ok()
}

fn to_outcome(outcome: ApplyOutcome) -> Outcome {
    if outcome.accepted { Outcome::Committed(outcome.seq) } else { Outcome::Conflict }
}
