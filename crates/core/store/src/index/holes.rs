//! Holes: places in the middle of a timeline where events are missing. A hole owns the unused positions of the record
//! that opened it, and backfilled events take them from the highest one downwards.

use alphorn_model::{OwnedEventId, Position};

use super::{Write, entered_rooms::to_json};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// A place where a timeline lacks events.
#[derive(Debug, Clone)]
pub struct Hole {
    /// The position of the fact that opened it.
    pub position: Position,
    /// The highest position that is still free. Paging backwards meets the hole here.
    pub edge: Position,
    /// The hole that takes the events when this one is full.
    pub next: Option<Position>,
    /// The newest of the missing events.
    pub missing: Vec<OwnedEventId>,
}

impl Reader<'_> {
    /// Returns the latest hole that still lacks events, and that was opened at or before a position.
    pub fn hole_at_or_before(&self, room: i64, at: Position) -> Result<Option<Hole>> {
        let latest =
            self.cached_one(QueryKey::new("hole", room, "", ""), Kind::State.of_room(room), || {
                self.read_hole(room, Position::END)
            })?;
        match latest {
            Some(hole) if hole.position > at => self.read_hole(room, at),
            latest => Ok(latest),
        }
    }

    /// Returns the end of the latest hole in `(after, up_to]`, even if it is filled. A sync starts there, because clients
    /// take the state events of a timeline for changes of the state, and those in a hole are not. Purged history
    /// counts as a hole, so that clients page there.
    pub fn hole_end_in(&self, room: i64, after: Position, up_to: Position) -> Result<Option<Position>> {
        let read = |at: Position| -> Result<Option<Position>> {
            let sql = "SELECT pos FROM holes WHERE room = ?1 AND pos <= ?2 ORDER BY pos DESC LIMIT 1";
            let hole =
                self.one(sql, (room, at.0), |row| Ok(Position::end_of(Position(row.get(0)?).seq())))?;
            let sql = "SELECT purged FROM rooms WHERE nid = ?1 AND purged <= ?2";
            Ok(hole.max(self.one(sql, (room, at.0), |row| row.get(0).map(Position))?))
        };
        let key = QueryKey::new("hole end", room, "", "");
        let end = match self.cached_one(key, Kind::State.of_room(room), || read(Position::END))? {
            Some(end) if end > up_to => read(up_to)?,
            latest => latest,
        };
        Ok(end.filter(|end| *end > after && *end <= up_to))
    }

    fn read_hole(&self, room: i64, at: Position) -> Result<Option<Hole>> {
        let sql = "SELECT pos, edge, next, missing FROM holes INDEXED BY holes_open WHERE room = ?1 AND pos <= ?2 \
                   AND missing <> '[]' ORDER BY pos DESC LIMIT 1";
        self.one(sql, (room, at.0), |row| {
            Ok(Hole {
                position: Position(row.get(0)?),
                edge: Position(row.get(1)?),
                next: row.get::<_, Option<i64>>(2)?.map(Position),
                missing: serde_json::from_str(&row.get::<_, String>(3)?).unwrap_or_default(),
            })
        })
    }
}

pub(super) fn open(write: &Write<'_>, nid: i64, missing: &[OwnedEventId], continues: bool) -> Result<()> {
    write.run(
        "INSERT INTO holes VALUES (?1, ?2, ?3, (SELECT max(pos) FROM holes WHERE room = ?1 AND ?4), ?5)",
        (nid, write.pos.0, Position::end_of(write.seq).0, continues, to_json(missing)),
    )?;
    Ok(())
}

pub(super) fn narrow(write: &Write<'_>, nid: i64, hole: Position, missing: &[OwnedEventId]) -> Result<()> {
    write
        .run("UPDATE holes SET missing = ?3 WHERE room = ?1 AND pos = ?2", (nid, hole.0, to_json(missing)))?;
    Ok(())
}

/// Takes the highest free position of a hole, if it has one.
pub(super) fn take_position(write: &Write<'_>, nid: i64, hole: Position) -> Result<Option<i64>> {
    let sql =
        "UPDATE holes SET edge = edge - 1 WHERE room = ?1 AND pos = ?2 AND edge > pos RETURNING edge + 1";
    Ok(write.reader().all(sql, (nid, hole.0), |row| row.get(0))?.pop())
}
