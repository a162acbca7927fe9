//! Starts purges of history (`docs/decisions/0092`).

use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedRoomId, Position, Refusal, TimestampMs, fact::RoomFact, secret,
};
use alphorn_store::{Reader, RoomRow};

use super::Admin;
use crate::ReadError;

/// The length of the id of a purge.
const ID_LENGTH: usize = 16;

/// Where a purge of history ends.
#[derive(Debug, Clone)]
pub enum PurgeEnd {
    /// Before an event.
    Event(OwnedEventId),
    /// Before the first event that is later than a time. The last event of the room always stays.
    Time(TimestampMs),
}

impl PurgeEnd {
    /// Returns the position of the event that stays in any case.
    fn limit(&self, reader: &Reader<'_>, room: &RoomRow) -> Result<Position, ReadError> {
        let found = match self {
            Self::Event(id) => reader.event_position(id.as_str())?,
            Self::Time(_) => reader.room_head_at(room.nid, reader.applied()?)?.map(|last| (room.nid, last)),
        };
        match found {
            Some((nid, position)) if nid == room.nid => Ok(position),
            Some(_) => Err(Refusal::invalid_param("the event is in another room").into()),
            None => Err(Refusal::not_found("event not found").into()),
        }
    }
}

impl Admin {
    /// Removes the oldest messages of a room in the background, and returns the id of the purge. If it is not permanent,
    /// it removes only the messages of other servers, which are fetched again when a member pages there.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown room or event, `M_FORBIDDEN` if a class or the journal protects the room,
    /// `M_INVALID_PARAM` if a purge is in progress, or that nothing can be written now.
    pub async fn purge_history(
        &self,
        room: &OwnedRoomId,
        end: PurgeEnd,
        is_permanent: bool,
    ) -> Result<String, Refusal> {
        let (id, now) = (secret::alphanumeric(self.engine.entropy(), ID_LENGTH), self.engine.now_ms());
        let action = self.action("rooms.purge_history").on_target(room.as_str());
        let action = action.with("purge_id", id.as_str()).with("permanent", is_permanent);
        let (action, until_ms) = match &end {
            PurgeEnd::Event(event) => (action.with("before_event", event.as_str()), None),
            PurgeEnd::Time(time) => (action.with("until_ms", *time), Some(*time)),
        };
        let name = room.to_string();
        let decide = move |reader: &Reader<'_>| -> Result<(Vec<Fact>, String), ReadError> {
            let row = reader.room(&name)?.ok_or_else(|| Refusal::not_found("unknown room"))?;
            if reader.is_history_protected(&row, now)? {
                let why = "a class or the journal decides when the messages of this room are destroyed";
                return Err(Refusal::forbidden(why).into());
            }
            if reader.active_history_purges(row.nid, 1)?.iter().any(|purge| purge.room == row.nid) {
                return Err(Refusal::invalid_param("the history of this room is already being purged").into());
            }
            let up_to = Position(end.limit(reader, &row)?.0 - 1);
            let began = RoomFact::HistoryPurgeBegan { id: id.clone(), up_to, until_ms, is_permanent };
            Ok((vec![Fact::Room(began)], id.clone()))
        };
        self.execute(Aggregate::Room(room.to_string()), action, decide).await
    }
}
