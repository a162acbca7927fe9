//! The people who need help according to a check-in, until the officers are alerted.

use alphorn_model::alert::NEED_HELP;

use super::{Recipient, from_json};
use crate::{Reader, Result, index::Write};

/// How often one person can alert the officers in one check-in, by changing their answer.
const REQUESTS_MAX: u32 = 3;

impl Reader<'_> {
    /// Returns at most `limit` recipients of a check-in whose last answer is that they need help, ordered by user id.
    pub fn recipients_needing_help(
        &self,
        check_in: &str,
        after: &str,
        limit: usize,
    ) -> Result<Vec<Recipient>> {
        let sql = "SELECT r.recipient FROM help_requests h CROSS JOIN alert_recipients r ON r.alert = h.alert \
                   AND r.user = h.user WHERE h.alert = ?1 AND h.user > ?2 AND r.choice = ?3 ORDER BY h.user LIMIT ?4";
        self.all(sql, (check_in, after, NEED_HELP, limit), |row| from_json(row, 0))
    }

    /// Returns the ids of the check-ins with requests for help that wait.
    pub fn check_ins_needing_help(&self) -> Result<Vec<String>> {
        let sql =
            "SELECT DISTINCT alert FROM help_requests INDEXED BY help_requests_waiting WHERE waiting = 1";
        self.all(sql, [], |row| row.get(0))
    }

    /// Returns at most `limit` people whose request waits, and how often each has asked.
    pub fn help_requests(&self, check_in: &str, limit: usize) -> Result<Vec<(String, u32)>> {
        let sql = "SELECT user, times FROM help_requests INDEXED BY help_requests_waiting \
                   WHERE waiting = 1 AND alert = ?1 ORDER BY user LIMIT ?2";
        self.all(sql, (check_in, limit), |row| Ok((row.get(0)?, row.get(1)?)))
    }
}

pub(super) fn request_help(write: &Write<'_>, check_in: &str, user: &str) -> Result<()> {
    let sql = "INSERT INTO help_requests VALUES (?1, ?2, 1, 1) ON CONFLICT (alert, user) \
               DO UPDATE SET waiting = 1, times = times + 1 WHERE waiting = 0 AND times < ?3";
    write.run(sql, (check_in, user, REQUESTS_MAX)).map(drop)
}

pub(super) fn mark_alerted(write: &Write<'_>, check_in: &str, users: &[String]) -> Result<()> {
    let sql = "UPDATE help_requests SET waiting = 0 WHERE alert = ?1 AND user = ?2";
    users.iter().try_for_each(|user| write.run(sql, (check_in, user)).map(drop))
}
