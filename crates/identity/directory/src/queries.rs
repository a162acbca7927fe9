//! The queries that only this package needs. The store defines the tables, and derives them from the log.

use alphorn_model::TimestampMs;
use alphorn_model::provisioning::{Assignment, DirectorySource, EntryKind};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

/// The state of a directory. Times are 0 for what has never happened.
#[derive(Debug, Clone, Default)]
pub(crate) struct DirectoryState {
    /// The last report as JSON, or empty.
    pub(crate) report: String,
    /// When it was last written or repeated.
    pub(crate) reported_at: TimestampMs,
    /// When a run was last requested.
    pub(crate) requested_at: TimestampMs,
    /// What was last confirmed.
    pub(crate) fingerprint: String,
    /// When that was confirmed.
    pub(crate) confirmed_at: TimestampMs,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Counts the entries that are not gone, and the active ones among them.
    fn count_linked_people(&self, source: DirectorySource) -> Result<(usize, usize)> {
        let sql = "SELECT count(*), coalesce(sum(active), 0) FROM directory_people INDEXED BY directory_people_by_age \
                   WHERE source = ?1 AND gone = 0";
        Ok(self.one(sql, [source.as_str()], |row| Ok((row.get(0)?, row.get(1)?)))?.unwrap_or_default())
    }

    /// Returns the permanent ids of at most `limit` active people.
    fn active_subjects(&self, source: DirectorySource, limit: usize) -> Result<Vec<String>> {
        let sql =
            "SELECT subject FROM directory_people WHERE source = ?1 AND active = 1 ORDER BY subject LIMIT ?2";
        self.all(sql, (source.as_str(), limit), |row| row.get(0))
    }

    /// Counts the people who stopped being active after a time, and still are not.
    fn count_leavers_since(&self, source: DirectorySource, time: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM directory_people INDEXED BY directory_leavers WHERE source = ?1 AND left_at > ?2";
        Ok(self.one(sql, (source.as_str(), time), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` users whom a group has made administrators.
    fn admins_by_group(&self, limit: usize) -> Result<Vec<String>> {
        let sql = "SELECT user FROM directory_people INDEXED BY directory_admins WHERE admin = 1 LIMIT ?1";
        self.all(sql, [limit], |row| row.get(0))
    }

    /// Returns the sealed hash of the password that the directory last accepted, and when that was.
    fn cached_password(&self, user: &str) -> Result<Option<(String, TimestampMs)>> {
        let sql =
            "SELECT password, password_at FROM directory_people WHERE user = ?1 AND password IS NOT NULL";
        self.one(sql, [user], |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Counts the groups of a directory.
    fn count_linked_groups(&self, source: DirectorySource) -> Result<usize> {
        let sql = "SELECT count(*) FROM directory_groups WHERE source = ?1";
        Ok(self.one(sql, [source.as_str()], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the ids of at most `limit` groups whose members are administrators.
    fn groups_of_admins(&self, limit: usize) -> Result<Vec<String>> {
        let sql =
            "SELECT id FROM directory_groups INDEXED BY directory_groups_of_admins WHERE admin = 1 LIMIT ?1";
        self.all(sql, [limit], |row| row.get(0))
    }

    /// Returns the assignment for a name.
    fn assignment(&self, source: DirectorySource, kind: EntryKind, name: &str) -> Result<Option<Assignment>> {
        let sql =
            "SELECT assignment FROM directory_assignments WHERE source = ?1 AND kind = ?2 AND name = ?3";
        self.one(sql, (source.as_str(), kind.as_str(), name.to_lowercase()), |row| from_json(row, 0))
    }

    /// Returns at most `limit` assignments that were not used yet.
    fn assignments(&self, limit: usize) -> Result<Vec<Assignment>> {
        let sql = "SELECT assignment FROM directory_assignments ORDER BY source, kind, name LIMIT ?1";
        self.all(sql, [limit], |row| from_json(row, 0))
    }

    /// Returns the state of a directory.
    fn directory_state(&self, source: DirectorySource) -> Result<DirectoryState> {
        let sql = "SELECT report, reported_at, requested_at, fingerprint, confirmed_at FROM directory_states WHERE source = ?1";
        let state = self.one(sql, [source.as_str()], |row| {
            Ok(DirectoryState {
                report: row.get(0)?,
                reported_at: row.get(1)?,
                requested_at: row.get(2)?,
                fingerprint: row.get(3)?,
                confirmed_at: row.get(4)?,
            })
        });
        Ok(state?.unwrap_or_default())
    }
}
