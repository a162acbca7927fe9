//! Keeps to the pace of a provider: its configured limits, and its requests to wait.

use std::{collections::VecDeque, time::Duration};

use alphorn_alert_channels::provider::{Pace, ProviderError};
use alphorn_worker::clock::Instant;

/// A minute, with a margin for the provider's clock.
const WINDOW: Duration = Duration::from_secs(61);

/// The pause after deferrals doubles up to this time. It is short, because it also delays a new critical alert.
const PAUSE_MAX: Duration = Duration::from_secs(8);

/// The longest pause that a provider can ask for.
const REQUESTED_PAUSE_MAX: Duration = Duration::from_secs(60);

/// A provider that defers everything for this long counts as failing.
const STALL: Duration = Duration::from_secs(120);

/// The longest that other messages may keep an urgent one waiting in a gateway's own queue.
const BACKLOG_MAX: Duration = Duration::from_secs(20);

/// What a provider has taken recently.
#[derive(Default)]
pub(crate) struct Pacer {
    sent_at: VecDeque<Instant>,
    pause: Duration,
    paused_until: Option<Instant>,
    deferring_since: Option<Instant>,
    /// When its own queue has sent the messages that are not urgent.
    busy_until: Option<Instant>,
}

impl Pacer {
    /// Returns how many messages the provider can take now.
    pub(super) fn room(&mut self, pace: Pace, now: Instant) -> usize {
        while self.sent_at.pop_front_if(|at| *at + WINDOW <= now).is_some() {}
        let in_window =
            pace.per_minute_max.map_or(usize::MAX, |most| (most as usize).saturating_sub(self.sent_at.len()));
        let is_paused = self.paused_until.is_some_and(|until| now < until);
        if is_paused { 0 } else { in_window.min(pace.parallel_max.map_or(usize::MAX, usize::from)) }
    }

    /// Returns how many of them need not be urgent. A quarter of its limit is reserved, and its own queue stays short.
    pub(super) fn spare_room(&mut self, pace: Pace, now: Instant) -> usize {
        let per_minute_max = pace.spare_per_minute_max();
        let free = BACKLOG_MAX.saturating_sub(self.busy_until.unwrap_or(now).duration_since(now));
        // Few messages have more parts than this.
        let fitting = free.as_millis().checked_div(4 * pace.part_time.as_millis());
        self.room(Pace { per_minute_max, ..pace }, now)
            .min(fitting.and_then(|count| count.try_into().ok()).unwrap_or(usize::MAX))
    }

    /// Notes that the provider has queued parts that are not urgent.
    pub(super) fn note_backlog(&mut self, pace: Pace, parts: u32, now: Instant) {
        self.busy_until = Some(self.busy_until.unwrap_or(now).max(now) + pace.part_time * parts);
    }

    /// Notes the results of a round. Returns true if the provider has deferred all messages for a long time.
    pub(super) fn note(&mut self, pace: Pace, results: &[Result<(), ProviderError>], now: Instant) -> bool {
        let sent = results.iter().filter(|result| result.is_ok()).count();
        self.sent_at.extend(std::iter::repeat_n(now, if pace.per_minute_max.is_some() { sent } else { 0 }));
        let waits: Vec<_> = results
            .iter()
            .filter_map(
                |result| if let Err(ProviderError::Deferred(_, wait)) = result { Some(*wait) } else { None },
            )
            .collect();
        // A few deferrals concern their recipients.
        let is_throttled = waits.len() * 2 > results.len();
        self.pause = match is_throttled {
            true if sent == 0 => (self.pause * 2).clamp(Duration::from_secs(1), PAUSE_MAX),
            true => Duration::from_secs(1),
            false => Duration::ZERO,
        };
        let requested = waits.into_iter().flatten().max().unwrap_or_default().min(REQUESTED_PAUSE_MAX);
        self.paused_until = Some(now + self.pause.max(requested));
        let is_continued = self.deferring_since.filter(|_| is_throttled && sent == 0);
        self.deferring_since = is_continued.or((is_throttled && sent == 0).then_some(now));
        self.deferring_since.is_some_and(|since| now >= since + STALL)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mailbox_of_exchange_gets_three_at_once_and_thirty_a_minute() {
        let (mut pacer, now) = (Pacer::default(), Instant::now());
        let pace = Pace { parallel_max: Some(3), per_minute_max: Some(30), ..Pace::default() };
        for _ in 0..10 {
            assert_eq!(pacer.room(pace, now), 3);
            pacer.note(pace, &[Ok(()), Ok(()), Ok(())], now);
        }
        assert_eq!((pacer.room(pace, now + WINDOW / 2), pacer.room(pace, now + WINDOW)), (0, 3));
    }

    #[test]
    fn a_request_to_wait_is_followed_and_endless_ones_are_a_failure() {
        let (mut pacer, pace, now) = (Pacer::default(), Pace::default(), Instant::now());
        let deferral = [Err(ProviderError::Deferred(String::new(), Some(Duration::from_secs(20))))];
        assert!(!pacer.note(pace, &deferral, now));
        assert_eq!(pacer.room(pace, now + Duration::from_secs(19)), 0);
        assert!(pacer.room(pace, now + Duration::from_secs(20)) > 0);
        assert!(pacer.note(pace, &deferral, now + STALL));
        assert!(!pacer.note(pace, &[Ok(())], now + STALL));
    }

    #[test]
    fn other_messages_leave_room_for_urgent_ones() {
        let (mut pacer, now) = (Pacer::default(), Instant::now());
        let limited = Pace { per_minute_max: Some(4), ..Pace::default() };
        pacer.note(limited, &[Ok(()), Ok(()), Ok(())], now);
        assert_eq!((pacer.room(limited, now), pacer.spare_room(limited, now)), (1, 0));
        let queueing = Pace { part_time: Duration::from_secs(1), ..Pace::default() };
        pacer.note_backlog(queueing, 20, now);
        assert_eq!((pacer.room(queueing, now), pacer.spare_room(queueing, now)), (usize::MAX, 0));
        assert_eq!(pacer.spare_room(queueing, now + Duration::from_secs(8)), 2);
    }
}
