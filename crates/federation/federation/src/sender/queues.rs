//! The servers for which something waits. A server has an entry and a task only while that is so.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, atomic::Ordering::Relaxed},
};

use alphorn_engine::ReadError;
use alphorn_model::{OwnedServerName, OwnedUserId, Position, Refusal, ServerName};
use alphorn_store::Reader;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};

use crate::sender::{
    checkpoint::{Checkpoint, Cursor, Progress},
    state::Sender,
};

/// Most reads at a time, so that thousands of destinations do not delay other background work.
const READS_MAX: usize = 4;

/// Most transactions in flight to servers that are not sites: those that responded last time, and the others.
const TRANSACTIONS_MAX: usize = 128;
const RETRIES_MAX: usize = 32;

/// Most further transactions that have given up their place because the response takes long.
const SLOW_TRANSACTIONS_MAX: usize = 128;

/// Most typing notifications that wait for a server, and most users whose presence waits for a site or another server.
const TYPING_MAX: usize = 200;
const SITE_PRESENCE_MAX: usize = 50_000;
const PRESENCE_MAX: usize = 500;

/// Most typing notifications, and most users with presence, in one transaction.
const TYPING_PER_TRANSACTION_MAX: usize = 20;
const PRESENCE_PER_TRANSACTION_MAX: usize = 100;

/// Typing and presence for one server. Only the newest state is sent.
#[derive(Debug, Clone, Default)]
pub(crate) struct Ephemeral {
    /// Whether a user is typing, by room id and user.
    pub(crate) typing: BTreeMap<(String, OwnedUserId), bool>,
    pub(crate) presence: BTreeSet<String>,
}

impl Ephemeral {
    pub(crate) fn is_empty(&self) -> bool {
        self.typing.is_empty() && self.presence.is_empty()
    }
}

struct Queue {
    progress: Progress,
    /// The position of the last entry for the server.
    last: Position,
    ephemeral: Ephemeral,
}

impl Queue {
    fn is_behind(&self) -> bool {
        self.progress.cursor.confirmed() < self.last
    }
}

struct State {
    dispatched: Position,
    queues: HashMap<OwnedServerName, Queue>,
    /// Servers that have no task yet.
    new: Vec<OwnedServerName>,
}

impl State {
    fn queue(&mut self, server: &ServerName) -> &mut Queue {
        let (last, new) = (self.dispatched, &mut self.new);
        self.queues.entry(server.to_owned()).or_insert_with(|| {
            new.push(server.to_owned());
            let progress = Progress { cursor: Cursor::at(last), failing_since: None };
            Queue { progress, last, ephemeral: Ephemeral::default() }
        })
    }
}

/// The state that the dispatcher and the tasks of destinations share.
pub(crate) struct Queues {
    pub(crate) sender: Arc<Sender>,
    /// Notified when a server needs a task.
    pub(crate) added: Notify,
    /// Notified when the checkpoint changes.
    pub(crate) moved: Notify,
    pub(crate) transactions: Semaphore,
    pub(crate) retries: Semaphore,
    pub(crate) slow_transactions: Semaphore,
    /// See [`Checkpoint::repeated`].
    pub(crate) repeated: Position,
    reads: Semaphore,
    epoch: u32,
    state: Mutex<State>,
}

