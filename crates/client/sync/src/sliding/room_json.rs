//! The JSON of a room in a response. MSC4186, "`RoomResult`".

use alphorn_model::RawJson;
use serde::Serialize;

/// A member after whom a room without a name is called.
#[derive(Debug, Serialize)]
pub(super) struct Hero {
    pub(super) user_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) displayname: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) avatar_url: Option<String>,
}

/// The JSON of a room. Missing fields have not changed.
#[derive(Debug, Default, Serialize)]
pub(super) struct RoomJson {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) initial: bool,
    pub(super) membership: &'static str,
    /// `Some(None)`: the name was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) name: Option<Option<String>>,
    /// `Some(None)`: the avatar was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) avatar: Option<Option<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) heroes: Option<Vec<Hero>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) is_dm: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) bump_stamp: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) invite_state: Option<Vec<RawJson>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) required_state: Vec<RawJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) timeline: Option<Vec<RawJson>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) unstable_expanded_timeline: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) limited: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) prev_batch: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) num_live: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) joined_count: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) invited_count: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) notification_count: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) highlight_count: Option<u64>,
}

impl RoomJson {
    /// Returns the approximate size in bytes.
    pub(super) fn size_bytes(&self) -> usize {
        let parts = [Some(&self.required_state), self.timeline.as_ref(), self.invite_state.as_ref()];
        let events = parts.into_iter().flatten().flatten();
        200 + events.map(|event| event.get().len()).sum::<usize>()
    }
}
