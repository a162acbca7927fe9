//! Who waits for which topic, and when each of them is woken.
//!
//! # Gathering
//!
//! If every member of a room does something and each time all others are woken, the work grows with the square of the room.
//! Such a change therefore only sets a time at which a long poll responds, and further changes travel with it. That time is
//! later in larger rooms. Any earlier response contains the changes too, because responses are built from the store.
//!
//! A poll whose time is set moves to another list, so a further change costs the same in a room of any size.

use std::{
    collections::HashMap,
    hash::BuildHasher as _,
    sync::{Arc, LazyLock},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{
    sync::Notify,
    time::{Instant, timeout_at},
};

use super::Topic;
use crate::Priority;

/// Nothing is gathered in rooms with at most this many members.
const SMALL_ROOM_MEMBERS: u64 = 5;

/// How much longer changes are gathered for each further member, and the longest time.
const DELAY_PER_MEMBER: Duration = Duration::from_millis(200);
const DELAY_MAX: Duration = Duration::from_secs(20);

/// Changes that nobody waits for are gathered this many times longer, so that most of them travel with a message.
const LAZY_FACTOR: u32 = 4;

/// How long changes are gathered that concern one person, such as the ticks of their own message.
const PERSONAL_DELAY: Duration = Duration::from_millis(800);

/// Gathered changes are due only at multiples of this time. A response costs much less while the processor's caches are warm
/// from another.
const TICK: Duration = Duration::from_millis(500);

/// The polls of the largest rooms are spread over this many ticks, so that a crowd does not return at once.
const SPREAD_TICKS: u64 = 16;

/// Something for more recipients than this is a broadcast.
pub(super) const CONVERSATION_MEMBERS_MAX: u64 = 100;

/// The number of groups of topics for which the last notifications are known.
const TOPIC_GROUPS: u64 = 1 << 16;

/// For this long after an alert, a device whose last response is unknown may still lack it.
const RECENT_ALERT_TIME: Duration = Duration::from_secs(60);

/// How soon long polls learn of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// At once.
    Now(Priority),
    /// At once, unless it closely follows another change of this kind and topic. Then it is gathered.
    NowIfRare(Kind),
    /// Together with other changes.
    Gathered,
    /// The same, but later.
    Lazy,
    /// With their next response, because it needs none of its own.
    Never,
}

/// Changes that are rare, except in a crowd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Members and their devices, for which senders encrypt.
    Recipients,
    Typing,
}

/// A topic of a long poll.
#[derive(Debug, Clone)]
pub struct Interest {
    /// The topic.
    pub topic: Topic,
    /// The number of people whom its changes concern.
    pub members: u64,
}

/// Returns true if changes are gathered in a room with this many members.
#[must_use]
pub const fn gathers_changes(members: u64) -> bool {
    members > SMALL_ROOM_MEMBERS
}

fn delay(topic: &Topic, members: u64) -> Duration {
    if matches!(topic, Topic::User(_)) {
        return PERSONAL_DELAY;
    }
    let further_members = u32::try_from(members.saturating_sub(SMALL_ROOM_MEMBERS)).unwrap_or(u32::MAX);
    DELAY_PER_MEMBER.saturating_mul(further_members).min(DELAY_MAX)
}

fn lazy_delay(topic: &Topic, members: u64) -> Duration {
    (delay(topic, members) * LAZY_FACTOR).min(DELAY_MAX)
}

fn last_tick(time: Instant) -> Instant {
    static FIRST_TICK: LazyLock<Instant> = LazyLock::new(Instant::now);

    let excess_ns = (time - *FIRST_TICK).as_nanos() % TICK.as_nanos();
    time - Duration::from_nanos(u64::try_from(excess_ns).unwrap_or_default())
}

fn priority_for(priority: Priority, members: u64) -> Priority {
    let is_broadcast = priority == Priority::Conversation && members > CONVERSATION_MEMBERS_MAX;
    if is_broadcast { Priority::Broadcast } else { priority }
}

/// The number of notifications so far, which identifies a moment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct NotificationCount(u64);

/// One subscriber.
pub(super) struct Waiter {
    id: u64,
    pub(super) notify: Notify,
    pending: Mutex<Pending>,
}

/// What a long poll has to respond with.
#[derive(Default, Clone, Copy)]
struct Pending {
    /// The highest priority of the changes that are due at once.
    priority: Option<Priority>,
    /// When the gathered changes are due.
    gathered_until: Option<Instant>,
}

