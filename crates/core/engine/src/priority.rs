//! The order in which a busy node works.

/// The importance of a request, in ascending order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// Nobody waits for it: read marks, typing, presence, key backups.
    Background,
    /// Everything without another priority.
    Ordinary,
    /// The delivery of messages in large rooms, and first syncs.
    Broadcast,
    /// Calls and messages.
    Conversation,
    /// Alerts and their answers.
    Alert,
}

impl Priority {
    /// All priorities, the highest first.
    pub const ALL: [Self; 5] =
        [Self::Alert, Self::Conversation, Self::Broadcast, Self::Ordinary, Self::Background];

    /// The name in metrics.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Background => "background",
            Self::Ordinary => "ordinary",
            Self::Broadcast => "broadcast",
            Self::Conversation => "conversation",
            Self::Alert => "alert",
        }
    }
}
