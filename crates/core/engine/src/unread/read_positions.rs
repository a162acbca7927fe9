//! How far a user has read a room and its threads.

use std::collections::BTreeMap;

use alphorn_model::{OwnedUserId, Position};
use alphorn_store::Reader;

use crate::ReadError;

/// The positions up to which a user has read a room.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct ReadPositions {
    pub(super) everywhere: Position,
    pub(super) main: Position,
    pub(super) threads: BTreeMap<String, Position>,
}

impl ReadPositions {
    pub(super) fn lowest(&self) -> Position {
        // Threads may be read further. Their events are skipped again.
        self.everywhere
    }

    /// Sets the position up to which the user has read a thread, or the main timeline if `thread` is `None`.
    pub(super) fn raise(&mut self, thread: Option<&str>, position: Position) {
        let entry = match thread {
            None => &mut self.main,
            Some(root) => self.threads.entry(root.to_owned()).or_default(),
        };
        *entry = (*entry).max(position);
    }

    pub(super) fn has_read(&self, position: Position, thread: Option<&str>) -> bool {
        let read = match thread {
            None => self.main,
            Some(root) => self.threads.get(root).copied().unwrap_or_default(),
        };
        position <= self.everywhere.max(read)
    }
}

pub(super) fn read_positions(
    reader: &Reader<'_>,
    user: &OwnedUserId,
    room: i64,
    joined_since: Position,
) -> Result<ReadPositions, ReadError> {
    let mut read = ReadPositions::default();
    for receipt in reader.receipts_of(room, user.as_str())? {
        let entry = match receipt.thread.as_str() {
            "" => &mut read.everywhere,
            "main" => &mut read.main,
            root => read.threads.entry(root.to_owned()).or_default(),
        };
        *entry = (*entry).max(receipt.position);
    }
    // Events before the user joined do not count as unread.
    read.everywhere = read.everywhere.max(joined_since);
    Ok(read)
}
