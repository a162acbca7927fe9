//! Converts stored events to the client format, respecting history visibility and redactions.

mod aggregations;
mod erasure;
mod event_at_time;
mod federation;
mod shared_events;
mod stripped;
mod visibility;
mod visible_event;

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::{BTreeMap, HashMap, HashSet},
    rc::Rc,
    sync::Arc,
};

use alphorn_domain::read;
use alphorn_model::{OwnedRoomId, RawJson, Relation, RoomId, RoomVersionId, Seq, TimestampMs};
use alphorn_store::{Reader, StoreError, StoredEvent};
use ruma_common::room_version_rules::RoomVersionRules;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::ReadError;

pub use event_at_time::event_at_time;
pub(crate) use shared_events::SharedEvents;
pub use shared_events::{EventSummary, SharedEvent};
pub use visibility::RoomVisibility;
pub use visible_event::{VisibleEvent, VisiblePosition};

/// Clients learn when an event arrived from another server, if it was on its way for longer than this.
const LATE_MS: TimestampMs = 60_000;

/// The fields that every event has, borrowed from its JSON.
#[derive(Debug, Deserialize)]
pub struct EventHead<'a> {
    /// The type.
    #[serde(rename = "type", borrow)]
    pub event_type: std::borrow::Cow<'a, str>,
    /// The sender.
    #[serde(borrow)]
    pub sender: std::borrow::Cow<'a, str>,
    /// The state key; `None` if it is not a state event.
    #[serde(default, borrow)]
    pub state_key: Option<std::borrow::Cow<'a, str>>,
    /// The time at which it was sent, according to the sender's server.
    #[serde(default)]
    pub origin_server_ts: u64,
    /// The content.
    #[serde(borrow)]
    pub content: &'a RawValue,
}

impl<'a> EventHead<'a> {
    /// Parses a stored event.
    ///
    /// # Errors
    /// If the stored event is invalid.
    pub fn parse(event: &'a StoredEvent) -> Result<Self, ReadError> {
        serde_json::from_str(event.pdu.get()).map_err(|error| invalid_event(event, &error))
    }

    /// Returns true for a redaction.
    #[must_use]
    pub fn is_redaction(&self) -> bool {
        self.event_type == "m.room.redaction"
    }

    /// Returns the id of the event that this one claims to edit.
    #[must_use]
    pub fn edited_event(&self) -> Option<String> {
        let relation = Relation::parse(self.content.get()).filter(|_| self.state_key.is_none())?;
        (relation.rel_type == "m.replace").then_some(relation.parent)
    }
}

/// The error for a stored event that is invalid.
fn invalid_event(event: &StoredEvent, error: &serde_json::Error) -> ReadError {
    shared_events::invalid_event(event, error).into()
}

struct RoomInfo {
    id: OwnedRoomId,
    rules: Option<RoomVersionRules>,
}

/// What one client can see in one snapshot of the store.
pub struct View<'a> {
    /// The snapshot.
    pub reader: &'a Reader<'a>,
    user: &'a str,
    device: &'a str,
    now_ms: TimestampMs,
    rooms: RefCell<HashMap<i64, Rc<RoomInfo>>>,
    access: RefCell<HashMap<i64, Rc<visible_event::RoomAccess>>>,
    ignored: OnceCell<HashSet<String>>,
    preferences: OnceCell<Seq>,
    erased: erasure::Erased,
    shared_events: Option<&'a SharedEvents>,
    keeps_redacts: Cell<bool>,
}

/// The fields of `unsigned`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnsignedFields {
    /// Age and transaction id, and nothing about other events. For events inside another event: otherwise a chain of
    /// redacted redactions would be nested without limit.
    Inner,
    /// Also the redaction, if the event was redacted.
    Plain,
    /// Also the state that a state event replaced.
    Replaced,
    /// Also bundled aggregations. Specification: "Aggregations of child events".
    Bundled,
}

