//! The loop of a follower: it works off what the store lists, and then waits for a record or a time.

use std::time::Duration;

use alphorn_model::Refusal;

use crate::clock_jumps;
use crate::service::{Alerts, Changes};

/// The pause after a failed round.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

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

/// When a follower has its next round.
pub enum NextRound {
    /// At once.
    Now,
    /// At its trigger, or after this time.
    Within(Duration),
    /// At its trigger.
    OnTrigger,
}

/// Waits until a node that takes over the lease knows everything that the previous one did.
pub(crate) async fn catch_up(alerts: &Alerts) {
    while alerts.engine.read_barrier().await.is_err() {
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// Repeats `round` until the future is dropped.
pub async fn follow<F>(alerts: &Alerts, trigger: Trigger<'_>, round: impl Fn() -> F)
where
    F: Future<Output = Result<NextRound, Refusal>>,
{
    let notifier = alerts.engine.notifier();
    let mut changes = match trigger {
        Trigger::On(changes) => changes.clone(),
        Trigger::AlertFacts | Trigger::AnyRecord => alerts.alert_facts.clone(),
    };
    // Followers that use the emergency journal run on every node, and work while it is chosen.
    let mut journal = alerts.engine.fallback().map(|journal| journal.changes());
    loop {
        let turn = if journal.is_some() { Some(alerts.sender.begin_round().await) } else { None };
        changes.mark_unchanged();
        let applied = notifier.applied();
        clock_jumps::settle(alerts).await;
        let next_round = Box::pin(round()).await;
        drop(turn);
        let timeout = match next_round {
            Ok(NextRound::Now) => continue,
            Ok(NextRound::Within(timeout)) => timeout,
            Ok(NextRound::OnTrigger) => Duration::MAX,
            Err(error) => {
                tracing::warn!(%error, "could not process alerts, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
                continue;
            }
        };
        tokio::time::sleep(PAUSE_MIN).await;
        tokio::select! {
            _ = changes.changed() => {}
            Some(()) = async { journal.as_mut()?.changed().await.ok() } => {}
            () = notifier.wait_applied_after(applied), if matches!(trigger, Trigger::AnyRecord) => {}
            () = tokio::time::sleep(timeout.saturating_sub(PAUSE_MIN)) => {}
        }
    }
}
