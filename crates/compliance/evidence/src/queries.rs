//! The queries that only this package needs.

use alphorn_model::TimestampMs;
use alphorn_model::evidence::ReviewedRole;
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

use crate::tables::IncidentReporting;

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

/// The last decision about a role in an access review.
#[derive(Debug, Clone)]
pub(crate) struct AccessDecision {
    /// The holder of the role.
    pub(crate) user: String,
    /// The role.
    pub(crate) role: ReviewedRole,
    /// Whether the person kept it.
    pub(crate) is_kept: bool,
    /// The administrator who decided.
    pub(crate) by: String,
    /// When they did.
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

    /// Returns at most `limit` decisions of an access review, by the holders of the roles.
    fn access_decisions(&self, quarter: &str, limit: usize) -> Result<Vec<AccessDecision>> {
        let sql = "SELECT user, role, kept, decided_by, time FROM access_decisions WHERE quarter = ?1 \
                   ORDER BY user, role LIMIT ?2";
        self.all(sql, (quarter, limit), |row| {
            let (user, role) = (row.get(0)?, from_json(row, 1)?);
            Ok(AccessDecision { user, role, is_kept: row.get(2)?, by: row.get(3)?, time: row.get(4)? })
        })
    }

    /// Returns at most `limit` incidents after `incident`, in alphabetical order, for which a report has not been sent.
    fn open_incident_reporting(&self, incident: &str, limit: usize) -> Result<Vec<IncidentReporting>> {
        let sql = "SELECT content FROM incident_reporting INDEXED BY incident_reporting_open \
                   WHERE open = 1 AND incident > ?1 ORDER BY incident LIMIT ?2";
        self.all(sql, (incident, limit), |row| from_json(row, 0))
    }
}
