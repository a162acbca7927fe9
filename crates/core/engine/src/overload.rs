//! Decides when a queue counts as overloaded.

use std::time::Duration;

use tokio::time::Instant;

/// Requests that wait this long show that the node is overloaded.
const OVERLOAD_DELAY: Duration = Duration::from_secs(2);

/// The overload has ended when none has done so for this long, which is more than the time between two checks.
pub(crate) const RECOVERY_TIME: Duration = Duration::from_secs(25);

/// Remembers when a request last left a queue after a long wait.
#[derive(Default)]
pub(crate) struct OverloadDetector(Option<Instant>);

impl OverloadDetector {
    pub(crate) fn note_wait(&mut self, waited: Duration, now: Instant) {
        if waited >= OVERLOAD_DELAY {
            self.0 = Some(now);
        }
    }

    pub(crate) fn is_overloaded(&self, now: Instant) -> bool {
        self.0.is_some_and(|at| now < at + RECOVERY_TIME)
    }
}
