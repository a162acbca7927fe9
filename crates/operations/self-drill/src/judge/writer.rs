//! A writer sends one message after the other, each until it is acknowledged, and measures the time between acknowledgements.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::time::Instant;

use super::session::{Failure, Session};

/// The time after each response. With it, two writers stay below the default rate limit of messages.
const WRITE_INTERVAL: Duration = Duration::from_millis(200);

/// The time after a request that reached no node.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(50);

/// The measurement begins with this acknowledgement. Before it, the nodes load the new room.
const FIRST_MEASURED: usize = 3;

/// The messages that are still sent after the end of a drill, so that its last pause is complete.
const FINAL_MESSAGES: usize = 3;

#[derive(Default)]
struct Pauses {
    /// The longest complete pause; `None` until the measurement begins.
    longest: Option<Duration>,
    /// The last acknowledgement, while another one is expected.
    waiting_since: Option<Instant>,
}

impl Pauses {
    /// The longest pause, including the one that has not ended yet.
    fn longest_at(&self, now: Instant) -> Option<Duration> {
        Some(self.longest?.max(self.waiting_since.map_or(Duration::ZERO, |since| now - since)))
    }

    fn acknowledge(&mut self, now: Instant) {
        *self = Self { longest: Some(self.longest_at(now).unwrap_or_default()), waiting_since: Some(now) };
    }
}

pub(super) struct Writer {
    /// The start of its transaction ids.
    name: &'static str,
    /// After each failure, it uses the next one.
    addresses: Vec<String>,
    pauses: Mutex<Pauses>,
}

impl Writer {
    pub(super) fn new(name: &'static str, addresses: Vec<String>) -> Self {
        Self { name, addresses, pauses: Mutex::default() }
    }

    /// The longest time without an acknowledgement, once the measurement has begun.
    pub(super) fn pause(&self) -> Option<Duration> {
        self.pauses.lock().longest_at(Instant::now())
    }

    /// Writes until shortly after `is_finishing` is set. Returns the ids of the acknowledged events.
    pub(super) async fn run(&self, session: &Session<'_>, is_finishing: &AtomicBool) -> Vec<String> {
        let (mut acknowledged, mut remaining) = (Vec::new(), FINAL_MESSAGES);
        for address in self.addresses.iter().cycle() {
            let failure = loop {
                match session.send(address, &format!("{}-{}", self.name, acknowledged.len() + 1)).await {
                    Ok(event_id) => acknowledged.push(event_id),
                    Err(failure) => break failure,
                }
                if acknowledged.len() >= FIRST_MEASURED {
                    self.pauses.lock().acknowledge(Instant::now());
                }
                remaining -= usize::from(is_finishing.load(Ordering::Relaxed));
                if remaining == 0 {
                    self.pauses.lock().waiting_since = None;
                    return acknowledged;
                }
                tokio::time::sleep(WRITE_INTERVAL).await;
            };
            tracing::debug!(address, %failure, "a message was not acknowledged");
            let reached_node = matches!(failure, Failure::Status(_));
            tokio::time::sleep(if reached_node { WRITE_INTERVAL } else { RECONNECT_INTERVAL }).await;
        }
        acknowledged
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_counts_before_it_has_ended() {
        let (start, mut pauses) = (Instant::now(), Pauses::default());
        let at = |ms| start + Duration::from_millis(ms);
        assert_eq!(pauses.longest_at(at(900)), None);
        for ms in [1_000, 1_200, 6_800, 7_000] {
            pauses.acknowledge(at(ms));
        }
        assert_eq!(pauses.longest_at(at(7_100)), Some(Duration::from_millis(5_600)));
        assert_eq!(pauses.longest_at(at(17_000)), Some(Duration::from_secs(10)));
    }
}
