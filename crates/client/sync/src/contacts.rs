//! Changes of a user that everybody receives who shares a room with that user: devices and presence.

use std::hash::Hash;

use alphorn_engine::ReadError;
use alphorn_store::Reader;

use crate::feed::Change;

pub(crate) struct ContactChange<T> {
    pub(crate) user: String,
    pub(crate) content: T,
    position: u64,
    /// The user's rooms when the change was read. Somebody who shares one only later learns of the user by that join.
    rooms: Vec<i64>,
}

impl<T> ContactChange<T> {
    pub(crate) fn read(
        reader: &Reader<'_>,
        user: String,
        position: u64,
        content: T,
    ) -> Result<Self, ReadError> {
        Ok(Self { rooms: reader.joined_rooms(&user)?, user, content, position })
    }

    /// Returns true if the user is in one of these rooms, which are sorted.
    pub(crate) fn is_in_any(&self, rooms: &[i64]) -> bool {
        self.rooms.iter().any(|room| rooms.binary_search(room).is_ok())
    }
}

impl<T> Change for ContactChange<T> {
    fn position(&self) -> u64 {
        self.position
    }

    fn key(&self) -> impl Hash + Eq {
        &self.user
    }
}
