//! Facts about the sealed archive (`docs/records/how-the-archive-works.md`).

use serde::{Deserialize, Serialize};

use crate::{
    Position, RawJson, Seq, TimestampMs,
    alert::Language,
    review::{ReviewExcerpt, ReviewItem, ReviewOutcome, ReviewRules},
};

/// An encrypted message whose key was not in the archive when it was checked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyGap {
    /// The position of the event.
    pub position: Position,
    /// The room id.
    pub room: String,
    /// The id of the Megolm session; empty if the event names none.
    pub session: String,
    /// The index of the message in the session.
    pub index: u32,
    /// The id of the room's class.
    pub class: String,
}

/// A fact about the sealed archive. The aggregate is the archive's account, or the supervisor's for facts about
/// supervision (`docs/records/how-the-archive-works.md`).
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ArchiveFact {
    /// The account became the archive's.
    Installed {
        /// The public result of the key ceremony.
        manifest: RawJson,
        /// How long after a message its key must have arrived.
        grace_ms: TimestampMs,
        /// The language of the archive's messages.
        language: Language,
        /// The text that the archive sends to each room that it joins.
        notice: String,
    },
    /// Officers replaced the archive's key. Proofs of the old shares no longer count.
    KeyReplaced {
        /// The public result of their ceremony.
        manifest: RawJson,
        /// The text that the archive sends to each room that it joins from now on.
        notice: String,
    },
    /// An archiver made a request.
    ArchiverSeen {
        /// Its device.
        device: String,
        /// The number of its latest upload of one-time keys. No upload is accepted twice.
        upload: u64,
    },
    /// An officer proved that they still have their share.
    ShareProved {
        /// The number of the share.
        number: u8,
        /// When the proof was made.
        proved_at: TimestampMs,
    },
    /// The encrypted messages of archived rooms were compared with the keys in the archive.
    Checked {
        /// The last record that was examined.
        up_to: Seq,
        /// The number of messages since the previous check, by class.
        messages: Vec<(String, u64)>,
        /// Those of them that lack a key.
        gaps: Vec<KeyGap>,
    },
    /// A part of a room's timeline from before the archive joined was searched for encrypted messages.
    EarlierMessagesCounted {
        /// The room id.
        room: String,
        /// The last position that was examined.
        up_to: Position,
        /// The position, the id of the session and the index in it of each message.
        messages: Vec<(Position, String, u32)>,
    },
    /// The account became the supervisor: the member whose keys the archiver uses to read supervised rooms.
    SupervisorInstalled {
        /// The text that it sends to each room that it joins.
        notice: String,
    },
    /// An archiver connected with other rules than before.
    ReviewRulesChanged {
        /// The rules.
        rules: ReviewRules,
    },
    /// An archiver examined the next messages of supervised rooms.
    MessagesRead {
        /// The last position that it examined.
        up_to: Position,
        /// The number of messages.
        messages: u32,
        /// The number of those that it could not read.
        unreadable: u32,
    },
    /// An archiver selected messages for review.
    MessagesSelected {
        /// What reviewers need to read them, and the messages around them.
        excerpts: Vec<ReviewExcerpt>,
        /// The new items of the queue.
        items: Vec<ReviewItem>,
        /// The number of selected messages that did not fit into the budget of their source.
        left_out: Vec<(String, u32)>,
    },
    /// A reviewer decided about an item.
    ReviewDecided {
        /// The position of its event.
        position: Position,
        /// The reviewer.
        by: String,
        /// The decision.
        outcome: ReviewOutcome,
        /// A note that is encrypted for the reviewers, or an empty text.
        note: String,
    },
}