impl<'a> View<'a> {
    /// Creates the view of a user's device at a time. `device` can be empty; then no event has a transaction id.
    #[must_use]
    pub fn new(reader: &'a Reader<'a>, user: &'a str, device: &'a str, now_ms: TimestampMs) -> Self {
        Self {
            reader,
            user,
            device,
            now_ms,
            rooms: RefCell::default(),
            access: RefCell::default(),
            ignored: OnceCell::new(),
            preferences: OnceCell::new(),
            erased: erasure::Erased::default(),
            shared_events: None,
            keeps_redacts: Cell::new(false),
        }
    }

    /// Lets redactions name their target even if they are redacted themselves, as they do since room version 11. A device
    /// that stores messages may not have received them before.
    pub fn keep_targets_of_redactions(&self) {
        self.keeps_redacts.set(true);
    }

    pub(crate) fn sharing(self, shared_events: &'a SharedEvents) -> Self {
        Self { shared_events: Some(shared_events), ..self }
    }

    /// Returns the parts of a timeline event that are the same for all users.
    ///
    /// # Errors
    /// If the stored event is invalid.
    pub fn shared_event(&self, event: &VisibleEvent) -> Result<Arc<SharedEvent>, ReadError> {
        Ok(match self.shared_events {
            Some(cache) => cache.get(event)?,
            None => Arc::new(SharedEvent::new(event)?),
        })
    }

    /// The user.
    #[must_use]
    pub const fn user(&self) -> &str {
        self.user
    }

    /// The time of the view.
    #[must_use]
    pub const fn now_ms(&self) -> TimestampMs {
        self.now_ms
    }

    fn room_info(&self, room: i64) -> Result<Rc<RoomInfo>, ReadError> {
        if let Some(room_info) = self.rooms.borrow().get(&room) {
            return Ok(Rc::clone(room_info));
        }
        let row = self
            .reader
            .room_by_nid(room)?
            .ok_or_else(|| StoreError::Inconsistent(format!("room {room} does not exist")))?;
        let id = RoomId::parse(&row.room_id).map_err(|error| StoreError::Inconsistent(error.to_string()))?;
        let rules = RoomVersionId::try_from(row.version.as_str()).ok().and_then(|version| version.rules());
        let room_info = Rc::new(RoomInfo { id, rules });
        self.rooms.borrow_mut().insert(room, Rc::clone(&room_info));
        Ok(room_info)
    }

