//! The state of a room in sliding sync, and the members that its timeline refers to. MSC4186, "Changes to
//! `required_state`", "Lazy loaded memberships".

use std::{collections::BTreeSet, hash::BuildHasher as _, sync::Arc};

use alphorn_engine::view::{EventHead, UnsignedFields, VisiblePosition};
use alphorn_model::{Position, RawJson};
use serde_json::json;

use super::{
    context::SlidingContext,
    progress::RoomProgress,
    required_state::{Lookup, MEMBER, RequiredState},
    timeline::Timeline,
};
use crate::context::ReadResult;

/// The maximum number of sent members to remember for one room. Others are sent again.
const SENT_MEMBERS_MAX: usize = 100;

/// The state that the client requires now, and that it required before.
pub(super) struct StateRequirement<'a> {
    current: &'a RequiredState,
    previous: Option<&'a RequiredState>,
    /// The state that the client requires now and did not require before.
    pub(super) added: Option<RequiredState>,
}

impl<'a> StateRequirement<'a> {
    pub(super) fn new(current: &'a Arc<RequiredState>, progress: RoomProgress<'a>) -> Self {
        let previous = progress.sent.filter(|_| !progress.is_initial).map(|sent| &sent.required_state);
        let added = previous
            .filter(|previous| !Arc::ptr_eq(previous, current))
            .and_then(|previous| current.difference(previous));
        Self { current, previous: previous.map(|previous| &**previous), added }
    }
}

/// The state events to return, and what else has changed.
#[derive(Default)]
pub(super) struct RoomStateChanges {
    positions: BTreeSet<VisiblePosition>,
    /// The type and state key of events that are no longer part of the state.
    removed: Vec<(String, String)>,
    pub(super) name_changed: bool,
    pub(super) avatar_changed: bool,
    pub(super) members_changed: bool,
    /// Hashes of the members that the client has after this response because timelines referred to them.
    pub(super) sent_members: Box<[u64]>,
}

impl RoomStateChanges {
    pub(super) fn is_empty(&self) -> bool {
        self.positions.is_empty()
            && self.removed.is_empty()
            && !self.name_changed
            && !self.avatar_changed
            && !self.members_changed
    }

    /// Adds an event.
    pub(super) fn add(&mut self, position: VisiblePosition) {
        self.positions.insert(position);
    }
}

