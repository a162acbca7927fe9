//! Queues of notifications with limited memory. When the limit is reached, the oldest notifications of the user with
//! the most data are dropped, because the newest ones are the most important.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use tokio::sync::Notify;

use crate::notification::Notification;

/// Maximum number of notifications that wait for one pusher.
const QUEUE_LENGTH_MAX: usize = 50;

/// Maximum number of pushers with a queue.
const PUSHERS_MAX: usize = 10_000;

/// Maximum number of queues of one user. A queue can outlive its pusher until its next attempt.
const USER_QUEUES_MAX: usize = 200;

/// The approximate memory of a notification without its body, in bytes.
const NOTIFICATION_OVERHEAD_BYTES: u64 = 500;

/// The key of a pusher: its user, app id and push key.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct PusherKey {
    user: String,
    app_id: String,
    pushkey: String,
}

impl PusherKey {
    /// Returns the pusher of a notification.
    pub(crate) fn of(notification: &Notification) -> Self {
        let Notification { user, app_id, pushkey, .. } = notification;
        Self { user: user.clone(), app_id: app_id.clone(), pushkey: pushkey.clone() }
    }
}

/// A notification, and the number of attempts to deliver it.
pub(crate) struct QueuedNotification {
    pub(crate) notification: Notification,
    pub(crate) attempts: usize,
}

#[derive(Default)]
struct Queue {
    entries: VecDeque<QueuedNotification>,
    bytes: u64,
    changed: Arc<Notify>,
}

/// The queues of one user.
#[derive(Default)]
struct UserQueues {
    queues: HashMap<(String, String), Queue>,
    /// The memory of all notifications that are waiting or being delivered.
    bytes: u64,
}

/// All queues.
pub(crate) struct Queues {
    users: HashMap<String, UserQueues>,
    pushers: usize,
    bytes: u64,
    bytes_max: u64,
}

fn memory_bytes(notification: &Notification) -> u64 {
    NOTIFICATION_OVERHEAD_BYTES.saturating_add(u64::try_from(notification.body.len()).unwrap_or(u64::MAX))
}

impl Queues {
    /// Creates the queues. All users together can use `bytes_max` of memory, and each user an eighth of it.
    pub(crate) fn new(bytes_max: u64) -> Self {
        Self { users: HashMap::new(), pushers: 0, bytes: 0, bytes_max }
    }

    /// Adds a notification to the end of its queue. Returns true if the queue is new, and the caller must start a task
    /// for it.
    pub(crate) fn put(&mut self, notification: Notification) -> bool {
        let (key, bytes) = (PusherKey::of(&notification), memory_bytes(&notification));
        while self.user_bytes(&key.user).saturating_add(bytes) > self.bytes_max / 8 {
            if !self.drop_oldest(&key.user) {
                return false;
            }
        }
        while self.bytes.saturating_add(bytes) > self.bytes_max {
            let largest_user = self.users.iter().max_by_key(|(_, pushers)| pushers.bytes);
            let Some(user) = largest_user.map(|(user, _)| user.clone()) else { return false };
            if !self.drop_oldest(&user) {
                return false;
            }
        }
        let is_known = self.queue(&key).is_some();
        if !is_known {
            let own_queues = self.users.get(&key.user).map_or(0, |pushers| pushers.queues.len());
            if self.pushers >= PUSHERS_MAX || own_queues >= USER_QUEUES_MAX {
                return false;
            }
            self.pushers += 1;
        }
        let pushers = self.users.entry(key.user).or_default();
        let queue = pushers.queues.entry((key.app_id, key.pushkey)).or_default();
        queue.entries.push_back(QueuedNotification { notification, attempts: 0 });
        queue.bytes += bytes;
        pushers.bytes += bytes;
        self.bytes += bytes;
        queue.changed.notify_one();
        let dropped = if queue.entries.len() > QUEUE_LENGTH_MAX { queue.entries.pop_front() } else { None };
        if let Some(dropped) = dropped {
            let bytes = memory_bytes(&dropped.notification);
            queue.bytes -= bytes;
            pushers.bytes -= bytes;
            self.bytes -= bytes;
        }
        !is_known
    }

    /// Takes the next notification of a pusher. Its memory counts until [`Queues::release`]. If the queue is empty,
    /// `Err` contains a signal for the next notification; `None` if the queue does not exist.
    pub(crate) fn take(&mut self, key: &PusherKey) -> Result<QueuedNotification, Option<Arc<Notify>>> {
        let Some(queue) = self.queue(key) else { return Err(None) };
        let queued = queue.entries.pop_front().ok_or_else(|| Some(Arc::clone(&queue.changed)))?;
        queue.bytes -= memory_bytes(&queued.notification);
        Ok(queued)
    }

    /// Returns a notification to the beginning of its queue.
    pub(crate) fn put_back(&mut self, key: &PusherKey, queued: QueuedNotification) {
        if let Some(queue) = self.queue(key) {
            queue.bytes += memory_bytes(&queued.notification);
            queue.entries.push_front(queued);
        }
    }

