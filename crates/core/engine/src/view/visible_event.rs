//! The visibility check: every event passes it before it is sent to a client. It creates [`VisibleEvent`], the only type
//! from which such events are serialised. Specification: Client-Server API, "Room History Visibility".

use std::{ops::Deref, rc::Rc};

use alphorn_domain::{HistoryVisibility, VisibilityInput, is_visible};
use alphorn_model::{Position, json::text_at};
use alphorn_store::{Membership, StoredEvent};

use super::{EventHead, RoomVisibility, View};
use crate::ReadError;

/// The types of state events, with an empty state key, that describe a room to users who are not in it.
const STRIPPED_EVENT_TYPES: [&str; 10] = [
    alphorn_domain::server_access::RESIDENCY,
    "m.room.create",
    "m.room.name",
    "m.room.avatar",
    "m.room.topic",
    "m.room.join_rules",
    "m.room.canonical_alias",
    "m.room.encryption",
    "m.room.history_visibility",
    "m.room.guest_access",
];

/// An event that the viewer may see. Only the check in this module creates it.
#[derive(Debug, Clone)]
pub struct VisibleEvent {
    event: StoredEvent,
    without_content: bool,
}

impl VisibleEvent {
    const fn new(event: StoredEvent) -> Self {
        Self { event, without_content: false }
    }

    /// Removes the content, as if the event were redacted.
    #[must_use]
    pub fn without_content(self) -> Self {
        Self { without_content: true, ..self }
    }

    /// The position.
    #[must_use]
    pub const fn visible_position(&self) -> VisiblePosition {
        VisiblePosition(self.event.position)
    }

    pub(super) const fn is_without_content(&self) -> bool {
        self.without_content
    }
}

impl Deref for VisibleEvent {
    type Target = StoredEvent;

    fn deref(&self) -> &StoredEvent {
        &self.event
    }
}

/// The position of a state event that the viewer may know.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct VisiblePosition(Position);

impl VisiblePosition {
    /// The position; 0 for an entry that state resolution removed.
    #[must_use]
    pub const fn position(self) -> Position {
        self.0
    }
}

/// What the check needs to know about one room.
#[derive(Default)]
pub(super) struct RoomAccess {
    /// The position since which the user is a member and sees everything. It is loaded first, because members rarely
    /// need more.
    joined_since: Option<Position>,
    visibility: std::cell::OnceCell<Rc<RoomVisibility>>,
}

