//! Counts and logs the results of notifications for each gateway.

use std::{collections::BTreeMap, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

/// Users choose their gateways, so further ones are counted together.
const GATEWAYS_MAX: usize = 30;
const OTHER_GATEWAYS: &str = "other";

/// The shortest time between two lines in the log about one gateway.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The results for one gateway since this node started.
#[derive(Debug, Clone, Copy, Default)]
pub struct Counts {
    /// Notifications that it has accepted.
    pub sent: u64,
    /// Attempts that have failed.
    pub failed: u64,
    /// Notifications that were given up.
    pub dropped: u64,
    failure_logged_at: Option<Instant>,
    drop_logged_at: Option<Instant>,
}

/// The results of this node.
#[derive(Default)]
pub struct Statistics(Mutex<BTreeMap<String, Counts>>);

fn is_due(logged_at: &mut Option<Instant>) -> bool {
    let is_due = logged_at.is_none_or(|at| at.elapsed() >= LOG_INTERVAL);
    if is_due {
        *logged_at = Some(Instant::now());
    }
    is_due
}

impl Statistics {
    /// Returns the results by the host of the gateway.
    #[must_use]
    pub fn by_gateway(&self) -> BTreeMap<String, Counts> {
        self.0.lock().clone()
    }

    fn change(&self, gateway: &str, change: impl FnOnce(&mut Counts)) {
        let mut all = self.0.lock();
        let has_room = all.len() < GATEWAYS_MAX || all.contains_key(gateway);
        change(all.entry(if has_room { gateway } else { OTHER_GATEWAYS }.to_owned()).or_default());
    }

    pub(crate) fn count_success(&self, gateway: &str) {
        self.change(gateway, |counts| counts.sent += 1);
    }

    pub(crate) fn count_failure(&self, gateway: &str, error: &str) {
        self.change(gateway, |counts| {
            counts.failed += 1;
            if is_due(&mut counts.failure_logged_at) {
                tracing::warn!(gateway, error, "a push gateway fails, retrying");
            }
        });
    }

    pub(crate) fn count_drop(&self, gateway: &str, reason: &str) {
        self.change(gateway, |counts| {
            counts.dropped += 1;
            if is_due(&mut counts.drop_logged_at) {
                tracing::warn!(gateway, reason, "gave up a push notification");
            }
        });
    }
}
