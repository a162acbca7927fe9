//! The notifications that wait for each pusher, and which of them is next. Memory is limited: a queue that is too long only
//! remembers its range of the log, from which its notifications are read again.

#[cfg(test)]
mod tests;

use std::{cmp::Reverse, collections::HashMap, sync::Arc, time::Duration};

use alphorn_model::{Position, fact::GatewayFailure};
use alphorn_worker::clock::Instant;
use tokio::sync::Notify;

use crate::{
    notification::{LogRange, Notification, PusherKey, QUEUE_LENGTH_MAX},
    unconfirmed::BatchRef,
};

/// The approximate memory of a notification without its body, in bytes.
const OVERHEAD_BYTES: u64 = 500;

/// The pauses after failures in a row, in seconds. The last one is repeated.
const PAUSES_S: [u64; 16] = [1, 2, 4, 8, 15, 15, 30, 30, 60, 60, 60, 60, 60, 60, 60, 300];

/// An urgent notification waits this long for an earlier attempt, and then overtakes it.
const STALL: Duration = Duration::from_secs(2);
const PARALLEL_ATTEMPTS_MAX: usize = 4;

/// A notification is given up if the gateway refuses it this often, and accepts others.
const REFUSALS_MAX: u32 = 8;

/// Batches of the follower, each with the position of its first notification for a pusher.
pub(crate) type Batches = Vec<(Position, BatchRef)>;

/// A notification that waits.
pub(crate) struct Entry {
    pub(crate) notification: Notification,
    /// Its attempts since the gateway last accepted one. It is 0 only for a new notification.
    pub(crate) round: u32,
    refusals: u32,
    /// The successes of its queue when it first failed.
    failed_after: Option<u64>,
}

/// A failed attempt.
pub(crate) struct Failure {
    pub(crate) cause: GatewayFailure,
    /// How long the gateway asks to wait.
    pub(crate) wait: Option<Duration>,
    /// Whether the gateway has responded, so that the notification itself may be the cause.
    pub(crate) is_refusal: bool,
}

/// What the task of a pusher does next.
pub(crate) enum Step {
    /// It sends a notification. The flag says whether the last attempt has failed.
    Send(Box<Entry>, bool),
    /// It reads the notifications of a range, and passes them to [`Queues::restore`].
    Read(LogRange),
    /// It waits for a change, or until a time.
    Wait(Arc<Notify>, Option<Instant>),
    End,
}

/// What waits for one pusher.
pub(crate) struct Queue {
    entries: Vec<Entry>,
    /// The positions of the notifications that are being sent.
    sending: Vec<Position>,
    spilled: Option<LogRange>,
    last_start: Instant,
    failures: usize,
    successes: u64,
    paused_until: Instant,
    /// Until then, only urgent notifications are sent, because the gateway has asked for a pause.
    postponed_until: Instant,
    changed: Arc<Notify>,
    pub(crate) has_task: bool,
    pub(crate) created_at: Instant,
    /// The position of the last change of the pusher.
    pub(crate) pusher: Position,
    pub(crate) failure: Option<GatewayFailure>,
    /// The batches that must not be confirmed until the log knows of this queue, oldest first.
    pub(crate) batches: Batches,
    /// What the log knows of this queue: the position before its first notification, and the failure.
    pub(crate) recorded: Option<(Position, Option<GatewayFailure>)>,
}

fn memory_bytes(notification: &Notification) -> u64 {
    OVERHEAD_BYTES + notification.body.len() as u64
}

const fn before(position: Position) -> Position {
    Position(position.0 - 1)
}

impl Queue {
    fn new(pusher: Position, now: Instant) -> Self {
        Self {
            entries: Vec::new(),
            sending: Vec::new(),
            spilled: None,
            last_start: now,
            failures: 0,
            successes: 0,
            paused_until: now,
            postponed_until: now,
            changed: Arc::default(),
            has_task: false,
            created_at: now,
            pusher,
            failure: None,
            batches: Vec::new(),
            recorded: None,
        }
    }

    /// The position before the oldest notification that was not delivered; `None` if there is none.
    pub(crate) fn delayed_after(&self) -> Option<Position> {
        let waiting =
            self.entries.iter().map(|entry| entry.notification.position).chain(self.sending.iter().copied());
        waiting.map(before).chain(self.spilled.map(|(after, _)| after)).min()
    }

