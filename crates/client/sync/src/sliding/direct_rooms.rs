//! The rooms that a user has marked as direct chats. Specification: Client-Server API, "Direct Messaging".

use std::collections::{HashMap, HashSet};

use alphorn_model::Seq;
use alphorn_store::Reader;
use serde_json::Value;

use crate::context::ReadResult;

/// The content of the account data `m.direct`.
pub(super) struct DirectRooms {
    /// The record that last changed it.
    pub(super) seq: Seq,
    room_ids: HashSet<String>,
}

impl DirectRooms {
    pub(super) fn read(reader: &Reader<'_>, user: &str) -> ReadResult<Self> {
        let stored = reader.account_datum(user, "", "m.direct")?;
        let seq = reader.account_datum_seq(user, "", "m.direct")?;
        let by_user: HashMap<String, Value> =
            stored.and_then(|content| serde_json::from_str(content.get()).ok()).unwrap_or_default();
        let lists = by_user.into_values().filter_map(|ids| serde_json::from_value::<Vec<String>>(ids).ok());
        Ok(Self { seq, room_ids: lists.flatten().collect() })
    }

    /// Returns true if a room is a direct chat.
    pub(super) fn contains(&self, room_id: &str) -> bool {
        self.room_ids.contains(room_id)
    }
}
