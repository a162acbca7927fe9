//! The state that all sliding sync requests of a node share, and its replication to other nodes.

use std::{hash::RandomState, sync::Arc};

use alphorn_engine::Engine;

use super::{
    connection::{ConnectionKey, ConnectionState, ConnectionTable},
    pos::Pos,
    replication::{self, Replication},
    room_types::RoomTypes,
};

/// The sliding sync connections of this node's clients, and those that other nodes have published. Clients can
/// therefore continue on another node. Cheap to clone.
#[derive(Clone, Default)]
pub struct Connections(Arc<Inner>);

#[derive(Default)]
struct Inner {
    table: ConnectionTable,
    replication: Replication,
    room_types: RoomTypes,
    member_hasher: RandomState,
}

impl Connections {
    /// Returns the next changed connections for other nodes, at most `limit`. Each message contains one connection.
    #[must_use]
    pub fn next_updates(&self, engine: &Engine, limit: usize) -> Vec<Vec<u8>> {
        let run = engine.ephemeral().node_run();
        let keys = self.0.replication.dequeue(limit);
        keys.iter().filter_map(|key| replication::serialize(key, run, &*self.0.table.state(key)?)).collect()
    }

    /// Publishes all connections again, because another node has started.
    pub fn resend_all(&self) {
        for key in self.0.table.keys() {
            self.0.replication.enqueue(&key);
        }
    }

    /// Stores a connection that another node has published.
    pub fn receive(&self, message: &[u8]) {
        self.0.replication.receive(message);
    }

    /// Returns the state of a connection whose last response was sent by this node.
    pub(super) fn resume_local(&self, key: &ConnectionKey, number: u64) -> Option<Arc<ConnectionState>> {
        let resumed = self.0.table.resume(key, number)?;
        if resumed.changed {
            self.0.replication.enqueue(key);
        }
        Some(resumed.state)
    }

    /// Returns the state of a connection whose last response was sent by another node, and its number on this node.
    pub(super) fn resume_remote(
        &self,
        key: &ConnectionKey,
        pos: &Pos,
    ) -> Option<(u64, Arc<ConnectionState>)> {
        let state = self.0.replication.resume(key, pos.token.node, pos.version, pos.token.seq)?;
        Some(self.0.table.import(key, state))
    }

    pub(super) fn table(&self) -> &ConnectionTable {
        &self.0.table
    }

    pub(super) fn room_types(&self) -> &RoomTypes {
        &self.0.room_types
    }

    /// Returns the hasher for the members that a client has received.
    pub(super) fn member_hasher(&self) -> &RandomState {
        &self.0.member_hasher
    }
}
