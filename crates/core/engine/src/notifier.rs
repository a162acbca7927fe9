//! Notifies long-polling clients and log followers of new records, so that nobody polls the store.

mod routing;
mod subscribers;

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use alphorn_model::{Fact, Record, Seq, fact::LogFact};
use alphorn_store::{Epoch, Observer};
use parking_lot::{Mutex, RwLock};
use tokio::{sync::Notify, time::Instant};

use self::{
    routing::Routing,
    subscribers::{Subscribers, Waiter},
};
use crate::{Priority, epochs::Epochs, skip_record};

pub use self::subscribers::{Interest, NotificationCount, gathers_changes};
pub(crate) use self::subscribers::{Kind, Urgency};

/// Each message of an alert extends the time in which the alert counts as going out, up to a limit. That bridges the pauses
/// between the batches of a large alert, while a small one holds nothing up.
const ALERT_TIME_PER_MESSAGE: Duration = Duration::from_millis(5);
const ALERT_TIME_MAX: Duration = Duration::from_secs(1);

/// What a request can subscribe to.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Topic {
    /// Changes in a room, by its id.
    Room(Arc<str>),
    /// Changes of the devices of a room's members, by its id. The topic of the room includes them.
    DeviceLists(Arc<str>),
    /// Changes of a user's account data, to-device messages and memberships, by user id.
    User(Arc<str>),
    /// The upload of a media file, by its id.
    Media(Arc<str>),
    /// Changes of an approval policy and its requests, by its id.
    Approvals(Arc<str>),
    /// The start of a purge of history or of a shutdown, in any room.
    RoomJobs,
}

impl Topic {
    /// The topic of a room.
    #[must_use]
    pub fn room(id: &str) -> Self {
        Self::Room(id.into())
    }

    /// The topic of a user.
    #[must_use]
    pub fn user(id: &str) -> Self {
        Self::User(id.into())
    }

    /// The topic of a media file.
    #[must_use]
    pub fn media(id: &str) -> Self {
        Self::Media(id.into())
    }
}

type RecordHook = Box<dyn Fn(&Record) + Send + Sync>;

/// The subscriptions, and the last record that the store has applied.
#[derive(Default)]
pub struct Notifier {
    applied: AtomicU64,
    next_id: AtomicU64,
    subscribers: Mutex<Subscribers>,
    routing: Mutex<Routing>,
    alerting_until: Mutex<Option<Instant>>,
    record_hooks: RwLock<Vec<RecordHook>>,
    epochs: Epochs,
    followers: Notify,
}

/// A subscription to some topics, which ends when it is dropped.
pub struct Subscription {
    notifier: Arc<Notifier>,
    topics: Vec<Topic>,
    waiter: Arc<Waiter>,
}

impl Subscription {
    /// Waits for a change since the subscription began or this last returned.
    pub async fn changed(&self) {
        self.waiter.notify.notified().await;
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let mut subscribers = self.notifier.subscribers.lock();
        self.topics.iter().for_each(|topic| subscribers.remove(&self.waiter, topic));
    }
}

/// The subscription of a long poll for one response. Minor changes are gathered for it.
pub struct PollSubscription(Subscription);

impl PollSubscription {
    /// Waits until a change is due whose priority is higher than `known`, and returns that priority.
    pub async fn due(&self, known: Option<Priority>) -> Priority {
        self.0.waiter.due(known).await
    }

    /// Waits for an alert, unless there was one shortly before the subscription.
    pub async fn alerted(&self) {
        let Subscription { notifier, topics, .. } = &self.0;
        if !topics.iter().any(|topic| notifier.subscribers.lock().has_recent_alert(topic)) {
            self.due(Some(Priority::Conversation)).await;
        }
    }
}

impl Notifier {
    /// The last record that the store has applied.
    #[must_use]
    pub fn applied(&self) -> Seq {
        self.applied.load(Ordering::Acquire)
    }

    /// Sets the last applied record when the store is opened.
    pub fn set_applied(&self, seq: Seq) {
        self.applied.store(seq, Ordering::Release);
    }