impl SlidingContext<'_> {
    /// Returns the state that the client needs in addition to a timeline, as of a position. `None`: the current state.
    pub(super) fn room_state_changes(
        &self,
        room: i64,
        requirement: &StateRequirement<'_>,
        progress: RoomProgress<'_>,
        timeline: &Timeline,
        at: Option<Position>,
    ) -> ReadResult<RoomStateChanges> {
        let mut changes = RoomStateChanges::default();
        if progress.is_initial {
            let entries = self.find_state(room, requirement.current, at)?;
            changes.positions.extend(entries.into_iter().map(|(_, _, position)| position));
            if let Some(members_since) = progress.members_since.filter(|_| requirement.current.is_lazy()) {
                let entries = self.view.state_changes(room, members_since, at.unwrap_or(self.end()))?;
                let members = entries.into_iter().filter(|(event_type, ..)| event_type == MEMBER);
                let positions = members.map(|(_, _, position)| position);
                changes.positions.extend(positions.filter(|position| position.position() > Position::START));
            }
        } else {
            self.add_state_changes(&mut changes, room, requirement, progress, at)?;
        }
        if let Some(added) = &requirement.added {
            let was_required = |event_type: &str, state_key: &str| {
                requirement.previous.is_some_and(|previous| previous.matches(event_type, state_key))
            };
            for (event_type, state_key, position) in self.find_state(room, added, at)? {
                if !was_required(&event_type, &state_key) {
                    changes.positions.insert(position);
                }
            }
        }
        if requirement.current.is_lazy() {
            self.add_lazy_members(&mut changes, room, progress, timeline, at)?;
        }
        Ok(changes)
    }

    /// Adds the state that changed since the client received the room. Memberships are included even if members are
    /// loaded lazily, because the client must know who is a member.
    fn add_state_changes(
        &self,
        changes: &mut RoomStateChanges,
        room: i64,
        requirement: &StateRequirement<'_>,
        progress: RoomProgress<'_>,
        at: Option<Position>,
    ) -> ReadResult<()> {
        let required = requirement.current;
        for (event_type, state_key, position) in
            self.view.state_changes(room, progress.after, at.unwrap_or(self.end()))?
        {
            changes.members_changed |= event_type == MEMBER;
            changes.name_changed |= event_type == "m.room.name" && state_key.is_empty();
            changes.avatar_changed |= event_type == "m.room.avatar" && state_key.is_empty();
            if !(required.matches(&event_type, &state_key) || required.is_lazy() && event_type == MEMBER) {
                continue;
            }
            if position.position() > Position::START {
                changes.positions.insert(position);
            } else {
                changes.removed.push((event_type, state_key));
            }
        }
        Ok(())
    }

    /// Adds the members that the timeline refers to and the client does not have.
    fn add_lazy_members(
        &self,
        changes: &mut RoomStateChanges,
        room: i64,
        progress: RoomProgress<'_>,
        timeline: &Timeline,
        at: Option<Position>,
    ) -> ReadResult<()> {
        let mut users = BTreeSet::new();
        for event in &timeline.events {
            let head = EventHead::parse(event)?;
            if head.event_type == MEMBER
                && let Some(target) = head.state_key
            {
                users.insert(target.into_owned());
            }
            users.insert(head.sender.into_owned());
        }
        // Clients discard the members of a room when they receive a limited timeline, even if it has no gap.
        let sent = progress.sent.filter(|_| !progress.is_initial && !timeline.limited);
        let mut sent_members: Vec<u64> = sent.map(|sent| sent.members.to_vec()).unwrap_or_default();
        for user in users {
            let hash = self.connections.member_hasher().hash_one(&user);
            if sent_members.contains(&hash) {
                continue;
            }
            changes.positions.extend(self.state_position(room, MEMBER, &user, at)?);
            sent_members.push(hash);
        }
        let excess = sent_members.len().saturating_sub(SENT_MEMBERS_MAX);
        sent_members.drain(..excess);
        changes.sent_members = sent_members.into();
        Ok(())
    }

    fn state_position(
        &self,
        room: i64,
        event_type: &str,
        state_key: &str,
        at: Option<Position>,
    ) -> ReadResult<Option<VisiblePosition>> {
        self.view.state_position_at(room, event_type, state_key, at.unwrap_or(Position::END))
    }

    /// Finds all described state events, as `(type, state key, position)`.
    fn find_state(
        &self,
        room: i64,
        required: &RequiredState,
        at: Option<Position>,
    ) -> ReadResult<Vec<(String, String, VisiblePosition)>> {
        let mut entries = Vec::new();
        let end = at.unwrap_or(Position::END);
        for lookup in required.lookups() {
            match lookup {
                Lookup::Event(event_type, state_key) => {
                    let position = self.state_position(room, event_type, state_key, at)?;
                    entries.extend(
                        position.map(|position| (event_type.to_owned(), state_key.to_owned(), position)),
                    );
                }
                Lookup::OfType(event_type) => {
                    let found = self.view.state_of_at(room, event_type, end)?;
                    entries.extend(
                        found.into_iter().map(|(key, position)| (event_type.to_owned(), key, position)),
                    );
                }
                Lookup::All { members } => entries.extend(self.view.state_at(room, end, members)?),
            }
        }
        entries.retain(|(event_type, state_key, _)| required.matches(event_type, state_key));
        Ok(entries)
    }

    /// Serialises the state events. Removed ones only have a type and a state key.
    pub(super) fn serialize_state(&self, changes: &RoomStateChanges) -> ReadResult<Vec<RawJson>> {
        let events = self.view.events_at(changes.positions.iter().copied())?;
        let mut json = events
            .iter()
            .map(|event| self.view.sync_event(event, UnsignedFields::Plain))
            .collect::<ReadResult<Vec<_>>>()?;
        for (event_type, state_key) in &changes.removed {
            json.extend(RawJson::of(&json!({ "type": event_type, "state_key": state_key })));
        }
        Ok(json)
    }
}
