//! The lifetime of messages.

use alphorn_model::TimestampMs;

/// The server's settings for the lifetime of messages, in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Lifetimes {
    /// The lifetime in rooms without a setting.
    pub default: Option<TimestampMs>,
    /// The minimum for rooms.
    pub min: Option<TimestampMs>,
    /// The maximum for rooms.
    pub max: Option<TimestampMs>,
}

impl Lifetimes {
    /// Returns the lifetime of messages in a room whose own setting is `own`. `None` if they do not expire.
    #[must_use]
    pub fn effective(&self, own: Option<TimestampMs>) -> Option<TimestampMs> {
        let Some(own) = own else { return self.default };
        let own = self.min.map_or(own, |min| own.max(min));
        Some(self.max.map_or(own, |max| own.min(max)))
    }
}
