//! The workers of alerts: they work off what the store lists, and then wait for a record or a time.

use std::time::Duration;

use alphorn_model::Refusal;
use alphorn_worker::{Backoff, NextRound, Worker};

use crate::clock_jumps;
use crate::service::{Alerts, Changes};

/// The pause after a failed round. It does not grow, because an alert must go out as soon as it can.
const RETRY: Backoff = Backoff::constant(Duration::from_secs(1));

/// The shortest pause after a round without work. It limits the reads of a follower on a busy server.
const PAUSE_MIN: Duration = Duration::from_millis(100);

/// What can give a follower new work.
#[derive(Clone, Copy)]
pub enum Trigger<'a> {
    /// A record about an alert.
    AlertFacts,
    /// A fact of its own choice.
    On(&'a Changes),
    /// Any record.
    AnyRecord,
}

/// Returns a worker that a trigger or the emergency journal wakes.
pub fn worker<'a>(alerts: &'a Alerts, name: &'static str, trigger: Trigger<'_>) -> Worker<'a> {
    let worker = Worker::new(name).error_backoff(RETRY).gather(PAUSE_MIN);
    let worker = match trigger {
        Trigger::AlertFacts => worker.on_change(&alerts.alert_facts),
        Trigger::On(changes) => worker.on_change(changes),
        Trigger::AnyRecord => worker.on_change(&alerts.alert_facts).on(|| alerts.engine.next_record()),
    };
    match alerts.engine.fallback() {
        Some(journal) => worker.on_change(&journal.changes()).on_change(&alerts.sender.choice()),
        None => worker,
    }
}

/// Repeats `round` until the future is dropped.
pub async fn follow<F>(
    alerts: &Alerts,
    name: &'static str,
    trigger: Trigger<'_>,
    round: impl Fn() -> F + Send + Sync,
) where
    F: Future<Output = Result<NextRound, Refusal>> + Send,
{
    let round = || async {
        // Followers that use the emergency journal run on every node, and work while it is chosen.
        let turn = alerts.engine.fallback().map(|_| alerts.sender.try_begin_round());
        if matches!(turn, Some(None)) {
            return Ok(NextRound::OnTrigger);
        }

        clock_jumps::settle(alerts).await;
        Ok(round().await?)
    };
    worker(alerts, name, trigger).run(round).await;
}
