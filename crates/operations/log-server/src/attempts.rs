//! Limits how often somebody can try a token.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// Wrong tokens from one address within [`PERIOD`].
const WRONG_MAX: u32 = 5;
const PERIOD: Duration = Duration::from_secs(60);
/// Addresses in memory. If there are more, nobody can try until the oldest are forgotten.
const ADDRESSES_MAX: usize = 1_000;

/// The wrong attempts of each address, since the first one.
#[derive(Debug, Default)]
pub(super) struct Attempts(BTreeMap<IpAddr, (Instant, u32)>);

impl Attempts {
    /// Returns true if an address may try a token.
    pub(super) fn may_try(&mut self, address: IpAddr, now: Instant) -> bool {
        self.0.retain(|_, (since, _)| now.saturating_duration_since(*since) < PERIOD);
        match self.0.get(&address) {
            Some((_, wrong)) => *wrong < WRONG_MAX,
            None => self.0.len() < ADDRESSES_MAX,
        }
    }

    /// Notes a wrong token.
    pub(super) fn wrong(&mut self, address: IpAddr, now: Instant) {
        self.0.entry(address).or_insert((now, 0)).1 += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_few_attempts_in_a_minute() {
        let (mut attempts, start) = (Attempts::default(), Instant::now());
        let (one, other) = (IpAddr::from([10, 0, 0, 1]), IpAddr::from([10, 0, 0, 2]));
        for _ in 0..WRONG_MAX {
            assert!(attempts.may_try(one, start));
            attempts.wrong(one, start);
        }
        assert!(!attempts.may_try(one, start));
        assert!(attempts.may_try(other, start));
        assert!(attempts.may_try(one, start + PERIOD));
    }
}