impl View<'_> {
    fn access(&self, room: i64) -> Result<Rc<RoomAccess>, ReadError> {
        if let Some(access) = self.access.borrow().get(&room) {
            return Ok(Rc::clone(access));
        }
        let member = self.reader.member(room, self.user)?;
        let member = member.filter(|member| member.membership == Membership::Join);
        let access =
            Rc::new(RoomAccess { joined_since: member.map(|member| member.since), ..RoomAccess::default() });
        self.access.borrow_mut().insert(room, Rc::clone(&access));
        Ok(access)
    }

    /// Returns the viewer's visibility of one room, which is loaded once.
    ///
    /// # Errors
    /// If the store fails.
    pub fn visibility(&self, room: i64) -> Result<Rc<RoomVisibility>, ReadError> {
        let access = self.access(room)?;
        if let Some(visibility) = access.visibility.get() {
            return Ok(Rc::clone(visibility));
        }
        let visibility = Rc::new(self.load_visibility(room)?);
        Ok(Rc::clone(access.visibility.get_or_init(|| visibility)))
    }

    fn is_member_since(&self, room: i64, position: Position) -> Result<bool, ReadError> {
        Ok(self.access(room)?.joined_since.is_some_and(|since| since <= position))
    }

    /// Returns true if the viewer may see an event of a room's timeline at a position.
    ///
    /// # Errors
    /// If the store fails.
    pub fn is_visible(&self, room: i64, position: Position) -> Result<bool, ReadError> {
        Ok(self.is_member_since(room, position)? || self.visibility(room)?.is_visible(position))
    }

    /// Checks an event of a timeline; `None` if the viewer may not see it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn visible_event(&self, event: StoredEvent) -> Result<Option<VisibleEvent>, ReadError> {
        let is_visible = (self.is_visible(event.room, event.position)? && self.is_visible_on_fork(&event)?)
            || self.is_sticky_for_member(&event)?;
        Ok((is_visible && !self.edits_gone_message(&event)?).then(|| VisibleEvent::new(event)))
    }

    /// An edit repeats its message, so it disappears when that expires. The store keeps it for its own lifetime, as evidence.
    fn edits_gone_message(&self, event: &StoredEvent) -> Result<bool, ReadError> {
        // Stored events are canonical JSON. Most need no parsing.
        if !event.pdu.get().contains("\"m.replace\"") {
            return Ok(false);
        }
        let Some(edited) = EventHead::parse(event)?.edited_event() else { return Ok(false) };
        Ok(self.reader.is_message_gone(event.room, &edited)?)
    }

    /// A message from another server can arrive after a join that happened without its sender's knowledge. It is visible
    /// only if its own state allows that, too.
    fn is_visible_on_fork(&self, event: &StoredEvent) -> Result<bool, ReadError> {
        if !event.is_on_fork || EventHead::parse(event)?.state_key.is_some() {
            return Ok(true);
        }
        let Some(state) = self.reader.state_before_event(event.event_id.as_str())? else { return Ok(true) };
        let content = |kind, key| -> Result<_, ReadError> {
            let position = self.reader.state_position_in(event.room, state, kind, key)?;
            let found = position.map(|position| self.reader.event_at(position)).transpose()?.flatten();
            found.map(|found| self.content_of(&found)).transpose()
        };
        let visibility =
            HistoryVisibility::from_content(content("m.room.history_visibility", "")?.as_deref());
        if matches!(visibility, HistoryVisibility::Shared | HistoryVisibility::WorldReadable) {
            return Ok(true);
        }
        let member =
            content("m.room.member", self.user)?.and_then(|content| serde_json::from_str(content.get()).ok());
        let membership = member.and_then(|content| text_at(&content, "/membership"));
        Ok(is_visible(VisibilityInput {
            visibility,
            membership: membership.as_deref(),
            ..VisibilityInput::default()
        }))
    }

    /// Current members may see an event while it is sticky, even if they joined later. Specification: MSC4354.
    fn is_sticky_for_member(&self, event: &StoredEvent) -> Result<bool, ReadError> {
        Ok(self.access(event.room)?.joined_since.is_some()
            && self.reader.sticky_ttl_ms(event.room, event.position, self.now_ms)?.is_some())
    }

    /// Returns the viewer's membership event at a position. Users may always see their own membership.
    ///
    /// # Errors
    /// If the store fails.
    pub fn own_membership(&self, room: i64, at: Position) -> Result<Option<VisibleEvent>, ReadError> {
        Ok(self.reader.state_event_at(room, "m.room.member", self.user, at)?.map(VisibleEvent::new))
    }

    /// Returns the viewer's membership at the position of an event, for `unsigned.membership`.
    pub(super) fn membership_name(&self, event: &VisibleEvent) -> Result<&'static str, ReadError> {
        if self.is_member_since(event.room, event.position)? {
            return Ok("join");
        }
        let membership = self.visibility(event.room)?.membership(event.position);
        Ok(membership.map_or("leave", Membership::as_str))
    }

    /// Returns the ranges of a room's timeline from a position on that the viewer may see, oldest first and with
    /// inclusive ends.
    pub(super) fn visible_ranges(
        &self,
        room: i64,
        from: Position,
    ) -> Result<Vec<(Position, Position)>, ReadError> {
        if self.is_member_since(room, from)? {
            return Ok(vec![(from, Position::END)]);
        }
        let ranges = self.visibility(room)?.ranges();
        let cut = ranges.into_iter().map(|(first, last)| (first.max(from), last));
        Ok(cut.filter(|(first, last)| first <= last).collect())
    }
}

