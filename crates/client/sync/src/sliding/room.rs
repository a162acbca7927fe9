//! Joined rooms in sliding sync.

use std::sync::Arc;

use alphorn_engine::view::UnsignedFields;
use alphorn_model::Position;
use alphorn_store::ListedRoom;

use super::{
    connection::SentRoom,
    context::SlidingContext,
    lists::ListedRoomConfig,
    progress::RoomProgress,
    room_json::RoomJson,
    state::{RoomStateChanges, StateRequirement},
    timeline::{Timeline, Window},
};
use crate::context::ReadResult;

/// A room in a response.
pub(super) struct RoomResult {
    /// `None`: nothing has changed.
    pub(super) json: Option<RoomJson>,
    /// What the client has received of the room after this response. `None`: the same as before.
    pub(super) sent: Option<SentRoom>,
    /// Whether the response contains the whole room, not only changes.
    pub(super) is_initial: bool,
    /// The ids of the events in the timeline.
    pub(super) event_ids: Vec<String>,
}

impl RoomResult {
    /// Returns the result for a room without changes. Its configuration or window may have changed.
    pub(super) fn unchanged(listed: &ListedRoomConfig, sent: Option<&SentRoom>) -> Self {
        let required_state = &listed.config.required_state;
        let sent = sent
            .filter(|sent| sent.sent_until.is_some() || !Arc::ptr_eq(&sent.required_state, required_state))
            .map(|sent| SentRoom {
                sent_until: None,
                required_state: Arc::clone(required_state),
                ..sent.clone()
            });
        Self { json: None, sent, is_initial: false, event_ids: Vec::new() }
    }

    /// Returns the result for a room with changes.
    pub(super) fn changed(
        listed: &ListedRoomConfig,
        progress: RoomProgress<'_>,
        timeline: &Timeline,
        state: RoomStateChanges,
        json: RoomJson,
    ) -> Self {
        let is_continuous = !progress.is_initial && !progress.has_gap_before(timeline);
        let previous_limit = progress.sent.filter(|_| is_continuous).map_or(0, |sent| sent.timeline_limit);
        let sent = SentRoom {
            sent_until: None,
            timeline_limit: previous_limit.max(listed.config.timeline_limit),
            required_state: Arc::clone(&listed.config.required_state),
            members: state.sent_members,
        };
        let event_ids = timeline.events.iter().map(|event| event.event_id.to_string()).collect();
        Self { json: Some(json), sent: Some(sent), is_initial: progress.is_initial, event_ids }
    }
}

impl SlidingContext<'_> {
    pub(super) fn joined(&self, listed: &ListedRoomConfig) -> ReadResult<RoomResult> {
        let room = &listed.room;
        let mut progress = self.progress(listed);
        if room.since > progress.after {
            progress = self.restarted(room.nid, progress)?;
        }
        let requirement = StateRequirement::new(&listed.config.required_state, progress);
        let unread_changed = !progress.is_initial
            && (self.own_receipt_changed(room.nid, progress.after.seq())?
                || self.push_preferences_changed(room.nid, room.since, progress.after.seq())?);
        let must_return = progress.is_initial || progress.expands_timeline || unread_changed;
        if !must_return && room.head <= progress.after && requirement.added.is_none() {
            return Ok(RoomResult::unchanged(listed, progress.sent));
        }
        let after = if progress.expands_timeline { Position::START } else { progress.after };
        let requested = usize::from(listed.config.timeline_limit);
        let was_in_window = after == Position::end_of(self.connection.seq);
        let timeline = self.timeline(&Window {
            room: room.nid,
            after,
            end: self.end(),
            limit: if was_in_window { self.timeline_limit(room.nid, after, requested)? } else { requested },
        })?;
        let state = self.room_state_changes(room.nid, &requirement, progress, &timeline, None)?;
        let bumped = room.bumped > progress.after;
        let has_changes = !timeline.events.is_empty() || timeline.limited || !state.is_empty() || bumped;
        if !must_return && !has_changes {
            return Ok(RoomResult::unchanged(listed, progress.sent));
        }
        let mut json = RoomJson { membership: "join", initial: progress.is_initial, ..RoomJson::default() };
        self.put_name_and_avatar(&mut json, room, &state, progress)?;
        self.put_counts(&mut json, room, &state, progress)?;
        if progress.is_initial || bumped {
            json.bump_stamp = Some(room.bumped.0);
        }
        self.put_events(&mut json, &state, &timeline, progress)?;
        Ok(RoomResult::changed(listed, progress, &timeline, state, json))
    }

    /// Adds timeline and state.
    pub(super) fn put_events(
        &self,
        json: &mut RoomJson,
        state: &RoomStateChanges,
        timeline: &Timeline,
        progress: RoomProgress<'_>,
    ) -> ReadResult<()> {
        json.required_state = self.serialize_state(state)?;
        if timeline.events.is_empty() && !timeline.limited {
            return Ok(());
        }
        let live_after = if !progress.is_initial {
            progress.after
        } else if self.is_new {
            Position::END
        } else {
            Position::end_of(self.connection.seq)
        };
        json.num_live = Some(timeline.events.iter().filter(|event| event.position > live_after).count());
        let events = timeline.events.iter().map(|event| self.view.sync_event(event, UnsignedFields::Bundled));
        json.timeline = Some(events.collect::<ReadResult<_>>()?);
        json.limited = Some(timeline.limited);
        json.prev_batch = Some(timeline.start.to_token());
        json.unstable_expanded_timeline = progress.expands_timeline;
        Ok(())
    }

    /// Adds unread and member counts.
    fn put_counts(
        &self,
        json: &mut RoomJson,
        room: &ListedRoom,
        state: &RoomStateChanges,
        progress: RoomProgress<'_>,
    ) -> ReadResult<()> {
        let Some(row) = self.reader.room_by_nid(room.nid)? else { return Ok(()) };
        let unread =
            self.engine.unread().count(self.reader, self.user, &row, room.since, self.end())?.total();
        json.notification_count = Some(unread.notifications);
        json.highlight_count = Some(unread.highlights);
        if progress.is_initial || state.members_changed {
            json.joined_count = Some(row.joined);
            json.invited_count = Some(row.invited);
        }
        Ok(())
    }
}
