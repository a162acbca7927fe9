//! The requests that wait to start: one queue for each priority, in which the accounts take turns.

use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use tokio::{sync::oneshot, time::Instant};

use crate::{Priority, budget::Subject, overload::OverloadDetector};

/// Most requests of one account in a queue.
const WAITING_PER_ACCOUNT_MAX: usize = 1_000;

/// In a longer queue, an account gets no second place.
const WAITING_MAX: usize = 4_000;

/// While requests wait this long, further ones are refused.
const DELAY_MAX: Duration = Duration::from_secs(10);

/// A queue gets a turn after this many of higher ones, so that none starves.
const OVERTAKEN_MAX: u32 = 16;

/// The least time between two starts of a queue while an alert is going out. Each message causes many responses, so a
/// faster pace would take most of a core from the alert.
const ALERTING_INTERVAL: Duration = Duration::from_millis(20);

/// The work that has started and is not done.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Backlog {
    /// Accounts and aggregates that wait for a reader.
    pub(super) reads: usize,
    /// Records that wait for the log.
    pub(super) writes: usize,
    /// Whether an alert is going out.
    pub(super) is_alerting: bool,
}

/// The backlog at which a queue is held back, and the time between two of its starts from then on.
struct Brake {
    reads: usize,
    writes: usize,
    interval: Duration,
}

impl Backlog {
    /// Returns the least time between two starts of a priority.
    fn interval(self, priority: Priority) -> Duration {
        let brake = match priority {
            Priority::Alert => return Duration::ZERO,
            Priority::Conversation => Brake { reads: 64, writes: 512, interval: Duration::from_millis(2) },
            Priority::Broadcast | Priority::Ordinary => {
                Brake { reads: 8, writes: 256, interval: Duration::from_millis(50) }
            }
            Priority::Background => Brake { reads: 4, writes: 128, interval: Duration::from_millis(50) },
        };
        if self.is_alerting {
            return brake.interval.max(ALERTING_INTERVAL);
        }

        let is_held = self.reads >= brake.reads || self.writes >= brake.writes;
        if is_held { brake.interval } else { Duration::ZERO }
    }
}

/// How the requests of one priority fare.
#[derive(Debug, Clone, Copy)]
pub struct Load {
    /// The number of waiting requests.
    pub waiting: usize,
    /// How long the next one has waited.
    pub delay: Duration,
    /// The number of refused requests since the start.
    pub refused: u64,
    /// Whether requests have recently waited for seconds.
    pub is_overloaded: bool,
}

#[derive(Default)]
struct Queue {
    /// The accounts with waiting requests, and since when each waits for its turn.
    turns: VecDeque<(Subject, Instant)>,
    requests: HashMap<Subject, VecDeque<oneshot::Sender<()>>>,
    waiting: usize,
    overtaken: u32,
    refused: u64,
    started_at: Option<Instant>,
    overload: OverloadDetector,
}

impl Queue {
    fn delay(&self, now: Instant) -> Duration {
        self.turns.front().map_or(Duration::ZERO, |(_, since)| now - *since)
    }

    /// Removes the next request. Cancelled ones cost their account no turn, because a sync leaves one behind whenever it moves ahead.
    fn pop(&mut self, now: Instant) -> Option<oneshot::Sender<()>> {
        self.overload.note_wait(self.delay(now), now);
        self.started_at = Some(now);
        self.overtaken = 0;

        loop {
            let (subject, _) = self.turns.pop_front()?;
            let requests = self.requests.get_mut(&subject)?;
            let before = requests.len();
            let request = std::iter::from_fn(|| requests.pop_front()).find(|request| !request.is_closed());
            self.waiting -= before - requests.len();

            if requests.is_empty() {
                self.requests.remove(&subject);
            } else {
                self.turns.push_back((subject, now));
            }
            if request.is_some() {
                return request;
            }
        }
    }
}

#[derive(Default)]
pub(super) struct Queues([Queue; Priority::ALL.len()]);

impl Queues {
    /// Returns true if a new request has to be refused, and counts it.
    pub(super) fn shed(&mut self, priority: Priority, subject: &Subject, now: Instant) -> bool {
        let queue = &mut self.0[priority as usize];
        let is_full = queue.waiting >= WAITING_MAX && queue.requests.contains_key(subject);
        let is_refused = priority < Priority::Alert && (is_full || queue.delay(now) >= DELAY_MAX);
        queue.refused += u64::from(is_refused);
        is_refused
    }

    pub(super) fn count_refusal(&mut self, priority: Priority) {
        self.0[priority as usize].refused += 1;
    }

    /// Adds a request, unless its account has too many. The result resolves when it can start.
    pub(super) fn push(
        &mut self,
        priority: Priority,
        subject: Subject,
        now: Instant,
    ) -> Option<oneshot::Receiver<()>> {
        let queue = &mut self.0[priority as usize];
        let requests = queue.requests.entry(subject.clone()).or_default();
        if requests.is_empty() {
            queue.turns.push_back((subject, now));
        }

        while requests.back().is_some_and(oneshot::Sender::is_closed) {
            requests.pop_back();
            queue.waiting -= 1;
        }
        if requests.len() >= WAITING_PER_ACCOUNT_MAX {
            queue.refused += 1;
            return None;
        }

        let (request, started) = oneshot::channel();
        requests.push_back(request);
        queue.waiting += 1;
        Some(started)
    }

    pub(super) fn highest_waiting(&self) -> Option<Priority> {
        Priority::ALL.into_iter().find(|priority| self.0[*priority as usize].waiting > 0)
    }

    /// Removes the request that starts next. `None` if all are held back.
    pub(super) fn pop(&mut self, backlog: Backlog, now: Instant) -> Option<oneshot::Sender<()>> {
        let mut chosen = None;
        for priority in Priority::ALL {
            let queue = &mut self.0[priority as usize];
            let is_held = queue.started_at.is_some_and(|at| now - at < backlog.interval(priority));
            if queue.waiting == 0 || is_held {
                continue;
            }

            if chosen.is_none() || queue.overtaken >= OVERTAKEN_MAX {
                chosen = Some(priority);
            }
            queue.overtaken += 1;
        }
        self.0[chosen? as usize].pop(now)
    }

    pub(super) fn load(&self, priority: Priority, now: Instant) -> Load {
        let queue = &self.0[priority as usize];
        let is_overloaded = queue.overload.is_overloaded(now);
        Load { waiting: queue.waiting, delay: queue.delay(now), refused: queue.refused, is_overloaded }
    }
}

#[cfg(test)]
mod tests;
