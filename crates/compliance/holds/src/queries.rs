//! The queries that only this package needs.

use alphorn_model::content_checks::ContentCheck;
use alphorn_model::content_checks::ContentRule;
use alphorn_model::{Position, TimestampMs};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

/// Most content rules of a server.
pub(crate) const CONTENT_RULES_MAX: usize = 30;

/// A check that a client has reported.
#[derive(Debug, Clone)]
pub(crate) struct StoredContentCheck {
    /// The position of its fact.
    pub(crate) position: Position,
    /// The person who wanted to send.
    pub(crate) user: String,
    /// When the server recorded it.
    pub(crate) recorded_at: TimestampMs,
    /// The name of the rule at that time, unless the rule had been removed.
    pub(crate) rule_name: Option<String>,
    /// What the client reported.
    pub(crate) check: ContentCheck,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the number of a user's proposals.
    fn change_proposals_by(&self, user: &str) -> Result<usize> {
        let sql = "SELECT count(*) FROM change_proposals WHERE user = ?1";
        Ok(self.one(sql, [user], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns true if a user has reported a check with this id.
    fn has_content_check(&self, user: &str, id: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM content_checks INDEXED BY content_checks_by_id WHERE user = ?1 AND id = ?2";
        Ok(self.one(sql, (user, id), |_| Ok(()))?.is_some())
    }

    /// Returns when the check of a user was recorded that has `later` checks after it.
    fn content_check_time(&self, user: &str, later: usize) -> Result<Option<TimestampMs>> {
        let sql = "SELECT time FROM content_checks INDEXED BY content_checks_by_user WHERE user = ?1 \
                   ORDER BY pos DESC LIMIT 1 OFFSET ?2";
        self.one(sql, (user, later), |row| row.get(0))
    }

    /// Returns the number of rooms of a class, counted up to `limit`.
    fn class_rooms_count(&self, class: &str, limit: u64) -> Result<u64> {
        let sql =
            "SELECT count(*) FROM (SELECT 1 FROM rooms INDEXED BY rooms_by_class WHERE class = ?1 LIMIT ?2)";
        Ok(self.one(sql, (class, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the numeric id and the id of the first room after `nid` that a hold covers.
    fn next_held_room(&self, hold: &str, nid: i64) -> Result<Option<(i64, String)>> {
        self.one(
            "SELECT r.nid, r.room_id FROM held_rooms h INDEXED BY held_rooms_by_hold JOIN rooms r ON r.nid = h.room \
             WHERE h.hold = ?1 AND h.room > ?2 ORDER BY h.room LIMIT 1",
            (hold, nid),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// Returns the positions of at most `limit` events of a room after a position: those of its timeline, and those that
    /// holds keep. An event that expires between two calls is neither missed nor repeated.
    fn listed_and_kept_events(&self, nid: i64, after: Position, limit: usize) -> Result<Vec<Position>> {
        self.all(
            "SELECT pos FROM timeline WHERE room = ?1 AND pos > ?2 \
             UNION SELECT pos FROM kept_events WHERE room = ?1 AND pos > ?2 ORDER BY pos LIMIT ?3",
            (nid, after.0, limit),
            |row| row.get(0).map(Position),
        )
    }

    /// Returns all content rules with their ids.
    fn content_rules(&self) -> Result<Vec<(String, ContentRule)>> {
        self.all("SELECT id, rule FROM content_rules ORDER BY id LIMIT ?1", [CONTENT_RULES_MAX], |row| {
            Ok((row.get(0)?, from_json(row, 1)?))
        })
    }

    /// Returns a content rule by its id.
    fn content_rule(&self, id: &str) -> Result<Option<ContentRule>> {
        self.one("SELECT rule FROM content_rules WHERE id = ?1", [id], |row| from_json(row, 0))
    }

    /// Returns at most `limit` checks before a position, the latest first.
    fn content_checks_before(&self, before: Position, limit: usize) -> Result<Vec<StoredContentCheck>> {
        let sql = "SELECT pos, user, time, rule_name, report, reason FROM content_checks WHERE pos < ?1 \
                   ORDER BY pos DESC LIMIT ?2";
        self.all(sql, (before.0, limit), |row| {
            let report: ContentCheck = from_json(row, 4)?;
            Ok(StoredContentCheck {
                position: Position(row.get(0)?),
                user: row.get(1)?,
                recorded_at: row.get(2)?,
                rule_name: row.get(3)?,
                check: ContentCheck { reason: row.get(5)?, ..report },
            })
        })
    }
}