impl Waiter {
    pub(super) fn new(id: u64) -> Arc<Self> {
        Arc::new(Self { id, notify: Notify::new(), pending: Mutex::default() })
    }

    fn wake(&self, priority: Priority) {
        let mut pending = self.pending.lock();
        if pending.priority < Some(priority) {
            pending.priority = Some(priority);
            drop(pending);
            self.notify.notify_one();
        }
    }

    fn wake_after(&self, now: Instant, delay: Duration) {
        if delay.is_zero() {
            return self.wake(Priority::Background);
        }
        let early_ticks = if delay == DELAY_MAX { self.id % SPREAD_TICKS } else { 0 };
        let due = last_tick(now + delay - TICK * u32::try_from(early_ticks).unwrap_or_default());

        let mut pending = self.pending.lock();
        if pending.gathered_until.is_none_or(|until| due < until) {
            pending.gathered_until = Some(due);
            drop(pending);
            self.notify.notify_one();
        }
    }

    /// Waits until a change is due whose priority is higher than `known`.
    pub(super) async fn due(&self, known: Option<Priority>) -> Priority {
        loop {
            let pending = *self.pending.lock();
            if let Some(priority) = pending.priority.filter(|priority| Some(*priority) > known) {
                return priority;
            }

            let Some(until) = pending.gathered_until.filter(|_| known.is_none()) else {
                self.notify.notified().await;
                continue;
            };
            if timeout_at(until, self.notify.notified()).await.is_err() {
                return Priority::Background;
            }
        }
    }
}

type Waiters = HashMap<u64, Arc<Waiter>>;

/// The subscribers of one topic.
#[derive(Default)]
struct Audience {
    /// The size of the room, according to the latest long poll.
    members: u64,
    /// Subscribers that learn of every change at once.
    followers: Waiters,
    /// Long polls for which nothing of this topic is gathered yet.
    idle: Waiters,
    /// Long polls for which only lazy changes are gathered.
    lazy: Waiters,
    /// The other long polls.
    gathering: Waiters,
}

impl Audience {
    fn polls(&self) -> impl Iterator<Item = &Arc<Waiter>> {
        self.idle.values().chain(self.lazy.values()).chain(self.gathering.values())
    }
}

/// The last notifications of a group of topics, for polls that subscribe after them.
#[derive(Default)]
struct History {
    by_priority: [NotificationCount; Priority::ALL.len()],
    gathered: NotificationCount,
    lazy: NotificationCount,
    /// The time of the last change of each [`Kind`].
    rare_at: [Option<Instant>; 2],
    alerted_at: Option<Instant>,
}

/// The subscribers of all topics.
#[derive(Default)]
pub(super) struct Subscribers {
    by_topic: HashMap<Topic, Audience>,
    pub(super) count: NotificationCount,
    histories: HashMap<u64, History>,
}

impl Subscribers {
    fn group(&self, topic: &Topic) -> u64 {
        self.by_topic.hasher().hash_one(topic) % TOPIC_GROUPS
    }

    pub(super) fn add_follower(&mut self, waiter: &Arc<Waiter>, topic: Topic) {
        self.by_topic.entry(topic).or_default().followers.insert(waiter.id, Arc::clone(waiter));
    }

    /// Adds a long poll as if it had subscribed at an earlier moment, and returns the topic.
    pub(super) fn add_poll(
        &mut self,
        waiter: &Arc<Waiter>,
        interest: Interest,
        since: NotificationCount,
    ) -> Topic {
        let Interest { topic, members } = interest;
        let history = self.histories.get(&self.group(&topic));
        let is_missed =
            |priority: &Priority| history.is_some_and(|last| last.by_priority[*priority as usize] > since);
        if let Some(priority) = Priority::ALL.into_iter().find(is_missed) {
            waiter.wake(priority_for(priority, members));
        }
        let is_gathering = history.is_some_and(|last| last.gathered > since);
        let is_lazy = history.is_some_and(|last| last.lazy > since);
        if is_gathering {
            waiter.wake_after(Instant::now(), delay(&topic, members));
        } else if is_lazy {
            waiter.wake_after(Instant::now(), lazy_delay(&topic, members));
        }

        // Subscribers of the same topic share its text, which saves memory: many subscribe to many rooms.
        let topic = self.by_topic.get_key_value(&topic).map_or(topic, |(shared, _)| shared.clone());
        let audience = self.by_topic.entry(topic.clone()).or_default();
        audience.members = members;
        let list = match (is_gathering, is_lazy) {
            (true, _) => &mut audience.gathering,
            (false, true) => &mut audience.lazy,
            (false, false) => &mut audience.idle,
        };
        list.insert(waiter.id, Arc::clone(waiter));
        topic
    }

