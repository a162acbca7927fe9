//! Limits the codes that are exchanged at a provider. Strangers can bring any code, and a provider that receives too many
//! wrong ones blocks this server. The limit is apart from that of passwords, which must work when the provider fails.

use std::{collections::HashMap, net::IpAddr, time::Duration};

use alphorn_engine::budget::network;
use parking_lot::Mutex;
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::Instant,
};

const CONCURRENT_MAX: usize = 16;
const WAIT_MAX: Duration = Duration::from_secs(15);

/// How many exchanges of a network can fail in a period, and of how many networks the first failure is logged.
const PERIOD: Duration = Duration::from_secs(60);
const FAILURES_MAX: usize = 20;
const LOGGED_MAX: usize = 10;

pub(super) struct Exchanges {
    turns: Semaphore,
    /// The start of the period, and the failures of each network in it.
    failures: Mutex<(Instant, HashMap<IpAddr, usize>)>,
}

impl Exchanges {
    pub(super) fn new() -> Self {
        Self { turns: Semaphore::new(CONCURRENT_MAX), failures: Mutex::new((Instant::now(), HashMap::new())) }
    }

    fn allows(&self, address: IpAddr) -> bool {
        let mut failures = self.failures.lock();
        if failures.0.elapsed() >= PERIOD {
            *failures = (Instant::now(), HashMap::new());
        }
        failures.1.get(&network(address)).is_none_or(|count| *count < FAILURES_MAX)
    }

    /// Returns `None` if too many exchanges of the network have failed, or the wait is too long.
    pub(super) async fn wait_for_turn(&self, address: IpAddr) -> Option<SemaphorePermit<'_>> {
        if !self.allows(address) {
            return None;
        }
        let turn = tokio::time::timeout(WAIT_MAX, self.turns.acquire()).await.ok()?.ok()?;
        self.allows(address).then_some(turn)
    }

    /// Counts a failure. Returns true if it is to be logged.
    pub(super) fn record_failure(&self, address: IpAddr) -> bool {
        let mut failures = self.failures.lock();
        let count = failures.1.entry(network(address)).or_default();
        *count += 1;
        *count == 1 && failures.1.len() <= LOGGED_MAX
    }
}
