//! Queries about rotas.

use alphorn_model::rota::{Override, Period, Roster, Swap};
use alphorn_model::work_profile::{DEPARTMENT, EMAIL};
use alphorn_model::{Position, TimestampMs};
use alphorn_rosters::{Colleague, SHIFT_MS_MAX};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

use crate::schedule::Shift;

/// A chat message about a rota.
#[derive(Debug, Clone)]
pub struct RotaMessage {
    /// The position at which it was queued.
    pub position: Position,
    /// When it was queued.
    pub time: TimestampMs,
    /// The recipient.
    pub user: String,
    /// The text.
    pub text: String,
}

/// The queries, as methods of the reader.
#[easy_ext::ext(RotaQueries)]
pub impl Reader<'_> {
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

    /// Returns the settings of a rota's roster, and why its subscription fails.
    fn roster(&self, id: &str) -> Result<Option<(Roster, Option<String>)>> {
        self.one("SELECT roster, error FROM rosters WHERE rota = ?1", [id], |row| {
            Ok((from_json(row, 0)?, row.get(1)?))
        })
    }

    /// Returns the imported shifts that overlap a period.
    fn roster_shifts(&self, id: &str, period: Period) -> Result<Vec<Shift>> {
        let sql = "SELECT starts, ends, person FROM roster_shifts WHERE rota = ?1 AND ends > ?2 AND ends < ?3 + ?4 AND starts < ?3";
        self.all(sql, (id, period.start, period.end, SHIFT_MS_MAX), |row| {
            Ok(Shift {
                period: Period { start: row.get(0)?, end: row.get(1)? },
                people: vec![row.get(2)?],
                gap: false,
            })
        })
    }

    /// Returns the end of the last imported shift.
    fn roster_end(&self, id: &str) -> Result<Option<TimestampMs>> {
        self.one("SELECT ends FROM roster_shifts WHERE rota = ?1 ORDER BY ends DESC LIMIT 1", [id], |row| {
            row.get(0)
        })
    }

    /// Returns true if a person has an imported shift that ends after a time.
    fn has_roster_shift(&self, id: &str, user: &str, since: TimestampMs) -> Result<bool> {
        let sql = "SELECT 1 FROM roster_shifts INDEXED BY roster_shifts_by_person WHERE rota = ?1 AND person = ?2 AND ends > ?3";
        Ok(self.one(sql, (id, user, since), |_| Ok(()))?.is_some())
    }

    /// Returns the next people whose account is not deactivated.
    fn colleagues(&self, after: &str, limit: usize) -> Result<Vec<Colleague>> {
        let field = |key| {
            format!(
                "coalesce((SELECT substr(value ->> '$', 1, 100) FROM profiles p WHERE p.user = a.user AND key = '{key}'), '')"
            )
        };
        let sql = format!(
            "SELECT user, {} FROM accounts a WHERE user > ?1 AND deactivated = 0 AND guest = 0 AND appservice IS NULL ORDER BY user LIMIT ?2",
            ["displayname", DEPARTMENT, EMAIL].map(field).join(", ")
        );
        self.all(&sql, (after, limit), |row| {
            Ok(Colleague {
                user_id: row.get(0)?,
                name: row.get(1)?,
                department: row.get(2)?,
                email: row.get(3)?,
            })
        })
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
