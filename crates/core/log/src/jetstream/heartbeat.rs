//! Checks that records can be appended and applied, by writing a small record when nothing else was applied for a
//! while. If it is not applied in time, the connection is broken, even if the broker reports no problem.

use std::{sync::Arc, time::Duration};

use alphorn_model::{Aggregate, Record, RecordId, record::RECORD_VERSION, secret};
use tokio::time::Instant;

use super::{SharedState, append, health::State};
use crate::{LogError, Outcome};

/// How often the state is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// After this time without an applied record, a node writes a heartbeat.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// If a heartbeat is not applied within this time, another server of the broker is tried.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(3);

/// How often abandoned entries of pending appends are removed.
const SWEEP_INTERVAL: Duration = Duration::from_secs(60);

/// How long to wait for a server of the broker before the next one is tried.
const RECONNECT_INTERVAL: Duration = Duration::from_secs(3);

/// How often an unresponsive broker is tried.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// Monitors the log until the node stops.
pub(super) async fn run(shared: Arc<SharedState>) {
    let prefix = secret::alphanumeric(&alphorn_model::SystemEntropy, 16);
    let mut applied = shared.applied.clone();
    let mut last_progress = Instant::now();
    let mut count = 0_u64;
    let mut last_sweep = last_progress;
    let mut last_reconnect = last_progress;
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        shared.health.refresh();
        // Cancelled requests leave entries behind, especially under load.
        if last_sweep.elapsed() > SWEEP_INTERVAL {
            last_sweep = Instant::now();
            shared.pending_appends.sweep();
        }
        if applied.has_changed().unwrap_or(false) {
            applied.borrow_and_update();
            last_progress = Instant::now();
        }
        let state = shared.health.state().borrow().clone();
        let is_due = match state {
            State::Live => last_progress.elapsed() > IDLE_TIMEOUT,
            State::ReadOnly(LogError::Standby) => false,
            State::ReadOnly(_) => true,
            State::Starting | State::CatchingUp(_) | State::Fenced(_) => false,
        };
        if !is_due {
            continue;
        }
        if state == State::ReadOnly(LogError::NoQuorum) && last_reconnect.elapsed() > RECONNECT_INTERVAL {
            // An unresponsive server keeps its connections, so another one is tried.
            last_reconnect = Instant::now();
            reconnect(&shared).await;
        }
        count += 1;
        send_heartbeat(&shared, format!("hb{prefix}{count:x}"), matches!(state, State::Live)).await;
        if !matches!(state, State::Live) {
            tokio::time::sleep(PROBE_INTERVAL).await;
        }
    }
}

async fn reconnect(shared: &SharedState) {
    if let Err(error) = shared.client.force_reconnect().await {
        tracing::debug!(%error, "could not reconnect to another NATS server");
    }
}

async fn send_heartbeat(shared: &SharedState, id: String, is_live: bool) {
    let record = Record {
        v: RECORD_VERSION,
        id: RecordId(id),
        aggregate: Aggregate::Node(shared.settings.node),
        prev: None,
        node: shared.settings.node,
        time: shared.clock.now_ms(),
        facts: Vec::new(),
    };
    let id = record.id.clone();
    let outcome = tokio::time::timeout(HEARTBEAT_TIMEOUT, append::probe(shared, record)).await;
    if !matches!(outcome, Ok(Outcome::Committed(_))) {
        tracing::debug!(?outcome, "a heartbeat was not applied in time");
        if is_live || outcome.is_err() {
            shared.health.mark_unresponsive();
            reconnect(shared).await;
        }
    }
    shared.pending_appends.forget(&id);
}
