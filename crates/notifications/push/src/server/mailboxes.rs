//! Messages of other apps that wait in memory for their devices.

use std::{collections::VecDeque, sync::Arc};

use alphorn_model::TimestampMs;
use lru::LruCache;
use parking_lot::Mutex;

use crate::server::message::{Message, MessageId};

const MAILBOX_MESSAGES_MAX: usize = 20;
const MAILBOXES_BYTES_MAX: usize = 16 << 20;
const MESSAGE_OVERHEAD_BYTES: usize = 500;

type Mailbox = VecDeque<(TimestampMs, Arc<Message>)>;

/// The recent messages of each channel with the time at which they expire, and the memory that they use.
pub(crate) struct Mailboxes(Mutex<(LruCache<String, Mailbox>, usize)>);

impl Default for Mailboxes {
    fn default() -> Self {
        Self(Mutex::new((LruCache::unbounded(), 0)))
    }
}

fn memory_bytes((_, message): &(TimestampMs, Arc<Message>)) -> usize {
    MESSAGE_OVERHEAD_BYTES + message.body.size_bytes()
}

impl Mailboxes {
    pub(crate) fn put(&self, message: Arc<Message>, expires_ms: TimestampMs) {
        let (mailboxes, bytes) = &mut *self.0.lock();
        let mailbox = mailboxes.get_or_insert_mut(message.channel.clone(), Mailbox::new);
        let entry = (expires_ms, message);
        *bytes += memory_bytes(&entry);
        mailbox.push_back(entry);
        if mailbox.len() > MAILBOX_MESSAGES_MAX {
            *bytes -= mailbox.pop_front().as_ref().map_or(0, memory_bytes);
        }
        while *bytes > MAILBOXES_BYTES_MAX
            && let Some((_, oldest)) = mailboxes.pop_lru()
        {
            *bytes -= oldest.iter().map(memory_bytes).sum::<usize>();
        }
    }

    pub(crate) fn remove(&self, channel: &str, id: MessageId) {
        let (mailboxes, bytes) = &mut *self.0.lock();
        let Some(mailbox) = mailboxes.peek_mut(channel) else { return };
        let index = mailbox.iter().position(|(_, message)| message.id == id);
        *bytes -= index.and_then(|index| mailbox.remove(index)).as_ref().map_or(0, memory_bytes);
        if mailbox.is_empty() {
            mailboxes.pop(channel);
        }
    }

    /// Returns the messages of some channels that follow `last`, or all if it is not among them.
    pub(crate) fn after(
        &self,
        channels: &[String],
        last: Option<MessageId>,
        now_ms: TimestampMs,
    ) -> Vec<Arc<Message>> {
        let state = self.0.lock();
        let entries = channels.iter().filter_map(|channel| state.0.peek(channel)).flatten();
        let mut messages: Vec<_> = entries
            .filter(|(expires_ms, _)| *expires_ms > now_ms)
            .map(|(_, message)| Arc::clone(message))
            .collect();
        messages.sort_by_key(|message| message.time_ms);
        let start = messages.iter().position(|message| Some(message.id) == last).map_or(0, |index| index + 1);
        messages.split_off(start)
    }
}
