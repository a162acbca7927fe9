//! Notifies long-polling clients and log followers of new records, so that nobody polls the store.

use std::{
    collections::HashMap,
    hash::BuildHasher as _,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use alphorn_model::{
    Aggregate, Fact, Record, Seq,
    fact::{AccountFact, KeysFact, LogFact, RoomFact, StateChange},
};
use alphorn_store::{Epoch, Observer};
use parking_lot::{Mutex, RwLock};
use tokio::sync::Notify;

use crate::{epochs::Epochs, skip_record};

/// What a request can subscribe to.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Topic {
    /// Changes in a room, by its id.
    Room(Arc<str>),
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

/// The number of groups of topics for which the last notification is known.
const TOPIC_GROUPS: u64 = 4_096;

/// The number of notifications so far, which identifies a moment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct NotificationCount(u64);

#[derive(Default)]
struct Subscribers {
    /// Subscribers of each topic by subscription id.
    by_topic: HashMap<Topic, HashMap<u64, Arc<Notify>>>,
    count: NotificationCount,
    /// The last notification of any topic in a group.
    last_of_group: HashMap<u64, NotificationCount>,
}

impl Subscribers {
    fn group(&self, topic: &Topic) -> u64 {
        self.by_topic.hasher().hash_one(topic) % TOPIC_GROUPS
    }
}

type RecordHook = Box<dyn Fn(&Record) + Send + Sync>;

/// The subscriptions, and the last record that the store has applied.
#[derive(Default)]
pub struct Notifier {
    applied: AtomicU64,
    next_id: AtomicU64,
    subscribers: Mutex<Subscribers>,
    record_hooks: RwLock<Vec<RecordHook>>,
    epochs: Epochs,
    followers: Notify,
}

/// A subscription to some topics, which ends when it is dropped.
pub struct Subscription {
    notifier: Arc<Notifier>,
    id: u64,
    topics: Vec<Topic>,
    notify: Arc<Notify>,
}

impl Subscription {
    /// Waits for a change since the subscription began or this last returned.
    pub async fn changed(&self) {
        self.notify.notified().await;
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let all = &mut self.notifier.subscribers.lock().by_topic;
        for topic in &self.topics {
            if let Some(subscribers) = all.get_mut(topic) {
                subscribers.remove(&self.id);
                if subscribers.is_empty() {
                    all.remove(topic);
                }
            }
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

    /// The present moment, for [`Notifier::subscribe_since`].
    #[must_use]
    pub fn notification_count(&self) -> NotificationCount {
        self.subscribers.lock().count
    }

    /// Subscribes to topics. To miss no change, subscribe BEFORE you read the store.
    #[must_use]
    pub fn subscribe(self: &Arc<Self>, topics: Vec<Topic>) -> Subscription {
        self.subscribe_since(topics, NotificationCount(u64::MAX))
    }

    /// Subscribes to topics as of an earlier moment, such as the start of a read. Other topics can cause one needless
    /// notification.
    #[must_use]
    pub fn subscribe_since(self: &Arc<Self>, topics: Vec<Topic>, since: NotificationCount) -> Subscription {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let notify = Arc::new(Notify::new());
        let mut all = self.subscribers.lock();
        let topics = topics.into_iter().map(|topic| {
            if all.last_of_group.get(&all.group(&topic)).is_some_and(|last| *last > since) {
                notify.notify_one();
            }
            // Subscribers of the same topic share its text, which saves memory: many subscribe to many rooms.
            let topic = all.by_topic.get_key_value(&topic).map_or(topic, |(shared, _)| shared.clone());
            all.by_topic.entry(topic.clone()).or_default().insert(id, Arc::clone(&notify));
            topic
        });
        let topics = topics.collect();
        drop(all);
        Subscription { notifier: Arc::clone(self), id, topics, notify }
    }

    /// Notifies all subscribers of a topic.
    pub fn notify(&self, topic: &Topic) {
        let mut all = self.subscribers.lock();
        all.count.0 += 1;
        let (group, count) = (all.group(topic), all.count);
        all.last_of_group.insert(group, count);
        if let Some(subscribers) = all.by_topic.get(topic) {
            subscribers.values().for_each(|notify| notify.notify_one());
        }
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

    /// The number of subscribers of all topics.
    #[must_use]
    pub fn subscriber_count(&self) -> usize {
        self.subscribers.lock().by_topic.values().map(HashMap::len).sum()
    }

    pub(crate) fn count_subscribers_of(&self, topic: &Topic) -> usize {
        self.subscribers.lock().by_topic.get(topic).map_or(0, HashMap::len)
    }

    fn notify_members(&self, changes: &[StateChange]) {
        for (_, user, _) in changes.iter().filter(|(kind, ..)| kind == "m.room.member") {
            self.notify(&Topic::user(user));
        }
    }

    fn notify_topics(&self, record: &Record) {
        match &record.aggregate {
            // The removal of old contents is not a change for clients.
            Aggregate::Room(_) if record.facts.iter().all(is_removal) => {}
            Aggregate::Room(id) => self.notify(&Topic::room(id)),
            Aggregate::User(id) => self.notify(&Topic::user(id)),
            Aggregate::Media(id) => self.notify(&Topic::media(id)),
            Aggregate::Approvals(id) => self.notify(&Topic::Approvals(id.as_str().into())),
            _ => {}
        }
        for fact in &record.facts {
            match fact {
                Fact::Room(RoomFact::Event(event)) => {
                    // The user of a membership event may not be subscribed to the room yet.
                    if event.pdu.get().contains("\"m.room.member\"")
                        && let Some(user) = state_key(event.pdu.get())
                    {
                        self.notify(&Topic::user(&user));
                    }
                    self.notify_members(&event.resolved);
                }
                Fact::Room(RoomFact::StateResolved { changes }) => self.notify_members(changes),
                Fact::Room(RoomFact::HistoryPurgeBegan { .. } | RoomFact::ShutdownBegan { .. }) => {
                    self.notify(&Topic::RoomJobs);
                }
                Fact::Account(AccountFact::ReceiptMoved { room, .. }) => {
                    self.notify(&Topic::room(room.as_str()));
                }
                Fact::Keys(KeysFact::ToDeviceSent { messages, .. }) => {
                    for message in messages {
                        self.notify(&Topic::user(message.user.as_str()));
                    }
                }
                _ => {}
            }
        }
    }
}

const fn is_removal(fact: &Fact) -> bool {
    matches!(fact, Fact::Room(fact) if fact.is_removal())
}

fn state_key(pdu: &str) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Event {
        #[serde(default)]
        state_key: Option<String>,
    }
    serde_json::from_str::<Event>(pdu).ok()?.state_key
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
                self.notify_topics(record);
            });
            // A panic must not keep the other records from subscribers.
            if catch_unwind(notify).is_err() {
                skip_record("notifier", *seq);
            }
        }
        self.followers.notify_waiters();
    }
}