    fn bytes(&self) -> u64 {
        self.entries.iter().map(|entry| memory_bytes(&entry.notification)).sum()
    }

    fn add_range(&mut self, (after, up_to): LogRange) {
        let (first, last) = self.spilled.unwrap_or((after, up_to));
        self.spilled = Some((first.min(after), last.max(up_to)));
    }

    /// Frees the memory of all waiting notifications, and returns its size.
    fn spill(&mut self) -> u64 {
        let bytes = self.bytes();
        for Entry { notification, .. } in std::mem::take(&mut self.entries) {
            self.add_range((before(notification.position), notification.position));
        }
        bytes
    }

    /// New notifications do not wait for the pause after a failure. Of the others, each has its turn.
    fn next_index(&self, now: Instant) -> Result<usize, Option<Instant>> {
        let find = |is_wanted: &dyn Fn(&Entry) -> bool| self.entries.iter().position(is_wanted);
        let urgent = find(&|entry| entry.round == 0 && entry.notification.is_urgent);
        if !self.sending.is_empty() {
            let urgent = urgent.filter(|_| self.sending.len() < PARALLEL_ATTEMPTS_MAX).ok_or(None)?;
            return if now >= self.last_start + STALL {
                Ok(urgent)
            } else {
                Err(Some(self.last_start + STALL))
            };
        }
        let new = find(&|entry| entry.round == 0);
        let new =
            if self.failures == 0 { new } else { urgent.or(new.filter(|_| now >= self.postponed_until)) };
        match new {
            Some(index) => Ok(index),
            None if now < self.paused_until => Err(Some(self.paused_until)),
            None => {
                let order = |(_, entry): &(usize, &Entry)| {
                    (entry.round, !entry.notification.is_priority, entry.notification.position)
                };
                self.entries.iter().enumerate().min_by_key(order).map(|(index, _)| index).ok_or(None)
            }
        }
    }
}

/// All queues.
pub(crate) struct Queues {
    pub(crate) by_pusher: HashMap<PusherKey, Queue>,
    bytes: u64,
    bytes_max: u64,
}

impl Queues {
    pub(crate) fn new(bytes_max: u64) -> Self {
        Self { by_pusher: HashMap::new(), bytes: 0, bytes_max }
    }

    /// Returns the queue of a pusher, and true if the caller has to start a task for it.
    fn open(&mut self, key: &PusherKey, pusher: Position, now: Instant) -> (&mut Queue, bool) {
        let queue = self.by_pusher.entry(key.clone()).or_insert_with(|| Queue::new(pusher, now));
        if queue.pusher < pusher {
            (queue.pusher, queue.recorded) = (pusher, None);
        }
        queue.changed.notify_one();
        let needs_task = !std::mem::replace(&mut queue.has_task, true);
        (queue, needs_task)
    }

    /// Adds a new notification. Returns true if the caller has to start a task for its pusher.
    pub(crate) fn put(&mut self, notification: Notification, batch: &BatchRef, now: Instant) -> bool {
        self.make_room(memory_bytes(&notification));
        self.bytes += memory_bytes(&notification);
        let (queue, needs_task) = self.open(&notification.key, notification.pusher, now);
        let mut freed = if queue.entries.len() >= QUEUE_LENGTH_MAX { queue.spill() } else { 0 };
        // Every notification has the current count.
        let outdated = queue.entries.extract_if(.., |entry| entry.notification.is_count && entry.round > 0);
        freed += outdated.map(|entry| memory_bytes(&entry.notification)).sum::<u64>();
        if queue.recorded.is_none() && queue.batches.last().is_none_or(|(_, last)| !Arc::ptr_eq(last, batch))
        {
            queue.batches.truncate(QUEUE_LENGTH_MAX);
            queue.batches.push((notification.position, Arc::clone(batch)));
        }
        queue.entries.push(Entry { notification, round: 0, refusals: 0, failed_after: None });
        self.bytes -= freed;
        needs_task
    }

