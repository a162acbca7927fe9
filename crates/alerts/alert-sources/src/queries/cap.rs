//! Queries about CAP.

use alphorn_model::cap::{Warning, WarningState};
use alphorn_model::{Position, TimestampMs};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

#[easy_ext::ext(CapQueries)]
pub(crate) impl Reader<'_> {
    /// Returns true if a message has replaced or cancelled the one with this id.
    fn is_warning_referenced(&self, id: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM cap_references WHERE id = ?1", [id], |_| Ok(()))?.is_some())
    }

    /// Returns at most `limit` messages of all sources before a position, newest first.
    fn warnings(&self, before: Position, limit: usize) -> Result<Vec<(Position, Warning)>> {
        let sql = "SELECT pos, content FROM cap_warnings WHERE pos < ?1 ORDER BY pos DESC LIMIT ?2";
        self.all(sql, (before.0, limit), |row| Ok((Position(row.get(0)?), from_json(row, 1)?)))
    }

    /// Returns at most `limit` valid warnings of a source that wait for an officer, the most serious first.
    fn waiting_warnings(&self, source: &str, now: TimestampMs, limit: usize) -> Result<Vec<Warning>> {
        let sql = "SELECT content FROM cap_warnings INDEXED BY cap_warnings_by_state WHERE source = ?1 \
                   AND state = ?2 AND expires > ?3 ORDER BY severity DESC, pos DESC LIMIT ?4";
        self.all(sql, (source, WarningState::Waiting as u8, now, limit), |row| from_json(row, 0))
    }

    /// Returns the oldest `limit` messages of a source in one state that were not processed in it.
    fn unprocessed_warnings(&self, source: &str, state: WarningState, limit: usize) -> Result<Vec<Warning>> {
        let sql = "SELECT content FROM cap_warnings INDEXED BY cap_warnings_unprocessed WHERE processed = 0 \
                   AND source = ?1 AND state = ?2 ORDER BY pos LIMIT ?3";
        self.all(sql, (source, state as u8, limit), |row| from_json(row, 0))
    }

    /// Counts the messages of a source since a time, and those of them that a rule released.
    fn warning_counts(&self, source: &str, since: TimestampMs) -> Result<(u32, u32)> {
        let sql =
            "SELECT count(*), coalesce(sum(automatic), 0) FROM cap_warnings WHERE source = ?1 AND time > ?2";
        Ok(self.one(sql, (source, since), |row| Ok((row.get(0)?, row.get(1)?)))?.unwrap_or_default())
    }
}