    /// Returns an event with its room id and all fields of `unsigned`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn event(&self, event: &VisibleEvent) -> Result<RawJson, ReadError> {
        let mut text = String::new();
        self.write(&mut text, event, true, UnsignedFields::Bundled)?;
        RawJson::from_text(text).map_err(|error| invalid_event(event, &error))
    }

    /// Returns an event with its room id, but without edits, replies or replaced state, which can be much larger.
    ///
    /// # Errors
    /// If the store fails.
    pub fn plain_event(&self, event: &VisibleEvent) -> Result<RawJson, ReadError> {
        let mut text = String::new();
        self.write(&mut text, event, true, UnsignedFields::Plain)?;
        RawJson::from_text(text).map_err(|error| invalid_event(event, &error))
    }

    /// Returns an event without its room id, as in sync responses.
    ///
    /// # Errors
    /// If the store fails.
    pub fn sync_event(&self, event: &VisibleEvent, detail: UnsignedFields) -> Result<RawJson, ReadError> {
        let text = if !self.is_pruned(event)? {
            let shared = self.shared_event(event)?;
            let unsigned = self.unsigned(event, &shared.summary, detail)?;
            [&shared.json_start, ",\"unsigned\":", &unsigned, "}"].concat()
        } else {
            let mut text = String::new();
            self.write(&mut text, event, false, detail)?;
            text
        };
        RawJson::from_text(text).map_err(|error| invalid_event(event, &error))
    }

    /// Appends an event's JSON to `out`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn write(
        &self,
        out: &mut String,
        event: &VisibleEvent,
        with_room: bool,
        detail: UnsignedFields,
    ) -> Result<(), ReadError> {
        let room_info = self.room_info(event.room)?;
        let unsigned = self.unsigned(event, &EventSummary::parse(event)?, detail)?;
        let room = with_room.then_some(&*room_info.id);
        let pruned = self.pruned(event)?;
        let pdu = pruned.as_deref().unwrap_or(&event.pdu);
        read::write_client_event(out, pdu, &event.event_id, room, Some(&unsigned))
            .map_err(|error| invalid_event(event, &error))
    }

    fn is_pruned(&self, event: &VisibleEvent) -> Result<bool, ReadError> {
        Ok(event.is_without_content() || event.redacted_by.is_some() || self.is_erased(event)?)
    }

    /// Returns the remaining fields of an event if it was redacted or its sender was erased; otherwise `None`.
    fn pruned(&self, event: &VisibleEvent) -> Result<Option<RawJson>, ReadError> {
        let room_info = self.room_info(event.room)?;
        match &room_info.rules {
            Some(rules) if self.is_pruned(event)? => {
                let mut pruned = read::prune(&event.pdu, rules);
                if self.keeps_redacts.get() && EventHead::parse(event)?.is_redaction() {
                    pruned = pruned.and_then(|pruned| with_redacts_of(&event.pdu, &pruned));
                }
                pruned.map(Some).map_err(|error| invalid_event(event, &error))
            }
            _ => Ok(None),
        }
    }

    /// Returns the content of an event, pruned if it was redacted.
    ///
    /// # Errors
    /// If the store fails.
    pub fn content(&self, event: &VisibleEvent) -> Result<RawJson, ReadError> {
        self.content_of(event)
    }

    fn content_of(&self, event: &StoredEvent) -> Result<RawJson, ReadError> {
        let head = EventHead::parse(event)?;
        let room_info = self.room_info(event.room)?;
        match &room_info.rules {
            Some(rules) if event.redacted_by.is_some() || self.is_erased(event)? => {
                read::prune_content(&head.event_type, head.content, rules)
                    .map_err(|error| invalid_event(event, &error))
            }
            _ => Ok(head.content.to_owned().into()),
        }
    }

    /// Returns the users whom the viewer ignores. Specification: "Ignoring Users".
    ///
    /// # Errors
    /// If the store fails.
    pub fn ignored(&self) -> Result<&HashSet<String>, ReadError> {
        if let Some(ignored) = self.ignored.get() {
            return Ok(ignored);
        }
        let ignored = crate::ignored_users(self.reader, self.user)?;
        Ok(self.ignored.get_or_init(|| ignored))
    }

    /// Returns the record that last changed the viewer's push rules or ignored users. It may have changed all unread
    /// counts.
    ///
    /// # Errors
    /// If the store fails.
    pub fn preferences_seq(&self) -> Result<Seq, ReadError> {
        if let Some(seq) = self.preferences.get() {
            return Ok(*seq);
        }
        let rules = self.reader.account_datum_seq(self.user, "", "m.push_rules")?;
        let ignored = self.reader.account_datum_seq(self.user, "", crate::ignored::EVENT_TYPE)?;
        Ok(*self.preferences.get_or_init(|| rules.max(ignored)))
    }

    /// Returns true if an event is a message of an ignored user. State events are always shown, and so are redactions:
    /// otherwise the viewer's devices would keep what is deleted.
    ///
    /// # Errors
    /// If the store fails.
    pub fn is_ignored(&self, event: &StoredEvent) -> Result<bool, ReadError> {
        let ignored = self.ignored()?;
        if ignored.is_empty() {
            return Ok(false);
        }
        let head = EventHead::parse(event)?;
        Ok(head.state_key.is_none() && !head.is_redaction() && ignored.contains(&*head.sender))
    }

    fn unsigned(
        &self,
        event: &VisibleEvent,
        head: &EventSummary<'_>,
        detail: UnsignedFields,
    ) -> Result<String, ReadError> {
        let mut out = format!("{{\"age\":{}", self.now_ms.saturating_sub(head.origin_server_ts));
        if let Some(sent) = &event.transaction
            && sent.user == self.user
            && sent.device == self.device
        {
            push_field(&mut out, "transaction_id", &sent.id);
        }
        push_field(&mut out, "membership", self.membership_name(event)?);
        if let Some(arrival) =
            event.received_at.filter(|at| at.saturating_sub(head.origin_server_ts) > LATE_MS)
        {
            out.push_str(&format!(",\"io.alphorn.received_ts\":{arrival}"));
        }
        if head.sticky.is_some()
            && let Some(ttl_ms) = self.reader.sticky_ttl_ms(event.room, event.position, self.now_ms)?
        {
            out.push_str(",\"msc4354_sticky_duration_ttl_ms\":");
            out.push_str(&ttl_ms.to_string());
        }
        if let Some(redaction) = event.redacted_by {
            let because =
                self.reader.event_at(redaction)?.map(|because| self.visible_event(because)).transpose()?;
            if let Some(because) = because.flatten().filter(|_| detail != UnsignedFields::Inner) {
                push_field(&mut out, "redacted_by", because.event_id.as_str());
                out.push_str(",\"redacted_because\":");
                self.write(&mut out, &because, true, UnsignedFields::Inner)?;
            }
        } else if detail == UnsignedFields::Bundled && head.state_key.is_none() {
            self.bundle(&mut out, event)?;
        }
        if let Some(key) = head
            .state_key
            .as_deref()
            .filter(|_| !matches!(detail, UnsignedFields::Inner | UnsignedFields::Plain))
        {
            self.write_replaced(&mut out, event, &head.event_type, key)?;
        }
        out.push('}');
        Ok(out)
    }

    /// Appends the state that a state event replaced: `prev_content`, `prev_sender` and `replaces_state`.
    fn write_replaced(
        &self,
        out: &mut String,
        event: &VisibleEvent,
        kind: &str,
        key: &str,
    ) -> Result<(), ReadError> {
        // Users who see an event may know the state that it changed.
        let Some(before) = self.reader.state_before(event.room, kind, key, event.position)? else {
            return Ok(());
        };
        // New members receive the state at the time they joined, but not what it had replaced before.
        if !self.is_visible(event.room, event.position)? && !self.is_visible(event.room, before.position)? {
            return Ok(());
        }
        out.push_str(",\"prev_content\":");
        out.push_str(self.content_of(&before)?.get());
        push_field(out, "prev_sender", &EventHead::parse(&before)?.sender);
        push_field(out, "replaces_state", before.event_id.as_str());
        Ok(())
    }
}

