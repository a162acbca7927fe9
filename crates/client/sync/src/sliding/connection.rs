//! The state of sliding sync connections: which rooms a client has received, up to which record, and how much of them.
//! It is in memory only, and limited: a client whose connection was evicted starts a new one and loses nothing.
//! MSC4186, "Connections".

use std::{
    collections::{HashMap, HashSet},
    num::NonZeroUsize,
    sync::Arc,
};

use alphorn_model::Seq;
use lru::LruCache;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::required_state::RequiredState;

/// The maximum number of connections of all users.
const CONNECTIONS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);

/// The maximum number of connections of one user.
const CONNECTIONS_OF_USER_MAX: usize = 32;

/// The approximate maximum size of all connections in bytes.
const BYTES_MAX: usize = 192 << 20;

/// The maximum number of responses to the same request to remember until the client uses one of them.
const PENDING_MAX: usize = 4;

/// Smaller numbers identify states that are part of the `pos` token.
const FIRST_NUMBER: u64 = 16;

/// Identifies a connection.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct ConnectionKey {
    pub(super) user: String,
    pub(super) device: String,
    pub(super) conn_id: String,
}

/// What the client has received of a room.
#[derive(Debug, Clone)]
pub(super) struct SentRoom {
    /// The last record that the client has received of the room. `None`: the room was in the last response's window, so
    /// it is that response's record.
    pub(super) sent_until: Option<Seq>,
    /// The longest timeline that the client has received without a gap.
    pub(super) timeline_limit: u16,
    /// The required state that the client has received.
    pub(super) required_state: Arc<RequiredState>,
    /// Hashes of the members that the client has received because timelines referred to them.
    pub(super) members: Box<[u64]>,
}

impl SentRoom {
    /// Returns true if the client has received the same of a room. Members are ignored, because they can be sent again.
    fn is_equivalent(&self, other: &Self) -> bool {
        self.sent_until == other.sent_until
            && self.timeline_limit == other.timeline_limit
            && (Arc::ptr_eq(&self.required_state, &other.required_state)
                || self.required_state == other.required_state)
    }
}

/// The rooms for which an extension has returned data.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum ExtensionCoverage {
    /// None, because it was disabled.
    #[default]
    Nothing,
    /// All rooms that were in a window.
    Everything,
    /// These rooms.
    Rooms(HashSet<i64>),
}

impl ExtensionCoverage {
    /// Returns true if it has returned data for a room in a window.
    pub(super) fn contains(&self, room: i64) -> bool {
        match self {
            Self::Nothing => false,
            Self::Everything => true,
            Self::Rooms(rooms) => rooms.contains(&room),
        }
    }

    fn size_bytes(&self) -> usize {
        if let Self::Rooms(rooms) = self { rooms.len() * 16 } else { 0 }
    }
}

/// What the client has received if it has the response with a certain `pos`.
#[derive(Debug, Clone, Default)]
pub(super) struct ConnectionState {
    pub(super) seq: Seq,
    pub(super) ephemeral: u64,
    /// Changes with everything except the client's position: see [`super::replication`].
    pub(super) version: u64,
    pub(super) rooms: HashMap<i64, SentRoom>,
    pub(super) account_data: ExtensionCoverage,
    pub(super) receipts: ExtensionCoverage,
    pub(super) typing: ExtensionCoverage,
    /// The required states of the rooms. Equal ones are shared.
    pub(super) required_states: Vec<Arc<RequiredState>>,
}

/// How a response changes the state of a connection.
#[derive(Debug, Default)]
pub(super) struct ConnectionDelta {
    pub(super) seq: Seq,
    pub(super) ephemeral: u64,
    /// New entries for rooms. `None` removes an entry.
    pub(super) rooms: Vec<(i64, Option<SentRoom>)>,
    pub(super) account_data: ExtensionCoverage,
    pub(super) receipts: ExtensionCoverage,
    pub(super) typing: ExtensionCoverage,
    pub(super) required_states: Vec<Arc<RequiredState>>,
}

impl ConnectionState {
    /// Returns the last record that the client has received of a room, or `None` if it has not received the room.
    pub(super) fn received_until(&self, room: i64) -> Option<Seq> {
        self.rooms.get(&room).map(|sent| sent.sent_until.unwrap_or(self.seq))
    }

    fn apply(&mut self, delta: ConnectionDelta) {
        for (room, sent) in delta.rooms {
            match sent {
                Some(sent) => self.rooms.insert(room, sent),
                None => self.rooms.remove(&room),
            };
        }
        self.seq = delta.seq;
        self.ephemeral = delta.ephemeral;
        self.account_data = delta.account_data;
        self.receipts = delta.receipts;
        self.typing = delta.typing;
        self.required_states = delta.required_states;
    }

