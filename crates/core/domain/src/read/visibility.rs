//! Decides whether a user may see an event, by the room's history visibility and the user's membership at that time.
//! Specification: Client-Server API, "Room History Visibility".

pub use crate::history_visibility::HistoryVisibility;

/// Everything that determines whether a user may see an event.
#[derive(Debug, Clone, Copy, Default)]
pub struct VisibilityInput<'a> {
    /// The room's setting at the event. For an event that changes it, this is the new one.
    pub visibility: HistoryVisibility,
    /// For an event that changes the setting: the previous one.
    pub visibility_before: Option<HistoryVisibility>,
    /// The user's membership at the event. For the user's own membership event, this is the new one.
    pub membership: Option<&'a str>,
    /// For the user's own membership event: the previous membership.
    pub membership_before: Option<&'a str>,
    /// Whether the user was a member at any time after the event.
    pub joined_later: bool,
}

/// Whether the user may see the event.
#[must_use]
pub fn is_visible(input: VisibilityInput<'_>) -> bool {
    let settings = [Some(input.visibility), input.visibility_before];
    let memberships = [input.membership, input.membership_before];
    settings.into_iter().flatten().any(|visibility| match visibility {
        HistoryVisibility::WorldReadable => true,
        HistoryVisibility::Shared => input.joined_later || memberships.contains(&Some("join")),
        HistoryVisibility::Invited => {
            memberships.contains(&Some("join")) || memberships.contains(&Some("invite"))
        }
        HistoryVisibility::Joined => memberships.contains(&Some("join")),
    })
}
