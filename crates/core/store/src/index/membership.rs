//! The kinds of membership, with their names in events and their numbers in tables.

/// The membership of a user in a room. Specification: Client-Server API, `m.room.member`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Membership {
    /// Joined.
    Join,
    /// Invited.
    Invite,
    /// Requested to join.
    Knock,
    /// Left, or was removed.
    Leave,
    /// Banned.
    Ban,
}

impl Membership {
    const ALL: [Self; 5] = [Self::Join, Self::Invite, Self::Knock, Self::Leave, Self::Ban];

    /// The name in events.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Join => "join",
            Self::Invite => "invite",
            Self::Knock => "knock",
            Self::Leave => "leave",
            Self::Ban => "ban",
        }
    }

    /// Parses the name in events.
    #[must_use]
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|membership| membership.as_str() == name)
    }

    /// Returns the number that stands for it in tables.
    #[must_use]
    pub const fn number(self) -> i64 {
        self as i64
    }

    pub(super) fn from_number(number: i64) -> Self {
        Self::ALL.into_iter().find(|membership| membership.number() == number).unwrap_or(Self::Leave)
    }
}