    pub(super) fn has_recent_alert(&self, topic: &Topic) -> bool {
        let alerted_at = self.histories.get(&self.group(topic)).and_then(|history| history.alerted_at);
        alerted_at.is_some_and(|at| at.elapsed() < RECENT_ALERT_TIME)
    }

    pub(super) fn remove(&mut self, waiter: &Waiter, topic: &Topic) {
        let Some(audience) = self.by_topic.get_mut(topic) else { return };
        let mut remaining = 0;
        for list in [&mut audience.followers, &mut audience.idle, &mut audience.lazy, &mut audience.gathering]
        {
            list.remove(&waiter.id);
            remaining += list.len();
        }
        if remaining == 0 {
            self.by_topic.remove(topic);
        }
    }

    /// Returns the number of subscribers that a gathered change would add work for.
    pub(super) fn count_idle(&self, topic: &Topic) -> usize {
        self.by_topic
            .get(topic)
            .map_or(0, |audience| audience.followers.len() + audience.idle.len() + audience.lazy.len())
    }

    pub(super) fn notify(&mut self, topic: &Topic, urgency: Urgency) {
        let now = Instant::now();
        let group = self.group(topic);
        let history = self.histories.entry(group).or_default();
        // Between two polls a room can be without subscribers, so that its size is unknown.
        let mut nobody = Audience { members: u64::MAX, ..Audience::default() };
        let audience = self.by_topic.get_mut(topic).unwrap_or(&mut nobody);
        let delay = delay(topic, audience.members);
        audience.followers.values().for_each(|follower| follower.notify.notify_one());

        let priority = match urgency {
            Urgency::Now(priority) => Some(priority),
            Urgency::NowIfRare(kind) => {
                let is_rare =
                    history.rare_at[kind as usize].replace(now).is_none_or(|last| now >= last + delay);
                is_rare.then_some(if kind == Kind::Typing {
                    Priority::Background
                } else {
                    Priority::Ordinary
                })
            }
            Urgency::Gathered | Urgency::Lazy => None,
            Urgency::Never => return,
        };

        self.count.0 += 1;
        if priority == Some(Priority::Alert) {
            history.alerted_at = Some(now);
        }
        if let Some(priority) = priority {
            history.by_priority[priority as usize] = self.count;
            let priority = priority_for(priority, audience.members);
            audience.polls().for_each(|poll| poll.wake(priority));
        } else if urgency == Urgency::Lazy {
            history.lazy = self.count;
            for (id, poll) in std::mem::take(&mut audience.idle) {
                poll.wake_after(now, lazy_delay(topic, audience.members));
                audience.lazy.insert(id, poll);
            }
        } else {
            history.gathered = self.count;
            for (id, poll) in
                std::mem::take(&mut audience.idle).into_iter().chain(std::mem::take(&mut audience.lazy))
            {
                poll.wake_after(now, delay);
                audience.gathering.insert(id, poll);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// It must not matter whether a poll subscribes before or after the changes.
    fn assert_due_in(seconds: u64, changes: &[Urgency]) {
        let topic = Topic::room("!team:here.test");
        let interest = Interest { topic: topic.clone(), members: 20 };
        let polls = [Waiter::new(1), Waiter::new(2)];
        let mut subscribers = Subscribers::default();

        let before = Instant::now();
        subscribers.add_poll(&polls[0], interest.clone(), NotificationCount::default());
        for urgency in changes {
            subscribers.notify(&topic, *urgency);
        }
        subscribers.add_poll(&polls[1], interest, NotificationCount::default());

        let delay = Duration::from_secs(seconds);
        for poll in polls {
            let due = poll.pending.lock().gathered_until.unwrap();
            assert!((before + delay - TICK..=Instant::now() + delay).contains(&due), "{changes:?}");
        }
    }

    #[test]
    fn read_marks_wait_longer_unless_another_change_is_due() {
        assert_due_in(12, &[Urgency::Lazy]);
        assert_due_in(3, &[Urgency::Lazy, Urgency::Gathered]);
        assert_due_in(3, &[Urgency::Gathered, Urgency::Lazy]);
    }
}
