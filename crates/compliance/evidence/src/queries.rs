//! The queries that only this package needs. The store defines the tables, and derives them from the log.



use alphorn_model::{TimestampMs};
use alphorn_store::{Result};


/// What a person has declared for a quarter.
#[derive(Debug, Clone)]
pub(crate) struct StoredDeclaration {
    /// The text.
    pub(crate) text: String,
    /// The user id.
    pub(crate) by: String,
    /// When it was declared.
    pub(crate) time: TimestampMs,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the first watcher after `watcher`, in alphabetical order, that has reported probes.
    fn next_watcher(&self, watcher: &str) -> Result<Option<String>> {
        let sql = "SELECT watcher FROM probe_sums WHERE watcher > ?1 ORDER BY watcher LIMIT 1";
        self.one(sql, [watcher], |row| row.get(0))
    }

    /// Returns what was declared about a statement for a quarter.
    fn declaration(&self, quarter: &str, statement: &str) -> Result<Option<StoredDeclaration>> {
        let sql = "SELECT text, user, time FROM declarations WHERE quarter = ?1 AND statement = ?2";
        self.one(sql, (quarter, statement), |row| {
            Ok(StoredDeclaration { text: row.get(0)?, by: row.get(1)?, time: row.get(2)? })
        })
    }

    /// Returns who last completed the access review of a quarter, and when.
    fn access_review(&self, quarter: &str) -> Result<Option<(String, TimestampMs)>> {
        self.one("SELECT user, time FROM access_reviews WHERE quarter = ?1", [quarter], |row| row.try_into())
    }

    /// Returns the areas of the audit log in which a person has acted, each with the time of the last action.
    fn audit_areas(&self, user: &str) -> Result<Vec<(String, TimestampMs)>> {
        self.all("SELECT area, time FROM audit_areas WHERE user = ?1", [user], |row| row.try_into())
    }

    /// Returns the number of the first entry of the security log from a time on.
    fn first_security_entry(&self, from: TimestampMs) -> Result<Option<u64>> {
        let sql = "SELECT entry FROM security_log WHERE time >= ?1 ORDER BY time, entry LIMIT 1";
        self.one(sql, [from], |row| row.get(0))
    }
}
