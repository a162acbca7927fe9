//! The people who need help according to a check-in, until the officers are alerted.

use alphorn_store::{Result, Write};

/// How often one person can alert the officers in one check-in, by changing their answer.
const REQUESTS_MAX: u32 = 3;

pub(super) fn request_help(write: &Write<'_>, check_in: &str, user: &str) -> Result<()> {
    let sql = "INSERT INTO help_requests VALUES (?1, ?2, 1, 1) ON CONFLICT (alert, user) \
               DO UPDATE SET waiting = 1, times = times + 1 WHERE waiting = 0 AND times < ?3";
    write.run(sql, (check_in, user, REQUESTS_MAX)).map(drop)
}

pub(super) fn mark_alerted(write: &Write<'_>, check_in: &str, users: &[String]) -> Result<()> {
    let sql = "UPDATE help_requests SET waiting = 0 WHERE alert = ?1 AND user = ?2";
    users.iter().try_for_each(|user| write.run(sql, (check_in, user)).map(drop))
}
