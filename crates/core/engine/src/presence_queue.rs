//! Limits how many long polls end for presence alone. A change concerns all members of the user's rooms, so the work would
//! grow with the square of a room's size. Clients that are not notified get the change with their next sync (decision 0108).

use std::collections::{HashSet, VecDeque};

use alphorn_model::TimestampMs;
use parking_lot::Mutex;

use crate::{
    Notifier, Topic,
    budget::{Rate, Subject, TokenBuckets},
    notifier::Urgency,
};

/// The long polls that presence can end on one node.
const NOTIFICATIONS: Rate = Rate { per_second: 250.0, burst: 1_000.0 };

/// The topics with presence changes of which their subscribers have not been notified. Each is queued at most once.
pub(crate) struct PresenceQueue {
    budget: TokenBuckets,
    topics: Mutex<(VecDeque<Topic>, HashSet<Topic>)>,
}

impl PresenceQueue {
    pub(crate) fn new() -> Self {
        Self { budget: TokenBuckets::new(NOTIFICATIONS), topics: Mutex::default() }
    }

    pub(crate) fn add(&self, topics: Vec<Topic>) {
        let (order, queued) = &mut *self.topics.lock();
        order.extend(topics.into_iter().filter(|topic| queued.insert(topic.clone())));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.topics.lock().0.is_empty()
    }

    /// Notifies the subscribers of the oldest topics, as far as the budget allows. Must be called about every second until none is left.
    pub(crate) fn flush(&self, notifier: &Notifier, now_ms: TimestampMs) {
        let (order, queued) = &mut *self.topics.lock();
        while let Some(topic) = order.front() {
            let subscribers = u32::try_from(notifier.count_idle_subscribers(topic)).unwrap_or(u32::MAX);
            if self.budget.take(&Subject::Server, subscribers.into(), 1.0, now_ms).is_err() {
                return;
            }
            notifier.notify(topic, Urgency::Gathered);
            queued.remove(topic);
            order.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn changes_beyond_the_budget_are_combined_and_delivered_later() {
        let (notifier, queue) = (Arc::new(Notifier::default()), PresenceQueue::new());
        let room = || vec![Topic::room("!ward")];
        let members: Vec<_> = (0..1_500).map(|_| notifier.subscribe(room())).collect();
        let notified_at = |now_ms| {
            queue.flush(&notifier, now_ms);
            members.iter().filter(|member| member.changed().now_or_never().is_some()).count()
        };
        queue.add(room());
        assert_eq!(notified_at(0), 1_500);
        (0..100).for_each(|_| queue.add(room()));
        assert_eq!([1_000, 3_000, 60_000].map(notified_at), [0, 1_500, 0]);
    }
}
