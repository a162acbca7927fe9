//! What the archiver and the server exchange about supervised rooms (`docs/records/set-up-supervision.md`). Positions are
//! those of the server's log.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Excerpt;

/// The number of messages before a selected one that reviewers can read.
pub const CONTEXT_BEFORE: usize = 5;

/// The number of messages after it that they can read.
pub const CONTEXT_AFTER: usize = 3;

/// A request of the archiver, with the device of the supervisor.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReviewRequest {
    /// Tells the server what it may know of the rules.
    Announce {
        /// The public keys of the reviewers, by user id.
        reviewers: BTreeMap<String, String>,
        /// The number of words and phrases.
        words: u32,
        /// The number of messages in a million that are selected at random.
        sample_per_million: u32,
    },
    /// Asks for the next messages.
    Fetch {
        /// The `up_to` of an earlier batch without messages, or 0.
        empty_up_to: i64,
    },
    /// Stores the result of a batch.
    Submit(Selection),
}

/// The next messages of supervised rooms.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Batch {
    /// The position up to which the server has stored results.
    pub stored_up_to: i64,
    /// The last position that the server has examined.
    pub up_to: i64,
    /// Whether the log has later records.
    pub has_more: bool,
    /// Whether the server holds messages back, because too many items are open.
    pub is_queue_full: bool,
    /// How long after a message its key must have arrived.
    pub grace_ms: u64,
    /// The messages, oldest first.
    pub messages: Vec<NewMessage>,
    /// For each of their rooms, the messages that precede them, oldest first.
    pub earlier: BTreeMap<String, Vec<RoomEvent>>,
    /// For each of their sources, the number of items that still fit into the queue.
    pub budgets: BTreeMap<String, u64>,
}

/// A message that no archiver has examined yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NewMessage {
    /// The room.
    pub room_id: String,
    /// The event.
    pub event: RoomEvent,
    /// Whose budget it uses.
    pub source: String,
    /// The time since the server has received it.
    pub age_ms: u64,
    /// Whether it brings a guest or a user of another server into the room.
    pub is_outside_contact: bool,
    /// The message that it edits, if that was sent under supervision.
    pub edits: Option<RoomEvent>,
}

/// An event of a supervised room.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RoomEvent {
    /// Its position.
    pub position: i64,
    /// Its id.
    pub event_id: String,
    /// The user who sent it.
    pub sender: String,
    /// Its type.
    pub kind: String,
    /// The content as JSON. It is a string, so that no content can make the response unreadable.
    pub content: String,
    /// Whether reviewers have an excerpt for it.
    pub has_excerpt: bool,
    /// Whether it is an item of the queue.
    pub is_item: bool,
}

/// What the archiver has made of a batch, or of its first part.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Selection {
    /// The `stored_up_to` of the batch. The server ignores the selection if it has stored another one since.
    pub after: i64,
    /// The last position that the archiver has examined.
    pub up_to: i64,
    /// The number of messages.
    pub messages: u32,
    /// The number of those that it could not read.
    pub unreadable: u32,
    /// The room id and excerpt of the items and the messages around them, by position.
    pub excerpts: BTreeMap<i64, (String, Excerpt)>,
    /// The new items.
    pub items: Vec<SelectedItem>,
    /// The number of selected messages that did not fit into the budget, by source.
    pub left_out: BTreeMap<String, u32>,
}

/// What the server learns of a selected message.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SelectedItem {
    /// The position of the event.
    pub position: i64,
    /// The user who sent it.
    pub sender: String,
    /// Whose budget it uses.
    pub source: String,
    /// Whether the archiver could read it.
    pub is_readable: bool,
}