    /// Returns true if a response changes more than the client's position.
    fn is_changed_by(&self, delta: &ConnectionDelta) -> bool {
        let same = |room: &i64, sent: &Option<SentRoom>| match (self.rooms.get(room), sent) {
            (Some(before), Some(after)) => before.is_equivalent(after),
            (before, after) => before.is_none() && after.is_none(),
        };
        delta.rooms.iter().any(|(room, sent)| !same(room, sent))
            || self.account_data != delta.account_data
            || self.receipts != delta.receipts
            || self.typing != delta.typing
    }

    fn size_bytes(&self) -> usize {
        let extensions =
            self.account_data.size_bytes() + self.receipts.size_bytes() + self.typing.size_bytes();
        let required_states: usize = self.required_states.iter().map(|state| state.size_bytes()).sum();
        256 + extensions + required_states + rooms_size_bytes(self.rooms.values())
    }
}

fn rooms_size_bytes<'a>(rooms: impl Iterator<Item = &'a SentRoom>) -> usize {
    rooms.map(|sent| 96 + sent.members.len() * 8).sum()
}

struct PendingResponse {
    number: u64,
    /// The version of the state after this response.
    version: u64,
    delta: ConnectionDelta,
}

/// Identifies the state after a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct StateRef {
    pub(super) number: u64,
    pub(super) version: u64,
}

/// The state of a resumed connection, and whether other nodes must receive it.
pub(super) struct ResumedState {
    pub(super) state: Arc<ConnectionState>,
    pub(super) changed: bool,
}

struct Connection {
    /// The number in the last `pos` that the client has sent.
    number: u64,
    state: Arc<ConnectionState>,
    /// Responses to that request. The client may have received any of them.
    pending: Vec<PendingResponse>,
    /// Whether the connection was imported from another node and the client has not used a response of this node yet.
    /// Until then, other nodes keep the state of the previous node.
    imported: bool,
    size_bytes: usize,
}

impl Connection {
    fn total_size_bytes(&self) -> usize {
        let pending = self.pending.iter().map(|pending| {
            128 + rooms_size_bytes(pending.delta.rooms.iter().filter_map(|(_, sent)| sent.as_ref()))
        });
        self.state.size_bytes() + pending.sum::<usize>()
    }
}

struct Inner {
    connections: LruCache<ConnectionKey, Connection>,
    count_by_user: HashMap<String, usize>,
    size_bytes: usize,
    next: u64,
}

/// All connections of this node.
pub(super) struct ConnectionTable(Mutex<Inner>);

impl Default for ConnectionTable {
    fn default() -> Self {
        Self(Mutex::new(Inner {
            connections: LruCache::new(CONNECTIONS_MAX),
            count_by_user: HashMap::new(),
            size_bytes: 0,
            next: FIRST_NUMBER,
        }))
    }
}

impl ConnectionTable {
    /// Returns true if a number identifies a stored state.
    pub(super) const fn is_number(number: u64) -> bool {
        number >= FIRST_NUMBER
    }

    /// Returns the state for the `pos` of a request, or `None` if it is unknown. The request proves that the client has
    /// received that response, so that earlier and parallel ones are deleted.
    pub(super) fn resume(&self, key: &ConnectionKey, number: u64) -> Option<ResumedState> {
        let mut inner = self.0.lock();
        let connection = inner.connections.get_mut(key)?;
        let version = connection.state.version;
        let mut is_confirmed = false;
        if connection.number != number {
            let index = connection.pending.iter().position(|pending| pending.number == number)?;
            let pending = connection.pending.swap_remove(index);
            connection.pending.clear();
            connection.number = number;
            let state = Arc::make_mut(&mut connection.state);
            state.apply(pending.delta);
            state.version = pending.version;
            is_confirmed = std::mem::take(&mut connection.imported);
        }
        let state = Arc::clone(&connection.state);
        let (before, after) = (connection.size_bytes, connection.total_size_bytes());
        connection.size_bytes = after;
        inner.size_bytes = (inner.size_bytes + after).saturating_sub(before);
        Some(ResumedState { changed: is_confirmed || state.version != version, state })
    }