/// Queries for a room's state. If the viewer may not know the state at a position, the nearest permitted position is
/// used. For former members, the end of the room is where they left.
impl View<'_> {
    fn readable(&self, room: i64, mut at: Position) -> Result<Option<Position>, ReadError> {
        // The state at backfilled events is unknown. The nearest one is what this server received when it joined.
        if at < Position::START {
            at = self.reader.entered_room(room)?.map_or(Position::START, |entered| entered.position);
        }
        if self.is_member_since(room, at)? {
            return Ok(Some(at));
        }
        Ok(self.visibility(room)?.readable_state(at))
    }

    /// Returns the state at a position as `(type, state key, position)`, with or without memberships.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_at(
        &self,
        room: i64,
        at: Position,
        members: bool,
    ) -> Result<Vec<(String, String, VisiblePosition)>, ReadError> {
        let entries = match self.readable(room, at)? {
            None => Vec::new(),
            Some(Position::END) => self.reader.current_state(room, members)?,
            Some(at) => self.reader.state_at(room, at, members)?,
        };
        Ok(entries.into_iter().map(|(kind, key, event)| (kind, key, VisiblePosition(event))).collect())
    }

    /// Returns the state events of one type at a position as `(state key, position)`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_of_at(
        &self,
        room: i64,
        kind: &str,
        at: Position,
    ) -> Result<Vec<(String, VisiblePosition)>, ReadError> {
        let entries = match self.readable(room, at)? {
            None => Vec::new(),
            Some(Position::END) => self.reader.current_state_of(room, kind)?,
            Some(at) => self.reader.state_of_at(room, kind, at)?,
        };
        Ok(entries.into_iter().map(|(key, event)| (key, VisiblePosition(event))).collect())
    }

    /// Returns the last change of each state entry in `(after, up_to]` as `(type, state key, position)`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_changes(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
    ) -> Result<Vec<(String, String, VisiblePosition)>, ReadError> {
        let Some(up_to) = self.readable(room, up_to)? else { return Ok(Vec::new()) };
        let changes = self.reader.state_changes(room, after, up_to)?;
        Ok(changes.into_iter().map(|(kind, key, event)| (kind, key, VisiblePosition(event))).collect())
    }

    /// Returns the position of the state event with a type and key, as of a position.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_position_at(
        &self,
        room: i64,
        kind: &str,
        key: &str,
        at: Position,
    ) -> Result<Option<VisiblePosition>, ReadError> {
        let position = match self.readable(room, at)? {
            None => None,
            Some(Position::END) => self.reader.state_position(room, kind, key)?,
            Some(at) => self.reader.state_position_at(room, kind, key, at)?,
        };
        Ok(position.map(VisiblePosition))
    }

    /// Returns the state event with a type and key, as of a position.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_event_at(
        &self,
        room: i64,
        kind: &str,
        key: &str,
        at: Position,
    ) -> Result<Option<VisibleEvent>, ReadError> {
        let position = self.state_position_at(room, kind, key, at)?;
        Ok(self.events_at(position)?.pop())
    }

    /// Returns the current state event with a type and key, or the one from when the viewer left.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_now(&self, room: i64, kind: &str, key: &str) -> Result<Option<VisibleEvent>, ReadError> {
        self.state_event_at(room, kind, key, Position::END)
    }

    /// Returns the state events at these positions. Missing ones are skipped.
    ///
    /// # Errors
    /// If the store fails.
    pub fn events_at(
        &self,
        positions: impl IntoIterator<Item = VisiblePosition>,
    ) -> Result<Vec<VisibleEvent>, ReadError> {
        let mut events = Vec::new();
        for VisiblePosition(position) in positions {
            events.extend(self.reader.event_at(position)?.map(VisibleEvent::new));
        }
        Ok(events)
    }

    /// Returns the stripped state for a user who is invited or has knocked, as of their membership event at a position.
    /// Specification: Client-Server API, "Stripped state".
    ///
    /// # Errors
    /// If the store fails.
    pub fn stripped_state(&self, room: i64, at: Position) -> Result<Vec<alphorn_model::RawJson>, ReadError> {
        let is_own = self.reader.member(room, self.user)?.is_some_and(|member| member.position == at);
        let Some(own) = self.own_membership(room, at)?.filter(|own| is_own || own.position == at) else {
            return Ok(Vec::new());
        };
        if let Some(mut received) = self.reader.received_stripped_state(own.position)? {
            received.push(self.stripped(&own)?);
            return Ok(received);
        }
        let mut positions = Vec::new();
        for kind in STRIPPED_EVENT_TYPES {
            positions.extend(self.reader.state_position_at(room, kind, "", at)?);
        }
        let sender = EventHead::parse(&own)?.sender.into_owned();
        let inviter = self.reader.state_position_at(room, "m.room.member", &sender, at)?;
        positions.extend(inviter.filter(|position| *position != at));
        let mut events = self.events_at(positions.into_iter().map(VisiblePosition))?;
        events.push(own);
        events.iter().map(|event| self.stripped(event)).collect()
    }
}
