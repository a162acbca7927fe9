//! What must not be destroyed yet, because a feature has still to copy it ([`TableSet`](crate::TableSet)).

use alphorn_model::Position;

use crate::{Reader, Result, RoomRow, table_set};

impl Reader<'_> {
    /// Returns true if a feature copies the events of a room.
    pub fn is_room_awaited(&self, room: &RoomRow) -> Result<bool> {
        table_set::any(|set| set.awaits_room(self, room.nid))
    }

    /// Returns the first position of a room after `after` that a feature must still copy.
    pub(super) fn first_awaited(&self, nid: i64, after: Position) -> Result<Option<Position>> {
        let positions: Result<Vec<_>> =
            table_set::all().map(|set| set.first_awaited(self, nid, after)).collect();
        Ok(positions?.into_iter().flatten().min())
    }

    /// Returns the last position up to which the messages of a room may expire.
    pub(super) fn expiry_limit(&self, nid: i64) -> Result<Position> {
        let Some(room) = self.room_by_nid(nid)? else { return Ok(Position::END) };
        let Some(first) = self.first_awaited(nid, room.expired)? else { return Ok(Position::END) };
        // An event that was backfilled into a hole expires with its neighbours in the timeline.
        let in_hole = self.one(
            "SELECT min(past) FROM unlisted_events WHERE room = ?1 AND pos >= ?2 AND +past > ?3",
            (nid, first.0, room.expired.0),
            |row| row.get::<_, Option<i64>>(0),
        )?;
        Ok(Position(in_hole.flatten().map_or(first.0, |past| past.min(first.0)) - 1))
    }

    /// Returns true if a feature must still copy a file: it is an awaited upload, or an awaited event refers to it. `uses`
    /// has the numeric id of the room and the position of each event with the file.
    pub(super) fn is_file_awaited(&self, id: &str, uses: &[(i64, Position)]) -> Result<bool> {
        if table_set::any(|set| set.awaits_upload(self, id))? {
            return Ok(true);
        }
        for (nid, position) in uses {
            let position = self.log_position(*position)?.unwrap_or(*position);
            if self.first_awaited(*nid, Position(position.0 - 1))? == Some(position) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
