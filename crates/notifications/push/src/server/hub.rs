//! The connections of this node by channel, and the messages that wait for each of them.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use alphorn_model::Seq;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use crate::server::message::Message;

/// A device that changes its network leaves dead connections behind. The oldest one is closed for a new one.
const CONNECTIONS_PER_CHANNEL_MAX: usize = 4;

/// A connection with more waiting messages drops them, and reads what it has missed from the store.
const WAITING_MESSAGES_MAX: usize = 32;

/// What waits for one connection.
#[derive(Default)]
pub(crate) struct Inbox {
    state: Mutex<InboxState>,
    changed: Notify,
}

#[derive(Default)]
struct InboxState {
    messages: VecDeque<Arc<Message>>,
    needs_catch_up: bool,
    is_closed: bool,
}

/// What a connection has to do next.
pub(crate) enum Task {
    Send(Arc<Message>),
    CatchUp,
    Close,
}

impl Inbox {
    fn change(&self, change: impl FnOnce(&mut InboxState)) {
        change(&mut self.state.lock());
        self.changed.notify_one();
    }

    /// Waits for the next task. Nothing is lost if the future is dropped.
    pub(crate) async fn next(&self) -> Task {
        loop {
            if let Some(task) = self.take() {
                return task;
            }
            self.changed.notified().await;
        }
    }

    fn take(&self) -> Option<Task> {
        let mut state = self.state.lock();
        if state.is_closed {
            Some(Task::Close)
        } else if std::mem::take(&mut state.needs_catch_up) {
            Some(Task::CatchUp)
        } else {
            state.messages.pop_front().map(Task::Send)
        }
    }
}

#[derive(Default)]
struct State {
    channels: HashMap<String, Vec<Arc<Inbox>>>,
    connection_count: usize,
}

/// All connections of this node.
#[derive(Default)]
pub(crate) struct Hub {
    state: Mutex<State>,
    /// The record after which the follower has to start; `None` while nobody is connected.
    pub(crate) start: watch::Sender<Option<Seq>>,
}

impl Hub {
    /// Adds a connection. It receives the messages of all records that are applied from now on.
    pub(crate) fn add(&self, channels: &[String], applied: Seq) -> Arc<Inbox> {
        let (inbox, mut state) = (Arc::<Inbox>::default(), self.state.lock());
        for channel in channels {
            let inboxes = state.channels.entry(channel.clone()).or_default();
            if inboxes.len() >= CONNECTIONS_PER_CHANNEL_MAX {
                inboxes.remove(0).change(|oldest| oldest.is_closed = true);
            }
            inboxes.push(Arc::clone(&inbox));
        }
        state.connection_count += 1;
        if state.connection_count == 1 {
            self.start.send_replace(Some(applied));
        }
        inbox
    }

    pub(crate) fn remove(&self, channels: &[String], inbox: &Arc<Inbox>) {
        let mut state = self.state.lock();
        for channel in channels {
            let Some(inboxes) = state.channels.get_mut(channel) else { continue };
            inboxes.retain(|other| !Arc::ptr_eq(other, inbox));
            if inboxes.is_empty() {
                state.channels.remove(channel);
            }
        }
        state.connection_count -= 1;
        if state.connection_count == 0 {
            self.start.send_replace(None);
        }
    }

    pub(crate) fn connection_count(&self) -> usize {
        self.state.lock().connection_count
    }

    pub(crate) fn is_connected(&self, channel: &str) -> bool {
        self.state.lock().channels.contains_key(channel)
    }

    /// Returns false if no connection of a channel needs new messages, because each will read the store anyway.
    pub(crate) fn needs_messages(&self, channel: &str) -> bool {
        let state = self.state.lock();
        state.channels.get(channel).into_iter().flatten().any(|inbox| !inbox.state.lock().needs_catch_up)
    }

    pub(crate) fn send(&self, message: &Arc<Message>) {
        self.change_channel(&message.channel, |state| {
            if state.messages.len() >= WAITING_MESSAGES_MAX {
                state.messages.clear();
                state.needs_catch_up = true;
            }
            state.messages.push_back(Arc::clone(message));
        });
    }

    /// Lets the connections of a channel read its pushers and missed messages again.
    pub(crate) fn request_catch_up(&self, channel: &str) {
        self.change_channel(channel, |state| state.needs_catch_up = true);
    }

    pub(crate) fn close_all(&self) {
        let state = self.state.lock();
        state.channels.values().flatten().for_each(|inbox| inbox.change(|state| state.is_closed = true));
    }

    fn change_channel(&self, channel: &str, change: impl Fn(&mut InboxState)) {
        let state = self.state.lock();
        state.channels.get(channel).into_iter().flatten().for_each(|inbox| inbox.change(&change));
    }
}
