//! Messages of Slack and Mattermost.

use alphorn_payloads::Text;
use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Message {
    /// Identifies it in its channel, also in a later export.
    pub(crate) id: String,
    pub(crate) time_us: u64,
    pub(crate) sender: String,
    /// In the markup of its source.
    pub(crate) text: String,
    pub(crate) card: Option<Card>,
    pub(crate) is_emote: bool,
    /// The first message of its thread, if that is another one.
    pub(crate) thread: Option<String>,
    pub(crate) files: Vec<Attachment>,
    pub(crate) reactions: Vec<Reaction>,
}

impl Message {
    pub(crate) fn is_empty(&self) -> bool {
        self.text.trim().is_empty() && self.card.is_none() && self.files.is_empty()
    }

    pub(crate) fn says_the_same(&self, other: &Self) -> bool {
        (&self.sender, &self.text, &self.card, &self.files)
            == (&other.sender, &other.text, &other.card, &other.files)
    }
}

/// What follows the text: forwarded messages, tables, and the fields and blocks of integrations.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Card {
    pub(crate) plain: String,
    pub(crate) html: String,
}

impl Card {
    pub(crate) fn of(text: &Text) -> Option<Self> {
        (!text.is_blank()).then(|| Self { plain: text.plain().to_owned(), html: text.html().to_owned() })
    }
}

#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Attachment {
    pub(crate) name: String,
    /// Its name in the archive.
    pub(crate) path: String,
    pub(crate) content_type: Option<String>,
    /// Its address, if another service stores it.
    pub(crate) link: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reaction {
    pub(crate) sender: String,
    /// The short name of the emoji, without colons.
    pub(crate) emoji: String,
}
