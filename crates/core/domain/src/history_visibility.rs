//! The setting of a room that says who may see its history. Specification: Client-Server API, "Room History Visibility".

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
