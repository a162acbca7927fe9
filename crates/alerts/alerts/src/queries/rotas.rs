//! Queries about rotas.

use alphorn_model::rota::{Override, Period, Swap};
use alphorn_model::{Position, TimestampMs};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

/// A chat message about a rota.
#[derive(Debug, Clone)]
pub(crate) struct RotaMessage {
    /// The position at which it was queued.
    pub(crate) position: Position,
    /// When it was queued.
    pub(crate) time: TimestampMs,
    /// The recipient.
    pub(crate) user: String,
    /// The text.
    pub(crate) text: String,
}

#[easy_ext::ext(RotaQueries)]
pub(crate) impl Reader<'_> {
    /// Returns the overrides of a rota that overlap a period, in the order in which they apply.
    fn rota_overrides(&self, id: &str, period: Period) -> Result<Vec<Override>> {
        let sql =
            "SELECT content FROM rota_overrides WHERE rota = ?1 AND ends > ?2 AND starts < ?3 ORDER BY pos";
        self.all(sql, (id, period.start, period.end), |row| from_json(row, 0))
    }

    /// Returns true if an override of a rota that has not ended names a person.
    fn has_rota_override(&self, id: &str, user: &str, now: TimestampMs) -> Result<bool> {
        let sql = "SELECT 1 FROM rota_overrides WHERE rota = ?1 AND ends > ?2 AND person = ?3 LIMIT 1";
        Ok(self.one(sql, (id, now, user), |_| Ok(()))?.is_some())
    }

    /// Returns the swaps of a rota that can still be accepted.
    fn rota_swaps(&self, id: &str, now: TimestampMs) -> Result<Vec<Swap>> {
        let sql = "SELECT content FROM rota_swaps WHERE rota = ?1 AND ends > ?2 ORDER BY ends, id";
        self.all(sql, (id, now), |row| from_json(row, 0))
    }

    /// Returns the oldest `limit` messages that have to be sent.
    fn rota_messages(&self, limit: usize) -> Result<Vec<RotaMessage>> {
        self.all("SELECT pos, time, user, text FROM rota_messages ORDER BY pos LIMIT ?1", [limit], |row| {
            Ok(RotaMessage {
                position: Position(row.get(0)?),
                time: row.get(1)?,
                user: row.get(2)?,
                text: row.get(3)?,
            })
        })
    }

    /// Returns whose calendar feed has a token with this hash.
    fn rota_feed_owner(&self, token_hash: &str) -> Result<Option<String>> {
        self.one("SELECT user FROM rota_feeds WHERE token_hash = ?1", [token_hash], |row| row.get(0))
    }

    /// Returns true if a person has a calendar feed.
    fn has_rota_feed(&self, user: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM rota_feeds WHERE user = ?1", [user], |_| Ok(()))?.is_some())
    }
}
