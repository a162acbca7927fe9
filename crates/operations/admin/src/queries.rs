//! The queries that only this package needs. The store defines the tables, and derives them from the log.

use alphorn_model::Position;
use alphorn_store::{MediaTotal, Membership, Reader, Result};

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the active accounts in whose global account data of a type one of two top-level fields is a positive
    /// number, with these numbers, each at most `max`. This looks up one row for each account.
    fn account_data_counts(
        &self,
        kind: &str,
        [first, second]: [&str; 2],
        max: u32,
    ) -> Result<Vec<(String, u64, u64)>> {
        self.all(
            "SELECT * FROM (SELECT accounts.user, \
             max(0, min(?4, ifnull(CAST(content ->> ?2 AS INTEGER), 0))) AS one, \
             max(0, min(?4, ifnull(CAST(content ->> ?3 AS INTEGER), 0))) AS other \
             FROM accounts CROSS JOIN account_data ON account_data.user = accounts.user AND room = '' AND kind = ?1 \
             WHERE NOT deactivated) WHERE one + other > 0",
            (kind, first, second, max),
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)),
        )
    }

    /// Returns at most `limit` users who have left a room after a position, and have not come back.
    fn users_who_left(&self, room: i64, after: Position, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT user FROM members INDEXED BY members_by_kind WHERE room = ?1 AND membership = ?2 AND pos > ?3 \
             ORDER BY pos LIMIT ?4",
            (room, Membership::Leave.number(), after.0, limit),
            |row| row.get(0),
        )
    }

    /// Returns at most `limit` users after `(word, user)` who have a word with `prefix` (folded). Each user is returned
    /// once, with the first matching word.
    fn people_after(
        &self,
        prefix: &str,
        (word, user): (&str, &str),
        limit: usize,
    ) -> Result<Vec<(String, String)>> {
        self.all(
            "SELECT w.word, w.user FROM people_words w WHERE w.word >= ?1 AND w.word < ?2 \
             AND (w.word, w.user) > (?3, ?4) AND NOT EXISTS (SELECT 1 FROM people_words o \
             INDEXED BY people_words_by_user WHERE o.user = w.user AND o.word >= ?1 AND o.word < w.word) \
             ORDER BY w.word, w.user LIMIT ?5",
            (prefix, format!("{prefix}\u{10FFFF}"), word, user, limit),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// Returns the number and size of all files.
    fn media_total_of_all(&self) -> Result<MediaTotal> {
        let total = self.media_total("")?;
        Ok(total.unwrap_or_else(|| MediaTotal { user: String::new(), files: 0, bytes: 0 }))
    }
}
