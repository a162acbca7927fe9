//! Filters. Specification: Client-Server API, "Filtering", "Lazy-loading room members".

mod name_list;

use std::collections::BTreeMap;

use alphorn_engine::view::EventHead;
use alphorn_model::{RawJson, Refusal, Relation, RoomId, UserId, json};
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use name_list::NameList;

/// The largest number of events in one response, regardless of the client's filter.
pub const LIMIT_MAX: u64 = 1_000;

/// A sync filter.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Filter {
    /// The fields to include. Accepted and ignored: clients receive complete events.
    pub event_fields: Option<NameList>,
    /// `client` or `federation`.
    pub event_format: Option<String>,
    /// Filters presence.
    pub presence: EventFilter,
    /// No presence of users with whom only larger rooms are shared. Its amount grows with the square of a room.
    #[serde(rename = "io.alphorn.presence_members_max", skip_serializing_if = "Option::is_none")]
    pub presence_members_max: Option<u64>,
    /// Filters global account data.
    pub account_data: EventFilter,
    /// Filters rooms.
    pub room: RoomFilter,
}

/// A filter for events outside rooms.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventFilter {
    /// The maximum number of events.
    pub limit: Option<u64>,
    /// Only events from these senders.
    pub senders: Option<NameList>,
    /// No events from these senders.
    pub not_senders: NameList,
    /// Only events of these types. `*` matches any text.
    pub types: Option<NameList>,
    /// No events of these types.
    pub not_types: NameList,
}

/// The part of a filter that concerns rooms.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RoomFilter {
    /// Only these rooms.
    pub rooms: Option<NameList>,
    /// None of these rooms.
    pub not_rooms: NameList,
    /// Whether an initial sync includes rooms that the user has left.
    pub include_leave: bool,
    /// Filters typing notifications and receipts.
    pub ephemeral: RoomEventFilter,
    /// Filters state events.
    pub state: RoomEventFilter,
    /// Filters timelines.
    pub timeline: RoomEventFilter,
    /// Filters the account data of rooms.
    pub account_data: RoomEventFilter,
}

/// A filter for events in rooms.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RoomEventFilter {
    /// Senders, types and the limit.
    #[serde(flatten)]
    pub event: EventFilter,
    /// Only these rooms.
    pub rooms: Option<NameList>,
    /// None of these rooms.
    pub not_rooms: NameList,
    /// Only events with (`true`) or without (`false`) a `url` in their content.
    pub contains_url: Option<bool>,
    /// Only membership events of users who sent an event in the response.
    pub lazy_load_members: bool,
    /// Also membership events that the client received before.
    pub include_redundant_members: bool,
    /// Whether unread counts are returned by thread.
    pub unread_thread_notifications: bool,
    /// Whether a limited timeline of a sync comes with the redactions and edits that it skips.
    #[serde(rename = "io.alphorn.changes", skip_serializing_if = "std::ops::Not::not")]
    pub changes: bool,
    /// Only events that one of these users relates to.
    pub related_by_senders: Option<NameList>,
    /// Only events that have a relation of one of these types.
    pub related_by_rel_types: Option<NameList>,
    /// Only events with a relation of one of these types. Specification: MSC3874.
    #[serde(rename = "org.matrix.msc3874.rel_types")]
    pub rel_types: Option<NameList>,
    /// No events with a relation of one of these types. Specification: MSC3874.
    #[serde(rename = "org.matrix.msc3874.not_rel_types")]
    pub not_rel_types: NameList,
    /// Unknown fields, which are stored with the filter.
    #[serde(flatten)]
    pub further: BTreeMap<String, Value>,
}

impl Filter {
    /// Parses a filter and checks its limits.
    ///
    /// # Errors
    /// `M_BAD_JSON` for a wrong type or a list that is too long.
    pub fn parse(json: &str) -> Result<Self, Refusal> {
        json::check(json.as_bytes()).map_err(|flaw| Refusal::bad_json(flaw.to_string()))?;
        check_objects(json)?;
        let filter: Self =
            serde_json::from_str(json).map_err(|error| Refusal::bad_json(error.to_string()))?;
        let room = &filter.room;
        let parts = [&room.ephemeral, &room.state, &room.timeline, &room.account_data];
        let rooms = parts.iter().flat_map(|part| part.rooms.iter().chain([&part.not_rooms]));
        let rooms = rooms.chain(&room.rooms).chain([&room.not_rooms]).flat_map(NameList::iter);
        if let Some(bad) = { rooms }.find(|id| RoomId::parse(*id).is_err()) {
            return Err(Refusal::bad_json(format!("invalid room id '{bad}' in the filter")));
        }
        let lists = [&filter.presence, &filter.account_data].into_iter();
        for list in lists.chain(parts.iter().map(|part| &part.event)) {
            list.check_senders()?;
        }
        if filter.event_format.as_deref().is_some_and(|format| format != "client" && format != "federation") {
            return Err(Refusal::bad_json("`event_format` must be `client` or `federation`"));
        }
        Ok(filter)
    }
}

