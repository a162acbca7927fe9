//! The queries that only this package needs.

use alphorn_model::Position;
use alphorn_store::{Reader, Result};

/// The most ranges of disposed entries of one chain.
const GAPS_MAX: usize = 10_000;

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the positions and ids of at most `limit` uploads after a position that the journal must copy for a class.
    fn journal_pending_files(
        &self,
        class: &str,
        after: Position,
        limit: usize,
    ) -> Result<Vec<(Position, String)>> {
        self.all(
            "SELECT pos, id FROM journal_uploads INDEXED BY journal_uploads_by_class WHERE class = ?1 AND pos > ?2 \
             ORDER BY pos LIMIT ?3",
            (class, after.0, limit),
            |row| Ok((Position(row.get(0)?), row.get(1)?)),
        )
    }

    /// Returns the first and last number of each range of a chain's entries that were disposed of.
    fn journal_gaps(&self, chain: &str) -> Result<Vec<(u64, u64)>> {
        let sql = "SELECT first, last FROM journal_gaps WHERE chain = ?1 ORDER BY first LIMIT ?2";
        self.all(sql, (chain, GAPS_MAX), |row| row.try_into())
    }

    /// Returns the segment that has a file, by its media id.
    fn journal_segment_of_file(&self, id: &str) -> Result<Option<u64>> {
        self.one("SELECT segment FROM journal_files WHERE id = ?1", [id], |row| row.get(0))
    }

    /// Returns true if a hold names a person, or covers a room in which they have or had a membership.
    fn is_uploader_held(&self, user: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM members m INDEXED BY members_by_user CROSS JOIN held_rooms r ON r.room = m.room \
                   WHERE m.user = ?1 LIMIT 1";
        Ok(self.is_person_held(user)? || self.one(sql, [user], |_| Ok(()))?.is_some())
    }
}
