//! Decides whether a user may see an event, by the room's history visibility and the user's membership at that time.
//! Specification: Client-Server API, "Room History Visibility".

use serde::Deserialize;
use serde_json::value::RawValue;

/// The history visibility setting of a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum HistoryVisibility {
    /// Everybody can see events, without being a member.
    WorldReadable,
    /// Members can see all events, including those from before they joined.
    #[default]
    Shared,
    /// Members can see events since they were invited.
    Invited,
    /// Members can see events since they joined.
    Joined,
}

impl HistoryVisibility {
    /// Parses the name. Unknown names mean `shared`.
    #[must_use]
    pub fn from_name(name: &str) -> Self {
        match name {
            "world_readable" => Self::WorldReadable,
            "invited" => Self::Invited,
            "joined" => Self::Joined,
            _ => Self::Shared,
        }
    }

    /// Parses the content of an `m.room.history_visibility` event. A missing or invalid event means `shared`.
    #[must_use]
    pub fn from_content(content: Option<&RawValue>) -> Self {
        #[derive(Deserialize)]
        struct Content<'a> {
            #[serde(borrow)]
            history_visibility: std::borrow::Cow<'a, str>,
        }
        content
            .and_then(|content| serde_json::from_str::<Content<'_>>(content.get()).ok())
            .map_or(Self::Shared, |content| Self::from_name(&content.history_visibility))
    }
}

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
