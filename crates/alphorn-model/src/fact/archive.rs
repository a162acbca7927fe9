//! Facts about the sealed archive (`docs/archive.md`).

use serde::{Deserialize, Serialize};

use crate::{Position, RawJson, Seq, TimestampMs, alert::Language};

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

/// A fact about the sealed archive. The aggregate is the archive's account.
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
}
