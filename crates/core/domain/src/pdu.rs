//! Events in the federation format, parsed as far as the rules need it. Specification: Server-Server API, "PDUs"; room
//! versions, "Event format".

use std::borrow::Cow;
use std::fmt;

use alphorn_model::{EventId, OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, RoomId, UserId};
use js_int::UInt;
use ruma_common::MilliSecondsSinceUnixEpoch;
use ruma_common::room_version_rules::RoomVersionRules;
use ruma_events::TimelineEventType;
use serde::Deserialize;
use serde::de::{Deserializer, IgnoredAny, SeqAccess, Visitor};
use serde_json::value::RawValue;

/// Maximum size of an event in bytes, including signatures. Specification: Client-Server API, "Size limits".
pub(crate) const EVENT_BYTES_MAX: usize = 65_536;

/// Stored JSON is not a valid event.
#[derive(Debug, thiserror::Error)]
#[error("malformed event {event_id}: {source}")]
pub struct PduError {
    event_id: OwnedEventId,
    source: serde_json::Error,
}

/// An event in the federation format.
#[derive(Debug, Clone)]
pub struct Pdu {
    /// The event's id.
    pub event_id: OwnedEventId,
    /// The room id, even if the event does not contain it (creation events of version 12).
    pub room_id: OwnedRoomId,
    /// The sender.
    pub sender: OwnedUserId,
    /// The event type.
    pub event_type: TimelineEventType,
    /// The state key, if it is a state event.
    pub state_key: Option<String>,
    /// The content.
    pub content: RawJson,
    /// When the sender's server created it.
    pub origin_server_ts: u64,
    /// The previous events.
    pub prev_events: Vec<OwnedEventId>,
    /// The events that authorise it.
    pub auth_events: Vec<OwnedEventId>,
    /// The redacted event: at the top level, or in the content from version 11 on.
    pub redacts: Option<OwnedEventId>,
    /// The depth.
    pub depth: u64,
    /// Whether the authorisation rules rejected it.
    pub rejected: bool,
    pub(crate) type_text: Box<str>,
    pub(crate) membership: Option<Box<str>>,
    /// Room versions 1 and 2 refer to events by their id and this hash.
    pub(crate) reference_hash: Option<Box<str>>,
    pub(crate) has_room_id: bool,
}

impl Pdu {
    /// Parses a stored event.
    ///
    /// # Errors
    /// [`PduError`] if a required field is missing or has the wrong type.
    pub fn parse(
        event_id: OwnedEventId,
        room_id: OwnedRoomId,
        pdu_json: &RawValue,
        rejected: bool,
    ) -> Result<Self, PduError> {
        let wire: WireFields<'_> = match serde_json::from_str(pdu_json.get()) {
            Ok(wire) => wire,
            Err(source) => return Err(PduError { event_id, source }),
        };
        let reference_hash = wire.event_id.is_some().then(|| reference_hash_v1(pdu_json)).flatten();
        let redacts = match wire.redacts {
            Some(text) => EventId::parse(text.as_ref()).ok(),
            None if wire.event_type == "m.room.redaction" => redacts_of_content(wire.content),
            None => None,
        };
        Ok(Self {
            event_id,
            room_id,
            sender: wire.sender,
            event_type: TimelineEventType::from(wire.event_type.as_ref()),
            membership: (wire.event_type == "m.room.member")
                .then(|| membership_of_content(wire.content))
                .flatten(),
            type_text: wire.event_type.into(),
            state_key: wire.state_key,
            content: wire.content.to_owned().into(),
            origin_server_ts: wire.origin_server_ts,
            prev_events: wire.prev_events.into_iter().map(|reference| reference.0).collect(),
            auth_events: wire.auth_events.into_iter().map(|reference| reference.0).collect(),
            redacts,
            depth: wire.depth,
            rejected,
            reference_hash,
            has_room_id: wire.room_id.is_some(),
        })
    }

    /// The event type as a string.
    #[must_use]
    pub fn type_str(&self) -> &str {
        &self.type_text
    }

    /// `membership` of the content, if this is a membership event.
    #[must_use]
    pub fn membership(&self) -> Option<&str> {
        self.membership.as_deref()
    }

    /// Whether it is a state event with this type and key.
    #[must_use]
    pub fn is_state(&self, event_type: &str, key: &str) -> bool {
        self.type_str() == event_type && self.state_key.as_deref() == Some(key)
    }
}

