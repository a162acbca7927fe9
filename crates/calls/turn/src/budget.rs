//! Rate limits in constant memory.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// How far a sender may be ahead of its rate.
const BURST: Duration = Duration::from_secs(1);

/// Unverified senders receive 100 responses per second each, 500 in each network, and 5,000 together.
const ADDRESS_RESPONSE_COST: Duration = Duration::from_millis(10);
const NETWORK_RESPONSE_COST: Duration = Duration::from_millis(2);
const TOTAL_RESPONSE_COST: Duration = Duration::from_micros(200);
const NETWORK_BUDGETS: u64 = 4_096;

/// A rate limit in which each action takes up some time.
#[derive(Clone, Copy, Default)]
pub(crate) struct Budget {
    used_until: Option<Instant>,
}

impl Budget {
    /// Returns whether an action is allowed, and counts it if so.
    pub(crate) fn charge(&mut self, now: Instant, cost: Duration) -> bool {
        let until = self.used_until.map_or(now, |until| until.max(now)) + cost;
        let is_allowed = until <= now + BURST;
        if is_allowed {
            self.used_until = Some(until);
        }
        is_allowed
    }
}

/// Limits the responses to UDP senders, whose addresses can be forged. Networks share budgets by a secret hash, so
/// forged addresses cannot fill a table.
pub(crate) struct ResponseBudget {
    seed: [u8; 16],
    senders: Vec<Budget>,
    networks: Vec<Budget>,
    total: Budget,
}

impl ResponseBudget {
    pub(crate) fn new(seed: [u8; 16]) -> Self {
        Self {
            seed,
            senders: (0..NETWORK_BUDGETS).map(|_| Budget::default()).collect(),
            networks: (0..NETWORK_BUDGETS).map(|_| Budget::default()).collect(),
            total: Budget::default(),
        }
    }

    pub(crate) fn charge(&mut self, now: Instant, address: IpAddr) -> bool {
        let (sender, network) = match address {
            IpAddr::V4(ip) => (self.index(&ip.octets()), self.index(&ip.octets()[..3])),
            IpAddr::V6(ip) => (self.index(&ip.octets()[..8]), self.index(&ip.octets()[..6])),
        };
        self.senders[sender].charge(now, ADDRESS_RESPONSE_COST)
            && self.networks[network].charge(now, NETWORK_RESPONSE_COST)
            && self.total.charge(now, TOTAL_RESPONSE_COST)
    }

    fn index(&self, prefix: &[u8]) -> usize {
        let mut hasher = DefaultHasher::new();
        (self.seed, prefix).hash(&mut hasher);
        usize::try_from(hasher.finish() % NETWORK_BUDGETS).unwrap_or_default()
    }
}
