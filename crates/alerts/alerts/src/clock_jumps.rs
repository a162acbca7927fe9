//! A clock that is set, rightly or wrongly, must not end an alert. The monotonic clock reveals the jump, and the lifetimes of the
//! open alerts begin again.

use alphorn_alert_tables::prelude::*;
use alphorn_model::{Aggregate, Fact, Refusal, fact::AlertFact, feature_level};
use alphorn_worker::clock::Instant;

use crate::service::Alerts;

const JUMP_MS_MIN: u64 = 60_000;
const ALERTS_MAX: usize = 10_000;

/// Followers call this before they judge anything by the time.
pub(crate) async fn settle(alerts: &Alerts) {
    let mut last = alerts.last_time.lock().await;
    let now = (Instant::now(), alerts.engine.now_ms());
    let jump_ms =
        now.1.abs_diff(last.1.saturating_add(u64::try_from((now.0 - last.0).as_millis()).unwrap_or(0)));
    if jump_ms >= JUMP_MS_MIN {
        tracing::warn!(seconds = jump_ms / 1_000, "the clock has jumped");
        if let Err(error) = Box::pin(restart_lifetimes(alerts)).await {
            return tracing::warn!(%error, "could not keep the alerts open, retrying");
        }
    }
    *last = now;
}

async fn restart_lifetimes(alerts: &Alerts) -> Result<(), Refusal> {
    let (level, open) =
        alerts.read(|reader| Ok((reader.feature_level()?, reader.alert_timers(ALERTS_MAX)?))).await?;
    for (id, _) in if level >= feature_level::FOURTH { open } else { Vec::new() } {
        alerts
            .engine
            .decide(Aggregate::Alert(id), |_| Ok((vec![Fact::Alert(AlertFact::ClockChanged {})], ())))
            .await?;
    }
    Ok(())
}
