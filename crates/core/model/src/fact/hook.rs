//! Facts about webhooks of rooms and slash commands.

use serde::{Deserialize, Serialize};

use crate::{Position, hook::Hook};

/// A fact about a hook.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HookFact {
    /// A hook was created or changed.
    Saved {
        /// Its id.
        id: String,
        /// The hook.
        hook: Box<Hook>,
    },
    /// The hook with this id was deleted.
    Deleted(String),
    /// A hook was used. Not every use is recorded.
    Used {
        /// Its id.
        id: String,
        /// Why that failed.
        error: Option<String>,
        /// The event that shows the fields of a request in an unknown format.
        example: Option<String>,
    },
    /// An outgoing hook has finished with the events of its room up to and including a position.
    Advanced {
        /// Its id.
        id: String,
        /// The position.
        up_to: Position,
    },
    /// The message about a group of Alertmanager's alerts was posted or edited.
    GroupShown {
        /// The id of the hook.
        id: String,
        /// The hash of the group's key.
        key: String,
        /// The message to edit next; `None` if the group is resolved.
        event: Option<String>,
        /// Identifies the text of the message, and the alerts in it.
        digest: String,
    },
}
