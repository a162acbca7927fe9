//! Counts failed attempts to sign in, until the security log takes the sums. Strangers can cause any number of them, so
//! they use a fixed amount of memory.

use std::{
    collections::{HashMap, HashSet},
    net::IpAddr,
};

use alphorn_engine::budget::network;
use alphorn_model::TimestampMs;
use parking_lot::Mutex;

/// Most names and most networks that are distinguished.
const DISTINCT_MAX: usize = 2_000;

/// The failed attempts since the sums were last taken.
#[derive(Debug, Default)]
pub struct FailureSums {
    /// The time of the first one.
    pub since: TimestampMs,
    /// The number of attempts with a wrong password or code.
    pub failed: u64,
    /// The number of attempts that a rate limit refused.
    pub limited: u64,
    /// The networks from which they came.
    pub networks: HashSet<IpAddr>,
    /// The wrong passwords and codes by user id. Strangers choose these ids, so the accounts may not exist.
    pub users: HashMap<String, u64>,
}

/// Counts the failed attempts of this node.
#[derive(Default)]
pub struct FailedSignIns(Mutex<Option<FailureSums>>, tokio::sync::Notify);

impl FailedSignIns {
    /// Counts an attempt. One that a rate limit has refused costs its sender nothing, so it adds no name.
    pub(crate) fn add(&self, now: TimestampMs, address: IpAddr, user: Option<String>, is_limited: bool) {
        let mut sums = self.0.lock();
        self.1.notify_one();
        let sums = sums.get_or_insert_with(|| FailureSums { since: now, ..FailureSums::default() });
        if sums.networks.len() < DISTINCT_MAX {
            sums.networks.insert(network(address));
        }
        if is_limited {
            sums.limited += 1;
            return;
        }
        sums.failed += 1;
        if let Some(user) =
            user.filter(|user| sums.users.len() < DISTINCT_MAX || sums.users.contains_key(user))
        {
            *sums.users.entry(user).or_default() += 1;
        }
    }

    /// Waits until an attempt has failed since this last returned.
    pub async fn added(&self) {
        self.1.notified().await;
    }

    /// Returns the sums if an attempt has failed, and starts again from zero.
    #[must_use]
    pub fn take(&self) -> Option<FailureSums> {
        self.0.lock().take()
    }
}