/// Returns an event for the evaluation of push rules: as it was sent, without regard to visibility. It must not be sent
/// to clients.
pub(crate) fn for_push_rules(reader: &Reader<'_>, event: &StoredEvent) -> Result<RawJson, ReadError> {
    let row = reader.room_by_nid(event.room)?;
    let row = row.ok_or_else(|| StoreError::Inconsistent(format!("room {} does not exist", event.room)))?;
    let room = RoomId::parse(&row.room_id).map_err(|error| StoreError::Inconsistent(error.to_string()))?;
    read::client_event(&event.pdu, &event.event_id, Some(&room), None)
        .map_err(|error| invalid_event(event, &error))
}

/// Returns a pruned event with the field `redacts` of the original.
fn with_redacts_of(original: &RawValue, pruned: &RawValue) -> serde_json::Result<RawJson> {
    let mut original: BTreeMap<String, &RawValue> = serde_json::from_str(original.get())?;
    let mut fields: BTreeMap<String, &RawValue> = serde_json::from_str(pruned.get())?;
    fields.extend(original.remove_entry("redacts"));
    RawJson::of(&fields)
}

/// Appends `,"key":"text"`.
fn push_field(out: &mut String, key: &str, text: &str) {
    out.push_str(",\"");
    out.push_str(key);
    out.push_str("\":");
    // Text always serialises.
    out.push_str(&serde_json::to_string(text).unwrap_or_else(|_| "\"\"".to_owned()));
}