impl Queues {
    pub(crate) fn new(sender: Arc<Sender>, checkpoint: Checkpoint) -> Self {
        let Checkpoint { epoch, dispatched, behind, repeated } = checkpoint;
        let mut state = State { dispatched, queues: HashMap::new(), new: Vec::new() };
        for (server, progress) in behind {
            state.queue(&server).progress = progress;
        }
        Self {
            sender,
            added: Notify::new(),
            moved: Notify::new(),
            transactions: Semaphore::new(TRANSACTIONS_MAX),
            retries: Semaphore::new(RETRIES_MAX),
            slow_transactions: Semaphore::new(SLOW_TRANSACTIONS_MAX),
            repeated,
            reads: Semaphore::new(READS_MAX),
            epoch,
            state: Mutex::new(state),
        }
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl Fn(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let _turn = self.reads.acquire().await;
        self.sender.engine.read_short(read).await
    }

    pub(crate) fn checkpoint(&self) -> Checkpoint {
        let state = self.state.lock();
        let behind = state.queues.iter().filter(|(_, queue)| queue.is_behind());
        let behind = behind.map(|(server, queue)| (server.clone(), queue.progress)).collect();
        Checkpoint { epoch: self.epoch, dispatched: state.dispatched, behind, repeated: self.repeated }
    }

    pub(crate) fn dispatched(&self) -> Position {
        self.state.lock().dispatched
    }

    /// Returns the servers that need a task, once.
    pub(crate) fn take_new(&self) -> Vec<OwnedServerName> {
        let mut state = self.state.lock();
        self.sender.statistics.destinations.store(state.queues.len() as u64, Relaxed);
        std::mem::take(&mut state.new)
    }

    /// Records that these servers are the destinations of the entries up to a position.
    pub(crate) fn dispatch(&self, servers: &BTreeSet<OwnedServerName>, up_to: Position) {
        let mut state = self.state.lock();
        let before = state.dispatched;
        for server in servers {
            let queue = state.queue(server);
            if !queue.is_behind() {
                queue.progress.cursor = Cursor::at(before);
            }
            queue.last = up_to;
        }
        state.dispatched = up_to;
        if !servers.is_empty() {
            self.added.notify_one();
            self.moved.notify_one();
        }
    }

    pub(crate) fn add_typing(&self, server: &ServerName, room: &str, user: &OwnedUserId, is_typing: bool) {
        let mut state = self.state.lock();
        let queue = state.queue(server);
        if queue.progress.failing_since.is_none() && queue.ephemeral.typing.len() < TYPING_MAX {
            queue.ephemeral.typing.insert((room.to_owned(), user.clone()), is_typing);
        }
        self.added.notify_one();
    }

    pub(crate) fn add_presence(&self, server: &ServerName, user: &str) {
        let site = self.sender.federation.site(server);
        if site.is_some_and(|site| site.is_slow) {
            return;
        }
        let mut state = self.state.lock();
        let queue = state.queue(server);
        let users_max = match (site, queue.progress.failing_since) {
            (Some(_), _) => SITE_PRESENCE_MAX,
            (None, None) => PRESENCE_MAX,
            (None, Some(_)) => 1,
        };
        if queue.ephemeral.presence.len() < users_max {
            queue.ephemeral.presence.insert(user.to_owned());
        }
        self.added.notify_one();
    }

    /// Returns the progress of a server and the position of its last entry. If nothing waits, this removes the server,
    /// and its task must end.
    pub(crate) fn next(&self, server: &ServerName) -> Option<(Progress, Position)> {
        let mut state = self.state.lock();
        let queue = state.queues.get(server)?;
        if queue.is_behind() || !queue.ephemeral.is_empty() {
            return Some((queue.progress, queue.last));
        }
        state.queues.remove(server);
        self.sender.statistics.destinations.store(state.queues.len() as u64, Relaxed);
        None
    }

    /// Takes as much typing and presence as one transaction holds.
    pub(crate) fn take_ephemeral(&self, server: &ServerName) -> Ephemeral {
        let mut state = self.state.lock();
        let Some(Queue { ephemeral, .. }) = state.queues.get_mut(server) else { return Ephemeral::default() };
        let typing =
            std::iter::from_fn(|| ephemeral.typing.pop_first()).take(TYPING_PER_TRANSACTION_MAX).collect();
        let presence = std::iter::from_fn(|| ephemeral.presence.pop_first());
        Ephemeral { typing, presence: presence.take(PRESENCE_PER_TRANSACTION_MAX).collect() }
    }

    /// Sets the progress of a server. While it fails, typing does not wait for it.
    pub(crate) fn update(&self, server: &ServerName, progress: Progress) {
        let mut state = self.state.lock();
        let Some(queue) = state.queues.get_mut(server) else { return };
        if progress.failing_since.is_some() {
            queue.ephemeral.typing.clear();
        }
        // An earlier cursor than the dispatcher has set only causes a longer search.
        if std::mem::replace(&mut queue.progress, progress) != progress {
            self.moved.notify_one();
        }
    }
}
