//! Rooms that the user is invited to, has knocked on, or has left, in classic sync.

use alphorn_engine::view::UnsignedFields;
use alphorn_model::Position;
use alphorn_store::{Member, Membership, RoomRow};
use serde_json::json;

use super::{
    context::ClassicContext,
    json_object::{JsonObject, JsonPart, event_list, to_part},
};
use crate::context::ReadResult;

impl ClassicContext<'_> {
    pub(super) fn invited(&self, room: &RoomRow, member: &Member) -> ReadResult<Option<JsonPart>> {
        if self.is_ignored_invite(room.nid, member.membership, member.position)? {
            return Ok(None);
        }
        let events = self.view.stripped_state(room.nid, member.position)?;
        Ok(Some(to_part(&json!({ "invite_state": { "events": events } }))?))
    }

    pub(super) fn knocked(&self, room: &RoomRow, member: &Member) -> ReadResult<JsonPart> {
        let events = self.view.stripped_state(room.nid, member.position)?;
        to_part(&json!({ "knock_state": { "events": events } }))
    }

    /// Returns a room that the user left after the token, with its timeline up to that event.
    pub(super) fn left(&self, room: &RoomRow, member: &Member) -> ReadResult<Option<JsonPart>> {
        // Each device is notified once that the user left, even if another one has forgotten the room since.
        let is_new = self.since.is_some() && member.position > self.after();
        let is_requested = self.request.filter.room.include_leave || self.saw_lost_records;
        if !is_new && (member.forgotten || !is_requested) {
            return Ok(None);
        }
        let visibility = self.view.visibility(room.nid)?;
        let was_joined = visibility.membership(self.after()) == Some(Membership::Join);
        let mut body = JsonObject::new();
        let own = self.view.own_membership(room.nid, member.position)?;
        let Some(last_visible) = visibility.last_visible_position().filter(|_| !member.forgotten) else {
            // Users who declined an invite or forgot the room receive only their own membership.
            let end = member.position.min(self.end());
            let events = self.serialize_events(own.as_slice(), UnsignedFields::Replaced)?;
            let timeline =
                json!({ "events": events, "limited": false, "prev_batch": Position(end.0 - 1).to_token() });
            body.insert("timeline".into(), to_part(&timeline)?);
            // With `state_after`, clients ignore the state events in the timeline.
            let state = if self.request.state_after.is_some() { events.as_slice() } else { &[] };
            body.insert(self.request.state_field().into(), event_list(state)?);
            return Ok(Some(to_part(&body)?));
        };
        let full_state = self.since.is_none() || self.full_state() || !was_joined;
        let after = if full_state { Position::START } else { self.after() };
        let end = member.position.min(self.end()).min(last_visible);
        let mut timeline = self.timeline(room.nid, &room.room_id, after, end)?;
        // Of the events after the user left, only a ban is included.
        let ban = own.filter(|own| own.position > end);
        timeline.events.extend(ban.clone());
        let away_since = visibility.away_since().filter(|_| full_state);
        let members_since = away_since.map_or(self.after(), |away| away.min(self.after()));
        let mut state = self.state(room, &timeline, full_state, end, Some(members_since))?;
        state.extend(ban.filter(|_| self.request.state_after.is_some()));
        self.put_timeline(&mut body, &timeline)?;
        self.put_state(&mut body, &state)?;
        Ok(Some(to_part(&body)?))
    }
}
