//! The redactions and edits of a timeline, for devices that store messages and skip a part of it.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::Position;

use crate::{Reader, Result, RoomRow};

/// Most rows of each kind that are examined.
const ROWS_MAX: usize = 5_000;

/// The events that change earlier ones. They have not passed the visibility check.
#[derive(Debug, Default)]
pub struct Changes {
    /// The positions of the facts that have redacted something. Those of erasures and purges have no event.
    pub redactions: BTreeSet<Position>,
    /// The positions of edits, valid or not, by the id of the event that they name.
    pub edits: BTreeMap<String, Vec<Position>>,
    /// Whether further messages may have changed.
    pub is_incomplete: bool,
}

impl Changes {
    /// Returns true if nothing has changed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.redactions.is_empty() && self.edits.is_empty() && !self.is_incomplete
    }

    /// Adds rows with a position, and for an edit the event that it names.
    fn add(&mut self, rows: Vec<(i64, Option<String>)>) {
        self.is_incomplete |= rows.len() == ROWS_MAX;
        for (position, edited) in rows {
            match edited {
                Some(edited) => self.edits.entry(edited).or_default().push(Position(position)),
                None => self.redactions.extend([Position(position)]),
            }
        }
    }
}

impl Reader<'_> {
    /// Returns how the timeline up to a position has changed since then without a later event: by events that were
    /// backfilled into a hole, or by a permanent purge. Rooms that never had either need no query.
    pub fn changes_behind(&self, room: &RoomRow, after: Position) -> Result<Changes> {
        let mut changes = Changes::default();
        if room.purged.is_none() && self.hole_end_in(room.nid, Position::START, Position::END)?.is_none() {
            return Ok(changes);
        }

        let sql = "SELECT 1 FROM history_purges INDEXED BY history_purges_permanent \
                   WHERE permanent AND room = ?1 AND ended > ?2";
        changes.is_incomplete = self.one(sql, (room.nid, after.0), |_| Ok(()))?.is_some();

        changes.add(self.all(
            "SELECT u.past, e.parent FROM unlisted_events u LEFT JOIN relations e INDEXED BY relations_of_edits \
             ON e.rel_type = 'm.replace' AND e.room = u.room AND e.pos = u.past \
             WHERE u.room = ?1 AND u.pos > ?2 AND +u.past BETWEEN 1 AND ?2 \
             AND (e.parent IS NOT NULL OR EXISTS (SELECT 1 FROM redactions r WHERE r.pos = u.past)) \
             ORDER BY u.pos LIMIT ?3",
            (room.nid, after.0, ROWS_MAX),
            |row| row.try_into(),
        )?);
        Ok(changes)
    }

    /// Adds the redactions and edits in `(after, up_to]`.
    pub fn add_changes_in(
        &self,
        changes: &mut Changes,
        room: i64,
        after: Position,
        up_to: Position,
    ) -> Result<()> {
        for sql in [
            "SELECT DISTINCT pos, NULL FROM redactions INDEXED BY redactions_by_room \
             WHERE room = ?1 AND pos > ?2 AND pos <= ?3 ORDER BY pos LIMIT ?4",
            "SELECT pos, parent FROM relations INDEXED BY relations_of_edits \
             WHERE rel_type = 'm.replace' AND room = ?1 AND pos > ?2 AND pos <= ?3 ORDER BY pos LIMIT ?4",
        ] {
            changes.add(self.all(sql, (room, after.0, up_to.0, ROWS_MAX), |row| row.try_into())?);
        }
        Ok(())
    }

    /// Returns true if the event at a position counts as an edit, valid or not.
    pub(super) fn is_edit(&self, room: i64, position: Position) -> Result<bool> {
        let sql = "SELECT 1 FROM relations INDEXED BY relations_of_edits \
                   WHERE rel_type = 'm.replace' AND room = ?1 AND pos = ?2";
        Ok(self.one(sql, (room, position.0), |_| Ok(()))?.is_some())
    }

    /// Returns the `origin_server_ts` of the event at a position of a timeline.
    pub fn sent_at(&self, room: i64, position: Position) -> Result<Option<i64>> {
        let sql = "SELECT origin_server_ts FROM timeline WHERE room = ?1 AND pos = ?2";
        self.one(sql, (room, position.0), |row| row.get(0))
    }

    /// Returns true if a message has expired, or was purged permanently. Its edits are younger, and can outlast it.
    pub fn is_message_gone(&self, room: i64, event_id: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM events e LEFT JOIN timeline t ON t.room = e.room AND t.pos = e.pos \
                   WHERE e.event_id = ?1 AND e.room = ?2 \
                   AND (e.placement = 4 OR e.redacted = 2 OR (t.state = 0 AND t.time <= ?3))";
        Ok(self.one(sql, (event_id, room, self.cutoff(room)?), |_| Ok(()))?.is_some())
    }
}
