//! Settings of a room that control who can join and see it. Specification: Client-Server API, "Restricted rooms",
//! "Guest Access", "Room History Visibility".

use std::borrow::Cow;

use alphorn_model::{OwnedRoomId, RoomId};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::RoomState;
use crate::history_visibility::HistoryVisibility;

/// Maximum number of rooms in a restricted join rule. Further ones are ignored.
const ALLOW_ROOMS_MAX: usize = 100;

impl RoomState {
    /// The join rule; `invite` if none is set.
    #[must_use]
    pub fn join_rule(&self) -> Cow<'_, str> {
        #[derive(Deserialize)]
        struct Content<'a> {
            #[serde(borrow)]
            join_rule: Cow<'a, str>,
        }
        self.content::<Content<'_>>("m.room.join_rules").map_or("invite".into(), |content| content.join_rule)
    }

    /// Whether members of certain other rooms can join: the join rule is a restricted one, and the room version
    /// supports it.
    #[must_use]
    pub fn is_restricted(&self) -> bool {
        let rules = &self.rules().authorization;
        match &*self.join_rule() {
            "restricted" => rules.restricted_join_rule,
            "knock_restricted" => rules.knock_restricted_join_rule,
            _ => false,
        }
    }

    /// The rooms whose members can join, if the join rule is a restricted one.
    #[must_use]
    pub fn allowed_rooms(&self) -> Vec<OwnedRoomId> {
        #[derive(Deserialize)]
        struct Content<'a> {
            #[serde(borrow, default)]
            allow: Vec<&'a RawValue>,
        }
        #[derive(Deserialize)]
        struct Allow<'a> {
            #[serde(rename = "type", borrow)]
            condition_type: Cow<'a, str>,
            #[serde(borrow)]
            room_id: Cow<'a, str>,
        }
        if !self.is_restricted() {
            return Vec::new();
        }
        let Some(content) = self.content::<Content<'_>>("m.room.join_rules") else { return Vec::new() };
        content
            .allow
            .iter()
            .filter_map(|allow| serde_json::from_str::<Allow<'_>>(allow.get()).ok())
            .filter(|allow| allow.condition_type == "m.room_membership")
            .filter_map(|allow| RoomId::parse(&*allow.room_id).ok())
            .take(ALLOW_ROOMS_MAX)
            .collect()
    }

    /// The current history visibility.
    #[must_use]
    pub fn history_visibility(&self) -> HistoryVisibility {
        let event = self.state("m.room.history_visibility", "");
        HistoryVisibility::from_content(event.map(|event| &*event.content))
    }

    /// Whether encryption is enabled.
    #[must_use]
    pub fn is_encrypted(&self) -> bool {
        self.state("m.room.encryption", "").is_some()
    }

    fn content<'a, T: Deserialize<'a>>(&'a self, event_type: &str) -> Option<T> {
        serde_json::from_str(self.state(event_type, "")?.content.get()).ok()
    }
}
