//! Keeps a mail server's quota free for alerts. Invitations use half of it at most, and none while this node sends a real alert.

use std::time::Duration;

use alphorn_worker::clock::{Instant, sleep_until};
use parking_lot::Mutex;

const MINUTE: Duration = Duration::from_secs(60);

/// All mailers of the process share the mailbox.
static QUOTA: Mutex<Option<Quota>> = Mutex::new(None);

struct Quota {
    interval: Duration,
    next: Instant,
}

impl Quota {
    /// Takes the turn, or returns when the next one is.
    fn take(&mut self, now: Instant) -> Option<Instant> {
        if now < self.next {
            return Some(self.next);
        }
        self.next = now + self.interval;
        None
    }
}

/// Sets the quota. The next turn stays, so that an alert keeps its precedence.
pub(crate) fn limit(per_minute_max: Option<u32>) {
    let mut quota = QUOTA.lock();
    let next = quota.as_ref().map_or_else(Instant::now, |quota| quota.next);
    *quota = per_minute_max.map(|count| Quota { interval: 2 * MINUTE / count.max(1), next });
}

/// Call this with each e-mail of a real alert.
pub fn make_way_for_alert() {
    QUOTA.lock().iter_mut().for_each(|quota| quota.next = Instant::now() + MINUTE + quota.interval);
}

pub(crate) async fn wait_for_turn() {
    let take = || QUOTA.lock().as_mut()?.take(Instant::now());
    while let Some(next) = take() {
        sleep_until(next).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invitations_use_half_of_the_quota_and_none_during_an_alert() {
        let sent_within_a_minute = || {
            let now = Instant::now();
            (0..60)
                .filter(|second| {
                    QUOTA.lock().as_mut().unwrap().take(now + Duration::from_secs(*second)).is_none()
                })
                .count()
        };
        limit(Some(30));
        assert_eq!(sent_within_a_minute(), 15);
        make_way_for_alert();
        limit(Some(30));
        assert_eq!(sent_within_a_minute(), 0);
    }
}