/// The fields of all room versions. Fields that only some versions have are optional.
#[derive(Deserialize)]
struct WireFields<'a> {
    #[serde(borrow, default)]
    event_id: Option<&'a RawValue>,
    #[serde(default)]
    room_id: Option<IgnoredAny>,
    sender: OwnedUserId,
    #[serde(rename = "type", borrow)]
    event_type: Cow<'a, str>,
    #[serde(default)]
    state_key: Option<String>,
    #[serde(borrow)]
    content: &'a RawValue,
    origin_server_ts: u64,
    prev_events: Vec<Reference>,
    auth_events: Vec<Reference>,
    #[serde(borrow, default)]
    redacts: Option<Cow<'a, str>>,
    depth: u64,
}

/// A reference to an event: its id, or in versions 1 and 2 a pair of id and hashes.
struct Reference(OwnedEventId);

impl<'de> Deserialize<'de> for Reference {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct ReferenceVisitor;
        impl<'de> Visitor<'de> for ReferenceVisitor {
            type Value = Reference;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an event id, or a pair of event id and hashes")
            }
            fn visit_str<E: serde::de::Error>(self, id: &str) -> Result<Reference, E> {
                EventId::parse(id).map(Reference).map_err(E::custom)
            }
            fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Reference, A::Error> {
                let id = seq.next_element()?.ok_or_else(|| serde::de::Error::invalid_length(0, &self))?;
                while seq.next_element::<IgnoredAny>()?.is_some() {}
                Ok(Reference(id))
            }
        }
        deserializer.deserialize_any(ReferenceVisitor)
    }
}

fn membership_of_content(content: &RawValue) -> Option<Box<str>> {
    #[derive(Deserialize)]
    struct Content {
        membership: Box<str>,
    }
    serde_json::from_str::<Content>(content.get()).ok().map(|content| content.membership)
}

fn redacts_of_content(content: &RawValue) -> Option<OwnedEventId> {
    #[derive(Deserialize)]
    struct Content {
        redacts: OwnedEventId,
    }
    serde_json::from_str::<Content>(content.get()).ok().map(|content| content.redacts)
}

/// Versions 1 and 2 have the same format and redaction rules, and can be recognised by the `event_id` in the event.
fn reference_hash_v1(pdu_json: &RawValue) -> Option<Box<str>> {
    let object = serde_json::from_str(pdu_json.get()).ok()?;
    ruma_signatures::reference_hash(&object, &RoomVersionRules::V1).ok().map(Into::into)
}

impl ruma_state_res::Event for Pdu {
    type Id = OwnedEventId;

    fn event_id(&self) -> &OwnedEventId {
        &self.event_id
    }

    fn room_id(&self) -> Option<&RoomId> {
        self.has_room_id.then_some(&*self.room_id)
    }

    fn sender(&self) -> &UserId {
        &self.sender
    }

    fn origin_server_ts(&self) -> MilliSecondsSinceUnixEpoch {
        MilliSecondsSinceUnixEpoch(UInt::new_saturating(self.origin_server_ts))
    }

    fn event_type(&self) -> &TimelineEventType {
        &self.event_type
    }

    fn content(&self) -> &RawValue {
        &self.content
    }

    fn state_key(&self) -> Option<&str> {
        self.state_key.as_deref()
    }

    fn prev_events(&self) -> Box<dyn DoubleEndedIterator<Item = &OwnedEventId> + '_> {
        Box::new(self.prev_events.iter())
    }

    fn auth_events(&self) -> Box<dyn DoubleEndedIterator<Item = &OwnedEventId> + '_> {
        Box::new(self.auth_events.iter())
    }

    fn redacts(&self) -> Option<&OwnedEventId> {
        self.redacts.as_ref()
    }

    fn rejected(&self) -> bool {
        self.rejected
    }
}
