//! A clock for irreversible deletion: never ahead of the other nodes, and sceptical of sudden jumps. Otherwise a clock that
//! is set far ahead would delete messages that rooms still retain.

use std::{sync::Arc, time::Duration};

use alphorn_model::TimestampMs;
use alphorn_worker::clock::Instant;

/// Returns the time of the slowest clock of the other nodes; `None` if no other node is reachable.
pub type OtherClocks = Arc<dyn Fn() -> Option<TimestampMs> + Send + Sync>;

/// The largest jump of the clock that is trusted. Virtual machines can be paused for a while.
const TRUSTED_JUMP_MS: TimestampMs = 3_600_000;

/// After this time a larger jump is trusted, too: administrators had a day to correct the clock.
const DISTRUST_TIMEOUT: Duration = Duration::from_secs(24 * 3_600);

/// The last trusted time of the system clock.
pub struct TrustedClock {
    time: TimestampMs,
    at: Instant,
    /// When the clock was found to have jumped.
    distrusted_since: Option<Instant>,
}

impl TrustedClock {
    /// Starts with a time that has certainly passed.
    #[must_use]
    pub const fn new(time: TimestampMs, at: Instant) -> Self {
        Self { time, at, distrusted_since: None }
    }

    /// A time that has certainly passed, while the system clock shows `system_time`.
    pub fn now(&mut self, system_time: TimestampMs, at: Instant, others: Option<TimestampMs>) -> TimestampMs {
        let passed = u64::try_from(at.duration_since(self.at).as_millis()).unwrap_or(u64::MAX);
        let expected = self.time.saturating_add(passed);
        let mut own = system_time;
        if system_time > expected.saturating_add(TRUSTED_JUMP_MS) {
            let since = *self.distrusted_since.get_or_insert_with(|| {
                tracing::warn!(
                    ahead_s = (system_time - expected) / 1_000,
                    "clock is far ahead of the last record: expired messages are hidden now and deleted only after 24 h"
                );
                at
            });
            if at.duration_since(since) < DISTRUST_TIMEOUT {
                own = expected;
            }
        }
        if own == system_time {
            *self = Self::new(system_time, at);
        }
        others.map_or(own, |others| own.min(others))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: TimestampMs = 3_600_000;
    const START: TimestampMs = 1_000 * HOUR;

    /// The trusted time some hours after the start.
    fn now_after(
        time: &mut TrustedClock,
        from: Instant,
        hours: u64,
        system_time: TimestampMs,
    ) -> TimestampMs {
        time.now(system_time, from + Duration::from_secs(hours * 3_600), None)
    }

    #[tokio::test]
    async fn a_steady_clock_is_trusted() {
        let from = Instant::now();
        let mut time = TrustedClock::new(START, from);
        for hours in [0, 1, 5, 300] {
            assert_eq!(now_after(&mut time, from, hours, START + hours * HOUR + 7), START + hours * HOUR + 7);
        }
        // Going back is always trusted.
        assert_eq!(now_after(&mut time, from, 301, START), START);
    }

    #[tokio::test]
    async fn a_jump_is_trusted_after_a_day() {
        let from = Instant::now();
        let mut time = TrustedClock::new(START, from);
        let year = 24 * 365 * HOUR;
        assert_eq!(now_after(&mut time, from, 1, START + year), START + HOUR);
        assert_eq!(now_after(&mut time, from, 20, START + year), START + 20 * HOUR);
        assert_eq!(now_after(&mut time, from, 21, START + 21 * HOUR), START + 21 * HOUR);
        assert_eq!(
            now_after(&mut time, from, 30, START + year),
            START + 30 * HOUR,
            "the earlier jump was corrected"
        );
        assert_eq!(now_after(&mut time, from, 53, START + year), START + 53 * HOUR);
        assert_eq!(now_after(&mut time, from, 54, START + year), START + year);
        assert_eq!(now_after(&mut time, from, 55, START + year + HOUR), START + year + HOUR);
    }

    #[tokio::test]
    async fn the_slowest_clock_of_the_cluster_is_used() {
        let from = Instant::now();
        let mut time = TrustedClock::new(START, from);
        assert_eq!(time.now(START + 9, from, Some(START + 3)), START + 3);
        assert_eq!(time.now(START + 9, from, Some(START + HOUR)), START + 9);
    }
}
