//! Replicates sliding sync connections so that clients can continue on another node. Each node publishes the states of
//! its connections. Replication is best effort: a `pos` contains the version of the state that it refers to. If a node
//! has another version, the client must start a new connection.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    num::NonZeroUsize,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use alphorn_model::Seq;
use lru::LruCache;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::{
    connection::{ConnectionKey, ConnectionState, ExtensionCoverage, SentRoom},
    required_state::RequiredState,
};

/// The maximum number of other nodes' connections to store.
const CONNECTIONS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);

/// The maximum size of these connections in bytes, as received.
const BYTES_MAX: usize = 64 << 20;

/// Larger connections are not replicated.
const CONNECTION_BYTES_MAX: usize = 1 << 20;

/// The maximum number of connections in the queue.
const QUEUE_MAX: usize = 50_000;

/// A replicated room: its nid, the last record that the client has received, the length of the timeline, and the index
/// of the required state.
type ReplicatedRoom = (i64, Option<Seq>, u16, usize);

/// A replicated connection. The field names are part of the protocol between nodes.
#[derive(Serialize, Deserialize)]
struct ReplicatedConnection {
    user: String,
    device: String,
    conn_id: String,
    /// Identifies the start of the node that serves the connection.
    run: u32,
    version: u64,
    states: Vec<RequiredState>,
    rooms: Vec<ReplicatedRoom>,
    account_data: ExtensionCoverage,
    receipts: ExtensionCoverage,
    typing: ExtensionCoverage,
}

/// A connection of another node, as received. It is only parsed when the client changes to this node.
struct RemoteConnection {
    run: u32,
    version: u64,
    bytes: Box<[u8]>,
}

struct RemoteConnections {
    connections: LruCache<ConnectionKey, RemoteConnection>,
    size_bytes: usize,
}

/// Connections to publish, and those that other nodes have published.
pub(super) struct Replication {
    remote: Mutex<RemoteConnections>,
    /// Connections to publish, in the order in which they changed.
    queue: Mutex<(VecDeque<ConnectionKey>, HashSet<ConnectionKey>)>,
    /// Whether connections are published. A single server has no other nodes.
    is_enabled: AtomicBool,
}

impl Default for Replication {
    fn default() -> Self {
        let remote = RemoteConnections { connections: LruCache::new(CONNECTIONS_MAX), size_bytes: 0 };
        Self { remote: Mutex::new(remote), queue: Mutex::default(), is_enabled: AtomicBool::new(false) }
    }
}

impl Replication {
    /// Adds a connection whose state has changed to the queue.
    pub(super) fn enqueue(&self, key: &ConnectionKey) {
        if !self.is_enabled.load(Ordering::Relaxed) {
            return;
        }
        let mut queue = self.queue.lock();
        let (order, queued) = &mut *queue;
        if order.len() < QUEUE_MAX && queued.insert(key.clone()) {
            order.push_back(key.clone());
        }
    }

    /// Removes the next connections from the queue.
    pub(super) fn dequeue(&self, limit: usize) -> Vec<ConnectionKey> {
        self.is_enabled.store(true, Ordering::Relaxed);
        let mut queue = self.queue.lock();
        let (order, queued) = &mut *queue;
        let count = limit.min(order.len());
        let keys: Vec<_> = order.drain(..count).collect();
        for key in &keys {
            queued.remove(key);
        }
        keys
    }

    /// Stores a connection of another node. Invalid messages are ignored.
    pub(super) fn receive(&self, bytes: &[u8]) {
        #[derive(Deserialize)]
        struct Head {
            user: String,
            device: String,
            conn_id: String,
            run: u32,
            version: u64,
        }
        if bytes.len() > CONNECTION_BYTES_MAX {
            return;
        }
        let Ok(Head { user, device, conn_id, run, version }) = serde_json::from_slice(bytes) else { return };
        let mut remote = self.remote.lock();
        let key = ConnectionKey { user, device, conn_id };
        let connection = RemoteConnection { run, version, bytes: bytes.into() };
        remote.size_bytes += connection.bytes.len();
        // Either the previous entry for this key, or the one that was evicted.
        if let Some((_, evicted)) = remote.connections.push(key, connection) {
            remote.size_bytes -= evicted.bytes.len();
        }
        while remote.size_bytes > BYTES_MAX
            && let Some((_, oldest)) = remote.connections.pop_lru()
        {
            remote.size_bytes -= oldest.bytes.len();
        }
    }

    /// Returns the state of a connection, if this version of it was received from the node that issued the client's
    /// `pos`.
    pub(super) fn resume(
        &self,
        key: &ConnectionKey,
        run: u32,
        version: u64,
        seq: Seq,
    ) -> Option<ConnectionState> {
        let bytes = {
            let mut remote = self.remote.lock();
            let connection = remote.connections.get(key)?;
            if connection.run != run || connection.version != version {
                return None;
            }
            connection.bytes.clone()
        };
        let replicated: ReplicatedConnection = serde_json::from_slice(&bytes).ok()?;
        replicated.into_state(seq)
    }
}

/// Serialises the state of a connection. Returns `None` if it is too large.
pub(super) fn serialize(key: &ConnectionKey, run: u32, state: &ConnectionState) -> Option<Vec<u8>> {
    let mut required_states: Vec<&Arc<RequiredState>> = Vec::new();
    let mut rooms = Vec::with_capacity(state.rooms.len());
    for (room, sent) in &state.rooms {
        let index = required_states.iter().position(|known| Arc::ptr_eq(known, &sent.required_state));
        let index = index.unwrap_or_else(|| {
            required_states.push(&sent.required_state);
            required_states.len() - 1
        });
        rooms.push((*room, sent.sent_until, sent.timeline_limit, index));
    }
    let replicated = ReplicatedConnection {
        user: key.user.clone(),
        device: key.device.clone(),
        conn_id: key.conn_id.clone(),
        run,
        version: state.version,
        states: required_states.into_iter().map(|required_state| (**required_state).clone()).collect(),
        rooms,
        account_data: state.account_data.clone(),
        receipts: state.receipts.clone(),
        typing: state.typing.clone(),
    };
    serde_json::to_vec(&replicated).ok().filter(|bytes| bytes.len() <= CONNECTION_BYTES_MAX)
}

impl ReplicatedConnection {
    /// Returns the state of a client that has received everything in its windows up to `seq`. The members that it has
    /// received are not replicated, so some are sent again.
    fn into_state(self, seq: Seq) -> Option<ConnectionState> {
        let required_states: Vec<_> = self.states.into_iter().map(Arc::new).collect();
        let mut rooms = HashMap::with_capacity(self.rooms.len());
        for (room, sent_until, timeline_limit, index) in self.rooms {
            let required_state = Arc::clone(required_states.get(index)?);
            rooms.insert(
                room,
                SentRoom { sent_until, timeline_limit, required_state, members: Box::default() },
            );
        }
        Some(ConnectionState {
            seq,
            ephemeral: 0,
            version: self.version,
            rooms,
            account_data: self.account_data,
            receipts: self.receipts,
            typing: self.typing,
            required_states,
        })
    }
}

#[cfg(test)]
mod tests;