    /// Releases the memory of a notification that was taken.
    pub(crate) fn release(&mut self, key: &PusherKey, notification: &Notification) {
        let bytes = memory_bytes(notification);
        if let Some(pushers) = self.users.get_mut(&key.user) {
            pushers.bytes -= bytes;
            self.bytes -= bytes;
        }
    }

    /// Removes the queue of a pusher, unless notifications are waiting.
    pub(crate) fn end(&mut self, key: &PusherKey) -> bool {
        if self.queue(key).is_some_and(|queue| !queue.entries.is_empty()) {
            return false;
        }
        if let Some(pushers) = self.users.get_mut(&key.user)
            && pushers.queues.remove(&(key.app_id.clone(), key.pushkey.clone())).is_some()
        {
            self.pushers -= 1;
            if pushers.queues.is_empty() {
                self.users.remove(&key.user);
            }
        }
        true
    }

    fn queue(&mut self, key: &PusherKey) -> Option<&mut Queue> {
        self.users.get_mut(&key.user)?.queues.get_mut(&(key.app_id.clone(), key.pushkey.clone()))
    }

    fn user_bytes(&self, user: &str) -> u64 {
        self.users.get(user).map_or(0, |pushers| pushers.bytes)
    }

    /// Drops the oldest notification in the largest queue of a user. Returns false if none is waiting.
    fn drop_oldest(&mut self, user: &str) -> bool {
        let Some(pushers) = self.users.get_mut(user) else { return false };
        let largest = pushers.queues.values_mut().max_by_key(|queue| queue.bytes);
        let dropped = largest.and_then(|queue| {
            let dropped = queue.entries.pop_front()?;
            queue.bytes -= memory_bytes(&dropped.notification);
            Some(memory_bytes(&dropped.notification))
        });
        let Some(bytes) = dropped else { return false };
        pushers.bytes -= bytes;
        self.bytes -= bytes;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn notification(user: &str, pushkey: &str, bytes: usize) -> Notification {
        Notification {
            user: user.to_owned(),
            app_id: "app".to_owned(),
            pushkey: pushkey.to_owned(),
            url: String::new(),
            body: "x".repeat(bytes),
            event_id: None,
            transport: crate::notification::Transport::Gateway,
            _batch: None,
        }
    }

    fn sizes(queues: &mut Queues, user: &str, pushkey: &str) -> Vec<usize> {
        let key = PusherKey::of(&notification(user, pushkey, 0));
        let queue = queues.queue(&key).unwrap();
        queue.entries.iter().map(|queued| queued.notification.body.len()).collect()
    }

    #[test]
    fn the_newest_notifications_are_kept() {
        let mut queues = Queues::new(1 << 30);
        assert!(queues.put(notification("a", "k", 0)));
        for n in 1..=QUEUE_LENGTH_MAX {
            assert!(!queues.put(notification("a", "k", n)));
        }
        assert_eq!(sizes(&mut queues, "a", "k"), (1..=QUEUE_LENGTH_MAX).collect::<Vec<_>>());
    }

    #[test]
    fn one_user_cannot_displace_others() {
        let mut queues = Queues::new(80_000);
        for n in 0..100 {
            queues.put(notification("heavy", &format!("k{}", n % 10), 1_500));
        }
        assert!(queues.bytes <= 10_000);
        for user in 0..20 {
            queues.put(notification(&format!("u{user}"), "k", 3_000));
        }
        queues.put(notification("late", "k", 3_000));
        assert!(queues.bytes <= 80_000);
        assert_eq!(sizes(&mut queues, "late", "k"), [3_000]);
        assert_eq!(sizes(&mut queues, "u0", "k"), [3_000]);
    }

    #[test]
    fn one_user_cannot_occupy_all_queues() {
        let mut queues = Queues::new(1 << 30);
        for n in 0..PUSHERS_MAX {
            queues.put(notification("heavy", &format!("k{n}"), 0));
        }
        assert!(queues.put(notification("other", "k", 0)));
    }

    #[test]
    fn memory_is_released_completely() {
        let mut queues = Queues::new(1 << 20);
        let key = PusherKey::of(&notification("a", "k", 0));
        for n in 0..3 {
            queues.put(notification("a", "k", n));
        }
        let mut first = queues.take(&key).ok().unwrap();
        first.attempts += 1;
        assert!(!queues.end(&key));
        queues.put_back(&key, first);
        for n in 0..3 {
            let queued = queues.take(&key).ok().unwrap();
            assert_eq!((queued.notification.body.len(), queued.attempts), (n, usize::from(n == 0)));
            queues.release(&key, &queued.notification);
        }
        assert!(queues.take(&key).is_err_and(|changed| changed.is_some()));
        assert_eq!(queues.bytes, 0);
        assert!(queues.end(&key));
        assert!(queues.users.is_empty() && queues.pushers == 0);
        assert!(queues.take(&key).is_err_and(|changed| changed.is_none()));
    }
}
