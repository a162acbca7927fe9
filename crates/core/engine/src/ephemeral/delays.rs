//! When clients restarted their delayed events. They do so every few seconds, which is too often for the log.

use std::collections::HashMap;

use alphorn_model::TimestampMs;
use parking_lot::Mutex;

use super::{EphemeralState, EphemeralUpdate};

/// Most restarts that are remembered. The server may send further events although their clients restarted them.
const RESTARTS_MAX: usize = 100_000;

/// How long a restart is remembered after the end of the delay, while the event may not be sent yet.
const GRACE_MS: TimestampMs = 60_000;

struct Restart {
    at: TimestampMs,
    forget_at: TimestampMs,
}

/// The latest restart of each delayed event.
#[derive(Default)]
pub(super) struct Delays(Mutex<HashMap<String, Restart>>);

impl Delays {
    pub(super) fn restart(&self, id: &str, delay_ms: TimestampMs, now_ms: TimestampMs) {
        let mut restarts = self.0.lock();
        if restarts.len() >= RESTARTS_MAX && !restarts.contains_key(id) {
            restarts.retain(|_, restart| restart.forget_at > now_ms);
        }
        if restarts.len() < RESTARTS_MAX || restarts.contains_key(id) {
            let forget_at = now_ms.saturating_add(delay_ms).saturating_add(GRACE_MS);
            restarts.insert(id.to_owned(), Restart { at: now_ms, forget_at });
        }
    }
}

impl EphemeralState {
    /// Records that a client restarted a delayed event, and publishes it to the other nodes.
    pub(crate) fn restart_delay(&self, id: &str, delay_ms: TimestampMs, now_ms: TimestampMs) {
        self.delays.restart(id, delay_ms, now_ms);
        self.outbox.publish(|| EphemeralUpdate::DelayRestarted { id: id.to_owned(), delay_ms });
    }

    /// The time of the latest restart that this node knows.
    pub(crate) fn delay_restarted_at(&self, id: &str) -> Option<TimestampMs> {
        self.delays.0.lock().get(id).map(|restart| restart.at)
    }

    /// Removes an event that was sent or cancelled.
    pub(crate) fn forget_delay(&self, id: &str) {
        self.delays.0.lock().remove(id);
    }
}
