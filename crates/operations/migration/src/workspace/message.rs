//! Messages of Slack and Mattermost.

use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Message {
    /// Identifies it in its channel, also in a later export.
    pub(crate) id: String,
    pub(crate) time_us: u64,
    pub(crate) sender: String,
    pub(crate) text: String,
    pub(crate) is_emote: bool,
    /// The first message of its thread, if that is another one.
    pub(crate) thread: Option<String>,
    pub(crate) files: Vec<Attachment>,
    pub(crate) reactions: Vec<Reaction>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Attachment {
    pub(crate) name: String,
    /// Its name in the archive.
    pub(crate) path: String,
    pub(crate) content_type: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reaction {
    pub(crate) sender: String,
    /// The short name of the emoji, without colons.
    pub(crate) emoji: String,
}
