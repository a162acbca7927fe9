//! Rooms that a device follows without having joined them. Specification: MSC2753.

use alphorn_model::Position;
use alphorn_store::Membership;

use super::{
    context::ClassicContext,
    json_object::{JsonObject, to_part},
};
use crate::context::ReadResult;

impl ClassicContext<'_> {
    /// Returns the peeked rooms that have changed, by id. A room is left out while it is not world-readable, or the user
    /// has joined it or is banned from it.
    pub(super) fn peeked_rooms(&self) -> ReadResult<JsonObject> {
        let (mut rooms, filter) = (JsonObject::new(), &self.request.filter.room);
        for (id, since) in self.reader.peeks(self.user.as_str(), self.device)? {
            let is_included = filter.rooms.as_ref().is_none_or(|rooms| rooms.contains(&id))
                && !filter.not_rooms.contains(&id);
            let Some(room) = self.reader.room(&id)?.filter(|room| is_included && !room.closed) else {
                continue;
            };
            let is_new = since > self.after();
            let full_state = is_new || self.full_state();
            if Position(room.head) <= self.after() && !full_state {
                continue;
            }
            let visibility = self.view.visibility(room.nid)?;
            if !visibility.world_readable()
                || matches!(visibility.membership_now(), Some(Membership::Join | Membership::Ban))
            {
                continue;
            }
            // The client has missed changes if the room was not readable at its last sync.
            let full_state = full_state || !visibility.is_visible(self.after());
            let after = if is_new { Position::START } else { self.after() };
            let timeline = self.timeline(room.nid, &id, after, self.end())?;
            let mut state = self.state(&room, &timeline, full_state, self.end(), Some(self.after()))?;
            if self.request.state_after.is_none() {
                // Somebody who peeks can read the state only from a later position than the start of the timeline.
                state.retain(|event| timeline.events.iter().all(|other| other.position != event.position));
            }
            if timeline.events.is_empty() && state.is_empty() && !timeline.limited {
                continue;
            }
            self.add_members(&mut state, &room, &timeline, Vec::new(), full_state)?;
            let mut body = JsonObject::new();
            self.put_timeline(&mut body, &timeline)?;
            self.put_state(&mut body, &state)?;
            rooms.insert(id.into(), to_part(&body)?);
        }
        Ok(rooms)
    }
}