    /// Adds a backlog that the log knows of. Returns true if the caller has to start a task for its pusher.
    pub(crate) fn resume(
        &mut self,
        key: &PusherKey,
        pusher: Position,
        range: LogRange,
        failure: Option<GatewayFailure>,
    ) -> bool {
        let (queue, needs_task) = self.open(key, pusher, Instant::now());
        queue.add_range(range);
        queue.failures = usize::from(failure.is_some());
        (queue.recorded, queue.failure) = (Some((range.0, failure.clone())), failure);
        needs_task
    }

    /// Replaces a range by its notifications. The caller sends one of them next, so a lack of memory stops no queue.
    pub(crate) fn restore(&mut self, key: &PusherKey, range: LogRange, notifications: Vec<Notification>) {
        let bytes = notifications.iter().map(memory_bytes).sum();
        self.make_room(bytes);
        let Some(queue) = self.by_pusher.get_mut(key) else { return };
        queue.spilled =
            queue.spilled.filter(|(_, up_to)| *up_to > range.1).map(|(_, up_to)| (range.1, up_to));
        let entry = |notification| Entry { notification, round: 1, refusals: 0, failed_after: None };
        queue.entries.extend(notifications.into_iter().map(entry));
        self.bytes += bytes;
    }

    /// If memory is short, frees a quarter of it: first that of failing pushers, and the longest queues.
    fn make_room(&mut self, bytes: u64) {
        if self.bytes + bytes <= self.bytes_max {
            return;
        }
        let mut queues: Vec<_> =
            self.by_pusher.values_mut().filter(|queue| !queue.entries.is_empty()).collect();
        queues.sort_by_cached_key(|queue| Reverse((queue.failures > 0, queue.bytes())));
        for queue in queues {
            if self.bytes + bytes <= self.bytes_max / 4 * 3 {
                break;
            }
            self.bytes -= queue.spill();
        }
    }

    pub(crate) fn next(&mut self, key: &PusherKey, now: Instant) -> Step {
        let Some(queue) = self.by_pusher.get_mut(key) else { return Step::End };
        if queue.delayed_after().is_none() {
            queue.has_task = false;
            // A queue that the log knows of stays until the log knows that it is empty.
            if queue.recorded.is_none() {
                self.by_pusher.remove(key);
            }
            return Step::End;
        }
        match (queue.next_index(now), queue.spilled) {
            (Ok(index), _) => {
                let entry = queue.entries.remove(index);
                queue.sending.push(entry.notification.position);
                queue.last_start = now;
                self.bytes -= memory_bytes(&entry.notification);
                Step::Send(Box::new(entry), queue.failures > 0)
            }
            (Err(None), Some(range)) if queue.sending.is_empty() => Step::Read(range),
            (Err(until), _) => Step::Wait(Arc::clone(&queue.changed), until),
        }
    }

    /// Takes a notification back after its attempt. Returns false if it is given up.
    pub(crate) fn finish(
        &mut self,
        key: &PusherKey,
        mut entry: Entry,
        result: Result<(), Failure>,
        now: Instant,
    ) -> bool {
        let Some(queue) = self.by_pusher.get_mut(key) else { return true };
        if let Some(index) =
            queue.sending.iter().position(|position| *position == entry.notification.position)
        {
            queue.sending.remove(index);
        }
        let Err(Failure { cause, wait, is_refusal }) = result else {
            (queue.failures, queue.failure, queue.paused_until) = (0, None, now);
            queue.successes += 1;
            queue.entries.iter_mut().for_each(|entry| entry.round = entry.round.min(1));
            let oldest = queue.delayed_after().unwrap_or(Position::END);
            while queue.batches.get(1).is_some_and(|(position, _)| before(*position) <= oldest) {
                queue.batches.remove(0);
            }
            return true;
        };
        entry.round += 1;
        entry.refusals += u32::from(is_refusal);
        let accepts_others = *entry.failed_after.get_or_insert(queue.successes) < queue.successes;
        if entry.refusals >= REFUSALS_MAX && accepts_others {
            return false;
        }
        let pause =
            Duration::from_secs(PAUSES_S.get(queue.failures).or(PAUSES_S.last()).copied().unwrap_or(1));
        queue.failures += 1;
        queue.failure = Some(cause);
        queue.postponed_until = now + wait.unwrap_or_default();
        queue.paused_until = queue.postponed_until.max(now + pause);
        self.bytes += memory_bytes(&entry.notification);
        queue.entries.push(entry);
        true
    }
}
