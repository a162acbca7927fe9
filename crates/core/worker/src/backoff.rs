//! Pauses that grow with each failure.

use std::time::Duration;

/// Pauses that double from a first one up to a limit.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    first: Duration,
    limit: Duration,
    next: Duration,
}

impl Backoff {
    /// Begins with the first pause.
    #[must_use]
    pub const fn new(first: Duration, limit: Duration) -> Self {
        Self { first, limit, next: first }
    }

    /// Pauses that do not grow.
    #[must_use]
    pub const fn constant(pause: Duration) -> Self {
        Self::new(pause, pause)
    }

    /// Returns the pause after another failure.
    pub fn next_pause(&mut self) -> Duration {
        let pause = self.next.min(self.limit);
        self.next = pause.saturating_mul(2);
        pause
    }

    /// Begins again after a success.
    pub const fn reset(&mut self) {
        self.next = self.first;
    }
}