    /// The epochs of the log.
    #[must_use]
    pub const fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    /// The present moment, for [`Notifier::subscribe_poll`].
    #[must_use]
    pub fn notification_count(&self) -> NotificationCount {
        self.subscribers.lock().count
    }

    /// Subscribes to topics. To miss no change, subscribe BEFORE you read the store.
    #[must_use]
    pub fn subscribe(self: &Arc<Self>, topics: Vec<Topic>) -> Subscription {
        let waiter = Waiter::new(self.next_id.fetch_add(1, Ordering::Relaxed));
        let mut subscribers = self.subscribers.lock();
        topics.iter().for_each(|topic| subscribers.add_follower(&waiter, topic.clone()));
        Subscription { notifier: Arc::clone(self), topics, waiter }
    }

    /// Subscribes a long poll as of an earlier moment, such as the start of a read. Other topics can cause one needless
    /// notification.
    #[must_use]
    pub fn subscribe_poll(
        self: &Arc<Self>,
        interests: Vec<Interest>,
        since: NotificationCount,
    ) -> PollSubscription {
        let waiter = Waiter::new(self.next_id.fetch_add(1, Ordering::Relaxed));
        let mut subscribers = self.subscribers.lock();
        let topics =
            interests.into_iter().map(|interest| subscribers.add_poll(&waiter, interest, since)).collect();
        PollSubscription(Subscription { notifier: Arc::clone(self), topics, waiter })
    }

    /// Notifies the subscribers of a topic.
    pub(crate) fn notify(&self, topic: &Topic, urgency: Urgency) {
        if urgency == Urgency::Now(Priority::Alert) {
            let now = Instant::now();
            let mut until = self.alerting_until.lock();
            let extended = until.unwrap_or(now).max(now) + ALERT_TIME_PER_MESSAGE;
            *until = Some(extended.min(now + ALERT_TIME_MAX));
        }
        self.subscribers.lock().notify(topic, urgency);
    }

    /// Returns true while an alert is going out.
    pub(crate) fn is_alerting(&self, now: Instant) -> bool {
        self.alerting_until.lock().is_some_and(|until| now < until)
    }

    /// Runs `hook` for each applied record. It runs in the writer's thread, so it must be fast.
    pub fn add_record_hook(&self, hook: impl Fn(&Record) + Send + Sync + 'static) {
        self.record_hooks.write().push(Box::new(hook));
    }

    /// Waits until a record after `seq` is applied. Followers of the log use this.
    pub async fn wait_applied_after(&self, seq: Seq) {
        loop {
            let notified = self.followers.notified();
            if self.applied() > seq {
                return;
            }
            notified.await;
        }
    }

    /// Returns the number of subscribers that a gathered change of a topic would add work for.
    pub(crate) fn count_idle_subscribers(&self, topic: &Topic) -> usize {
        self.subscribers.lock().count_idle(topic)
    }
}

impl Observer for Notifier {
    fn applied(&self, records: &[(Seq, Arc<Record>)], up_to: Seq) {
        // Epochs come first: readers of an epoch's first record must know the epoch.
        for (seq, record) in records {
            for fact in &record.facts {
                if let Fact::Log(LogFact::EpochBegan { epoch, records_lost, .. }) = fact {
                    let (number, records_lost) = (*epoch, *records_lost);
                    self.epochs.add(Epoch { number, first: *seq, records_lost });
                }
            }
        }
        self.applied.store(up_to, Ordering::Release);
        for (seq, record) in records {
            let notify = AssertUnwindSafe(|| {
                self.record_hooks.read().iter().for_each(|hook| hook(record));
                let notifications = self.routing.lock().route(record);
                notifications.iter().for_each(|(topic, urgency)| self.notify(topic, *urgency));
            });
            // A panic must not keep the other records from subscribers.
            if catch_unwind(notify).is_err() {
                skip_record("notifier", *seq);
            }
        }
        self.followers.notify_waiters();
    }
}

#[cfg(test)]
mod tests;
