//! How much of a room the client has received.

use alphorn_model::Position;

use super::{connection::SentRoom, context::SlidingContext, lists::ListedRoomConfig, timeline::Timeline};
use crate::context::ReadResult;

/// How much of a room the client has received, and what the response must contain.
#[derive(Clone, Copy)]
pub(super) struct RoomProgress<'a> {
    pub(super) sent: Option<&'a SentRoom>,
    /// The last position that the client has received.
    pub(super) after: Position,
    /// Whether the response contains the whole room, not only changes.
    pub(super) is_initial: bool,
    /// Whether the client requests a longer timeline than it has received.
    pub(super) expands_timeline: bool,
    /// Set if the client has received the room before the user left and joined it again. Memberships may have changed
    /// since this position.
    pub(super) members_since: Option<Position>,
}

impl RoomProgress<'_> {
    /// Returns true if events are missing between those that the client has received and a timeline.
    pub(super) fn has_gap_before(&self, timeline: &Timeline) -> bool {
        timeline.limited && timeline.start > self.after
    }
}

impl SlidingContext<'_> {
    pub(super) fn progress(&self, listed: &ListedRoomConfig) -> RoomProgress<'_> {
        let sent = self.connection.rooms.get(&listed.room.nid);
        let after = self.connection.received_until(listed.room.nid).map_or(Position::START, Position::end_of);
        let expands_timeline = sent.is_some_and(|sent| listed.config.timeline_limit > sent.timeline_limit);
        RoomProgress { sent, after, is_initial: sent.is_none(), expands_timeline, members_since: None }
    }

    /// Returns the progress of a room that the user has joined again. It is returned like a new one.
    pub(super) fn restarted<'p>(
        &self,
        room: i64,
        progress: RoomProgress<'p>,
    ) -> ReadResult<RoomProgress<'p>> {
        let members_since = match progress.sent {
            Some(_) => self.view.visibility(room)?.away_since().map(|away| away.min(progress.after)),
            None => None,
        };
        Ok(RoomProgress {
            sent: progress.sent,
            after: Position::START,
            is_initial: true,
            expands_timeline: false,
            members_since,
        })
    }
}
