//! Which history of a room can be purged, and which purged history can be fetched again (`docs/decisions/0092`).

use alphorn_model::{Position, TimestampMs};

use super::{
    history_purges::{PurgeStatus, PurgedPage},
    timeline::PURGED,
};
use crate::{Reader, Result, RoomRow};

impl Reader<'_> {
    /// Returns true if a class or the journal decides at `now` when the messages of a room are destroyed.
    pub fn is_history_protected(&self, room: &RoomRow, now: TimestampMs) -> Result<bool> {
        Ok(self.destroyable_until(room.nid, now)?.is_some() || self.is_room_awaited(room)?)
    }

    /// Returns the time up to which permanent purges have deleted the messages that are missing at a place of a timeline.
    /// A purge that has passed the place, or that ends before an event, has deleted all of them.
    pub fn history_deleted_until(&self, room: i64, place: Position) -> Result<Option<TimestampMs>> {
        let sql = "SELECT max(iif(done > ?2 OR until_ms IS NULL, ?3, until_ms)) FROM history_purges \
                   INDEXED BY history_purges_permanent WHERE permanent AND room = ?1 AND up_to >= ?2 \
                   AND (status <> ?4 OR done > ?2)";
        let row = (room, place.0, i64::MAX, PurgeStatus::Failed as i64);
        Ok(self.one(sql, row, |row| row.get::<_, Option<TimestampMs>>(0))?.flatten())
    }

    /// Examines `limit` rows of the purged history between two tokens. `from` is the later one when paging backwards.
    pub fn purged_page(
        &self,
        room: &RoomRow,
        (from, to): (Position, Position),
        limit: usize,
    ) -> Result<PurgedPage> {
        let Some(purged) = room.purged else { return Ok(PurgedPage::default()) };
        let is_backwards = from > to;
        let sql = format!(
            "SELECT pos, event_id, redacted = {PURGED} AND time > ?5 FROM timeline WHERE room = ?1 AND pos > ?2 \
             AND pos <= ?3 ORDER BY pos {} LIMIT ?4",
            if is_backwards { "DESC" } else { "ASC" }
        );
        let range = (room.nid, from.min(to).0, from.max(to).min(purged).0, limit, self.cutoff(room.nid)?);
        let rows: Vec<(i64, String, bool)> = self.all(&sql, range, |row| row.try_into())?;
        let last = rows.last().filter(|_| rows.len() == limit);
        let end = last.map(|(pos, ..)| Position(pos - i64::from(is_backwards)));
        let messages = rows.into_iter().filter(|(.., is_purged)| *is_purged);
        let messages = messages.filter_map(|(pos, id, _)| Some((Position(pos), id.try_into().ok()?)));
        Ok(PurgedPage { messages: messages.collect(), end })
    }
}