    /// Stores the state of a connection that was served by another node, and returns its number. Versions are numbers
    /// of the node that replicates them.
    pub(super) fn import(&self, key: &ConnectionKey, state: ConnectionState) -> (u64, Arc<ConnectionState>) {
        let mut inner = self.0.lock();
        let number = inner.next;
        inner.next += 1;
        let state = Arc::new(ConnectionState { version: number, ..state });
        inner.insert(key, number, &state);
        if let Some(connection) = inner.connections.get_mut(key) {
            connection.imported = true;
            connection.size_bytes = connection.total_size_bytes();
            let size_bytes = connection.size_bytes;
            inner.size_bytes += size_bytes;
        }
        inner.evict_to_size(key);
        (number, state)
    }

    /// Returns the state of a connection.
    pub(super) fn state(&self, key: &ConnectionKey) -> Option<Arc<ConnectionState>> {
        self.0.lock().connections.peek(key).map(|connection| Arc::clone(&connection.state))
    }

    /// Returns all connections, the most recently used first.
    pub(super) fn keys(&self) -> Vec<ConnectionKey> {
        self.0.lock().connections.iter().map(|(key, _)| key.clone()).collect()
    }

    /// Stores a response to the request with the number `from` before it is sent, and returns the reference for its
    /// `pos`. `None`: the client has continued with another response in the meantime.
    pub(super) fn store_response(
        &self,
        key: &ConnectionKey,
        from: u64,
        state: &Arc<ConnectionState>,
        delta: ConnectionDelta,
    ) -> Option<StateRef> {
        let mut inner = self.0.lock();
        let number = inner.next;
        let is_new = !Self::is_number(from);
        let is_current = inner.connections.peek(key).is_some_and(|connection| connection.number == from);
        if !is_current {
            if !is_new {
                return None;
            }
            inner.insert(key, from, state);
        }
        inner.next += 1;
        let connection = inner.connections.get_mut(key)?;
        if connection.pending.len() >= PENDING_MAX {
            connection.pending.remove(0);
        }
        let version = if state.is_changed_by(&delta) { number } else { state.version };
        connection.pending.push(PendingResponse { number, version, delta });
        let (before, after) = (connection.size_bytes, connection.total_size_bytes());
        connection.size_bytes = after;
        inner.size_bytes = (inner.size_bytes + after).saturating_sub(before);
        inner.evict_to_size(key);
        Some(StateRef { number, version })
    }

    /// Returns the number of connections and their approximate size in bytes.
    #[cfg(test)]
    pub(super) fn size(&self) -> (usize, usize) {
        let inner = self.0.lock();
        (inner.connections.len(), inner.size_bytes)
    }
}

impl Inner {
    /// Creates a connection. It replaces one with the same key.
    fn insert(&mut self, key: &ConnectionKey, number: u64, state: &Arc<ConnectionState>) {
        self.remove(key);
        self.evict_for_user(&key.user);
        let connection = Connection {
            number,
            state: Arc::clone(state),
            pending: Vec::new(),
            imported: false,
            size_bytes: 0,
        };
        self.connections.put(key.clone(), connection);
        *self.count_by_user.entry(key.user.clone()).or_default() += 1;
    }

    fn remove(&mut self, key: &ConnectionKey) {
        if let Some(connection) = self.connections.pop(key) {
            self.subtract(key, &connection);
        }
    }

    fn subtract(&mut self, key: &ConnectionKey, connection: &Connection) {
        self.size_bytes = self.size_bytes.saturating_sub(connection.size_bytes);
        if let Some(count) = self.count_by_user.get_mut(&key.user) {
            *count -= 1;
            if *count == 0 {
                self.count_by_user.remove(&key.user);
            }
        }
    }

    /// Evicts connections until there is space for another one of a user.
    fn evict_for_user(&mut self, user: &str) {
        while self.count_by_user.get(user).is_some_and(|count| *count >= CONNECTIONS_OF_USER_MAX) {
            let oldest = self.connections.iter().rev().find(|(key, _)| key.user == user);
            let Some(key) = oldest.map(|(key, _)| key.clone()) else { break };
            self.remove(&key);
        }
        while self.connections.len() >= CONNECTIONS_MAX.get() && self.evict_oldest() {}
    }

    /// Evicts the least recently used connections until the size limit is met, except for the current one.
    fn evict_to_size(&mut self, in_use: &ConnectionKey) {
        while self.size_bytes > BYTES_MAX && self.connections.peek_lru().is_some_and(|(key, _)| key != in_use)
        {
            self.evict_oldest();
        }
    }

    fn evict_oldest(&mut self) -> bool {
        let Some((key, connection)) = self.connections.pop_lru() else { return false };
        self.subtract(&key, &connection);
        true
    }
}

#[cfg(test)]
mod tests;
