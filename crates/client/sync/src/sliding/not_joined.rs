//! Rooms that the user is invited to, has knocked on, or has left, in sliding sync. MSC4186,
//! "Invite/knock/rejections".

use std::sync::Arc;

use alphorn_model::Position;
use alphorn_store::Membership;
use serde::Deserialize;

use super::{
    connection::SentRoom,
    context::SlidingContext,
    lists::ListedRoomConfig,
    progress::RoomProgress,
    room::RoomResult,
    room_json::RoomJson,
    state::{RoomStateChanges, StateRequirement},
    timeline::{Timeline, Window},
};
use crate::context::ReadResult;

/// A stripped state event, as far as it concerns the name and avatar of the room.
#[derive(Deserialize)]
struct StrippedEvent {
    r#type: String,
    content: StrippedContent,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct StrippedContent {
    name: Option<String>,
    url: Option<String>,
}

impl SlidingContext<'_> {
    /// Returns an invite or a knock.
    pub(super) fn invited(&self, listed: &ListedRoomConfig) -> ReadResult<RoomResult> {
        let (room, progress) = (&listed.room, self.progress(listed));
        if !progress.is_initial && room.position <= progress.after {
            return Ok(RoomResult::unchanged(listed, progress.sent));
        }
        let stripped = self.view.stripped_state(room.nid, room.position)?;
        let mut json = RoomJson {
            initial: true,
            membership: room.membership.as_str(),
            bump_stamp: Some(room.position.0),
            ..RoomJson::default()
        };
        for event in &stripped {
            let Ok(event) = serde_json::from_str::<StrippedEvent>(event.get()) else { continue };
            match event.r#type.as_str() {
                "m.room.name" => json.name = event.content.name.map(Some),
                "m.room.avatar" => json.avatar = event.content.url.map(Some),
                _ => {}
            }
        }
        json.invite_state = Some(stripped);
        let sent = SentRoom {
            sent_until: None,
            timeline_limit: 0,
            required_state: Arc::clone(&listed.config.required_state),
            members: Box::default(),
        };
        Ok(RoomResult { json: Some(json), sent: Some(sent), is_initial: true, event_ids: Vec::new() })
    }

    /// Returns a room that the user left or was removed from, with its timeline up to that event. It is returned once.
    pub(super) fn left(&self, listed: &ListedRoomConfig) -> ReadResult<RoomResult> {
        let (room, mut progress) = (&listed.room, self.progress(listed));
        if !progress.is_initial && room.position <= progress.after {
            return Ok(RoomResult::unchanged(listed, progress.sent));
        }
        let visibility = self.view.visibility(room.nid)?;
        let mut json = RoomJson {
            membership: room.membership.as_str(),
            bump_stamp: Some(room.position.0),
            ..RoomJson::default()
        };
        let own = self.view.own_membership(room.nid, room.position)?;
        let Some(last_visible) = visibility.last_visible_position().filter(|_| !room.forgotten) else {
            // Users who declined an invite or forgot the room receive only their own membership.
            let events = own.into_iter().collect();
            let timeline = Timeline { events, limited: false, start: Position(room.position.0 - 1) };
            let progress = RoomProgress { expands_timeline: false, ..progress };
            return self.left_room_result(listed, progress, &timeline, RoomStateChanges::default(), json);
        };
        // If the user joined and left since the last response, the client has not received the room.
        if visibility.membership(progress.after) != Some(Membership::Join) {
            progress = self.restarted(room.nid, progress)?;
        }
        progress.expands_timeline = false;
        json.initial = progress.is_initial;
        let end = room.position.min(last_visible);
        let mut timeline = self.timeline(&Window {
            room: room.nid,
            after: progress.after,
            end,
            limit: usize::from(listed.config.timeline_limit),
        })?;
        // Of the events after the user left, only a ban is included.
        timeline.events.extend(own.filter(|own| own.position > end));
        let requirement = StateRequirement::new(&listed.config.required_state, progress);
        let state = self.room_state_changes(room.nid, &requirement, progress, &timeline, Some(end))?;
        self.left_room_result(listed, progress, &timeline, state, json)
    }

    fn left_room_result(
        &self,
        listed: &ListedRoomConfig,
        progress: RoomProgress<'_>,
        timeline: &Timeline,
        mut state: RoomStateChanges,
        mut json: RoomJson,
    ) -> ReadResult<RoomResult> {
        let room = &listed.room;
        // The user's membership is included even if the client did not request it, so that the client removes the room.
        if let Some(own) = self.view.own_membership(room.nid, room.position)? {
            state.add(own.visible_position());
        }
        self.put_events(&mut json, &state, timeline, progress)?;
        Ok(RoomResult::changed(listed, progress, timeline, state, json))
    }
}
