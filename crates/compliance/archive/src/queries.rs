//! The queries that only this package needs.

use alphorn_model::fact::KeyGap;
use alphorn_model::{Position, Seq, TimestampMs};
use alphorn_store::{Reader, Result};

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the last record whose messages were compared with the keys in the archive.
    fn archive_checked_up_to(&self) -> Result<Seq> {
        Ok(self.one("SELECT seq FROM archive_checks", [], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` messages before a position that lack a key, newest first.
    fn key_gaps(&self, before: Position, limit: usize) -> Result<Vec<KeyGap>> {
        self.all(
            "SELECT pos, room, session, message_index, class FROM archive_gaps WHERE pos < ?1 \
             ORDER BY pos DESC LIMIT ?2",
            (before.0, limit),
            |row| {
                Ok(KeyGap {
                    position: Position(row.get(0)?),
                    room: row.get(1)?,
                    session: row.get(2)?,
                    index: row.get(3)?,
                    class: row.get(4)?,
                })
            },
        )
    }

    /// Returns the numbers of the shares that were ever proved, with the time of the latest proof.
    fn share_proofs(&self) -> Result<Vec<(u8, TimestampMs)>> {
        self.all("SELECT number, proved_at FROM archive_shares ORDER BY number", [], |row| {
            Ok((row.get(0)?, row.get(1)?))
        })
    }

    /// Returns the number of open rooms of a class that have members but not the archive, among its first `limit` rooms.
    fn rooms_without_archive(&self, class: &str, limit: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT nid, closed, joined FROM rooms INDEXED BY rooms_by_class \
                   WHERE class = ?1 LIMIT ?2) r WHERE r.closed = 0 AND r.joined > 0 AND NOT EXISTS (SELECT 1 \
                   FROM members m WHERE m.room = r.nid AND m.user = (SELECT user FROM archive) AND m.membership = 0)";
        Ok(self.one(sql, (class, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the first `limit` earlier messages of a session that lack a key, from an index on.
    fn earlier_gaps(&self, room_id: &str, session: &str, index: u32, limit: usize) -> Result<Vec<Position>> {
        self.all(
            "SELECT pos FROM archive_earlier_gaps WHERE room = ?1 AND session = ?2 AND message_index >= ?3 \
             ORDER BY message_index, pos LIMIT ?4",
            (room_id, session, index, limit),
            |row| row.get(0).map(Position),
        )
    }

    /// Returns the number of open items that use the budget of a user or server.
    fn open_review_items_of(&self, source: &str) -> Result<u64> {
        let sql =
            "SELECT count(*) FROM review_items INDEXED BY review_items_open WHERE state = 0 AND source = ?1";
        Ok(self.one(sql, [source], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the excerpt of the event at a position, as JSON.
    fn review_excerpt(&self, position: Position) -> Result<Option<String>> {
        self.one("SELECT sealed FROM review_excerpts WHERE pos = ?1", [position.0], |row| row.get(0))
    }

    /// Returns the positions of at most `before` excerpts of a room before a position, that position, and those of at most
    /// `after` excerpts after it, in order.
    fn review_context(
        &self,
        room: i64,
        position: Position,
        before: usize,
        after: usize,
    ) -> Result<Vec<Position>> {
        const EXCERPTS: &str =
            "SELECT pos FROM review_excerpts INDEXED BY review_excerpts_by_room WHERE room = ?1";
        let read = |order: &str, limit: usize| {
            self.all(&format!("{EXCERPTS} AND {order} LIMIT ?3"), (room, position.0, limit), |row| {
                row.get(0).map(Position)
            })
        };
        let mut positions = read("pos <= ?2 ORDER BY pos DESC", before + 1)?;
        positions.reverse();
        positions.extend(read("pos > ?2 ORDER BY pos", after)?);
        Ok(positions)
    }
}
