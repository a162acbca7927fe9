//! The room state in classic sync. Specification: Client-Server API, "Syncing", "Lazy-loading room members".

use std::collections::BTreeSet;

use alphorn_engine::view::{EventHead, VisibleEvent, VisiblePosition};
use alphorn_model::Position;
use alphorn_store::RoomRow;

use super::{context::ClassicContext, timeline::Timeline};
use crate::context::ReadResult;

impl ClassicContext<'_> {
    /// Returns the state that the client needs in addition to the timeline: at its start or, with `state_after`, at its
    /// end. Memberships that changed after `members_since` are included, even if members are loaded lazily.
    pub(super) fn state(
        &self,
        room: &RoomRow,
        timeline: &Timeline,
        full_state: bool,
        end: Position,
        members_since: Option<Position>,
    ) -> ReadResult<Vec<VisibleEvent>> {
        let filter = &self.request.filter.room.state;
        if !filter.matches_room(&room.room_id) {
            return Ok(Vec::new());
        }
        let lazy = filter.lazy_load_members;
        let at = self.state_position(timeline, end);
        let mut entries = if full_state {
            let mut entries = self.view.state_at(room.nid, at, !lazy)?;
            if let Some(members_since) = members_since.filter(|_| lazy && self.since.is_some()) {
                let changes = self.view.state_changes(room.nid, members_since, at)?;
                entries.extend(changes.into_iter().filter(|(event_type, ..)| event_type == "m.room.member"));
            }
            entries
        } else if timeline.limited || self.request.state_after.is_some() {
            // All changes, including memberships: the client must know who left before the timeline.
            self.view.state_changes(room.nid, self.after(), at)?
        } else {
            Vec::new()
        };
        if self.request.state_after.is_none() && self.reader.room_servers(room.nid)?.len() > 1 {
            let after = if full_state || timeline.limited { at } else { self.after() };
            self.add_resolved(&mut entries, room.nid, timeline, after, end)?;
        }
        let exists = |position: &VisiblePosition| position.position() > Position::START;
        let mut positions: BTreeSet<_> =
            entries.into_iter().map(|(_, _, position)| position).filter(exists).collect();
        if lazy {
            positions.extend(self.lazy_members(room.nid, timeline, full_state, at)?);
        }
        self.matching_state(positions)
    }

    /// Adds the changes in `(after, end]` that no event of the timeline shows, because state resolution made them.
    fn add_resolved(
        &self,
        entries: &mut Vec<(String, String, VisiblePosition)>,
        room: i64,
        timeline: &Timeline,
        after: Position,
        end: Position,
    ) -> ReadResult<()> {
        let mut changes = self.view.state_changes(room, after, end)?;
        changes.retain(|(.., position)| {
            timeline.events.iter().all(|event| event.visible_position() != *position)
        });
        let keys: BTreeSet<_> = changes.iter().map(|(kind, key, _)| (kind, key)).collect();
        entries.retain(|(kind, key, _)| !keys.contains(&(kind, key)));
        entries.extend(changes);
        Ok(())
    }

    /// Returns the position at which the client needs the state of a room.
    const fn state_position(&self, timeline: &Timeline, end: Position) -> Position {
        if self.request.state_after.is_some() { end } else { timeline.start }
    }

    /// Returns the state events at these positions that match the filter.
    fn matching_state(&self, positions: BTreeSet<VisiblePosition>) -> ReadResult<Vec<VisibleEvent>> {
        let filter = &self.request.filter.room.state;
        let events = self.view.events_at(positions)?;
        if filter.matches_everything() {
            return Ok(events);
        }
        let mut matching = Vec::new();
        for event in events {
            if filter.matches(&EventHead::parse(&event)?) {
                matching.push(event);
            }
        }
        Ok(matching)
    }

    /// Adds the memberships of further users, such as the heroes that name a room, if members are loaded lazily.
    pub(super) fn add_members(
        &self,
        state: &mut Vec<VisibleEvent>,
        room: &RoomRow,
        timeline: &Timeline,
        users: Vec<String>,
        full_state: bool,
    ) -> ReadResult<()> {
        let filter = &self.request.filter.room.state;
        if !filter.lazy_load_members || !filter.matches_room(&room.room_id) {
            return Ok(());
        }
        let at = self.state_position(timeline, self.end());
        let mut positions = self.unsent_members(room.nid, users, full_state, at)?;
        positions.retain(|position| !state.iter().any(|event| event.position == position.position()));
        state.extend(self.matching_state(positions)?);
        Ok(())
    }

    /// Returns the memberships of the senders in the timeline that the client does not have yet. With `full_state`, the
    /// user's own membership is included.
    fn lazy_members(
        &self,
        room: i64,
        timeline: &Timeline,
        full_state: bool,
        at: Position,
    ) -> ReadResult<BTreeSet<VisiblePosition>> {
        let mut users = BTreeSet::new();
        for event in &timeline.events {
            users.insert(self.view.shared_event(event)?.summary.sender.to_string());
        }
        if full_state {
            users.insert(self.user.to_string());
        }
        self.unsent_members(room, users, full_state, at)
    }

    /// Returns the memberships of users that the client does not have yet.
    fn unsent_members(
        &self,
        room: i64,
        users: impl IntoIterator<Item = String>,
        full_state: bool,
        at: Position,
    ) -> ReadResult<BTreeSet<VisiblePosition>> {
        let device = (self.user.to_string(), self.device.to_owned());
        let redundant = full_state || self.request.filter.room.state.include_redundant_members;
        let since = self.since.map_or(0, |token| token.seq);
        let sent = &self.request.caches.sent_members;
        let mut positions = BTreeSet::new();
        for user in users {
            let Some(event) = self.view.state_position_at(room, "m.room.member", &user, at)? else {
                continue;
            };
            if redundant || !sent.was_received(&device, event.position(), since) {
                positions.insert(event);
                self.sent_members.borrow_mut().push(event.position());
            }
        }
        Ok(positions)
    }
}