impl Filter {
    /// Returns true if events are requested in the federation format.
    #[must_use]
    pub fn uses_federation_format(&self) -> bool {
        self.event_format.as_deref() == Some("federation")
    }
}

impl RoomEventFilter {
    /// Parses a filter from a query parameter and checks its limits.
    ///
    /// # Errors
    /// `M_BAD_JSON` for a wrong type or a list that is too long.
    pub fn parse(json: &str) -> Result<Self, Refusal> {
        json::check(json.as_bytes()).map_err(|flaw| Refusal::bad_json(flaw.to_string()))?;
        serde_json::from_str(json).map_err(|error| Refusal::bad_json(error.to_string()))
    }

    /// Returns true if the filter matches a room.
    #[must_use]
    pub fn matches_room(&self, room: &str) -> bool {
        self.rooms.as_ref().is_none_or(|rooms| rooms.contains(room)) && !self.not_rooms.contains(room)
    }

    /// Returns true if the filter matches an event, apart from its relations.
    #[must_use]
    pub fn matches(&self, head: &EventHead<'_>) -> bool {
        self.event.matches(&head.event_type, &head.sender)
            && self.contains_url.is_none_or(|expected| {
                #[derive(Deserialize)]
                struct WithUrl {
                    url: Option<RawJson>,
                }
                let url = serde_json::from_str::<WithUrl>(head.content.get())
                    .is_ok_and(|content| content.url.is_some_and(|url| url.get().starts_with('"')));
                url == expected
            })
            && self.matches_relation(head)
    }

    fn matches_relation(&self, head: &EventHead<'_>) -> bool {
        if self.rel_types.is_none() && self.not_rel_types.is_empty() {
            return true;
        }
        let relation = Relation::parse(head.content.get());
        let is_in = |list: &NameList| relation.as_ref().is_some_and(|own| list.contains(&own.rel_type));
        self.rel_types.as_ref().is_none_or(is_in) && !is_in(&self.not_rel_types)
    }

    /// Returns true if the filter matches every event.
    #[must_use]
    pub fn matches_everything(&self) -> bool {
        self.event.senders.is_none()
            && self.event.types.is_none()
            && self.event.not_senders.is_empty()
            && self.event.not_types.is_empty()
            && self.contains_url.is_none()
            && self.rel_types.is_none()
            && self.not_rel_types.is_empty()
    }

    /// The number of events to return, with a default and an upper limit.
    #[must_use]
    pub fn limit(&self, default: u64) -> usize {
        usize::try_from(self.event.limit.unwrap_or(default).min(LIMIT_MAX)).unwrap_or(1_000)
    }
}

impl EventFilter {
    fn check_senders(&self) -> Result<(), Refusal> {
        let mut senders = self.senders.iter().chain([&self.not_senders]).flat_map(NameList::iter);
        match senders.find(|id| UserId::parse(*id).is_err()) {
            Some(bad) => Err(Refusal::bad_json(format!("invalid user id '{bad}' in the filter"))),
            None => Ok(()),
        }
    }

    /// Returns true if the filter matches an event of this type and sender.
    #[must_use]
    pub fn matches(&self, event_type: &str, sender: &str) -> bool {
        self.senders.as_ref().is_none_or(|senders| senders.contains(sender))
            && !self.not_senders.contains(sender)
            && self.types.as_ref().is_none_or(|types| types.matches(event_type))
            && !self.not_types.matches(event_type)
    }
}

/// Checks that objects are objects: serde would accept an empty list for one without required fields.
fn check_objects(json: &str) -> Result<(), Refusal> {
    let value: Value = serde_json::from_str(json).map_err(|error| Refusal::bad_json(error.to_string()))?;
    let paths = ["", "/presence", "/account_data", "/room"].into_iter();
    let paths = paths.chain(["/room/ephemeral", "/room/state", "/room/timeline", "/room/account_data"]);
    for path in paths {
        if value.pointer(path).is_some_and(|part| !part.is_object()) {
            return Err(Refusal::bad_json(format!("'{path}' in the filter must be an object")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_filters_are_refused() {
        for bad in
            [r#"{"room":[]}"#, r#"{"room":{"timeline":{"limit":"x"}}}"#, r#"{"presence":{"types":1}}"#, "[]"]
        {
            assert!(Filter::parse(bad).is_err(), "{bad}");
        }
        assert!(Filter::parse(r#"{"room":{"timeline":{"limit":3,"io.x":{"y":1}}}}"#).is_ok());
    }
}
