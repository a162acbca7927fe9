//! Queries about telephones.

use alphorn_model::TimestampMs;
use alphorn_model::telephone::{Telephone, TelephoneState};
use alphorn_store::{Reader, Result, sql, sql::from_json};

/// Most rows of one query. There are at most 100 lines.
const ROWS_MAX: usize = 500;

const SELECT: &str = "SELECT telephone, added_at, state, process, since, seen_at FROM telephones";

#[derive(Clone)]
pub(crate) struct StoredTelephone {
    pub(crate) telephone: Telephone,
    pub(crate) added_at: TimestampMs,
    pub(crate) state: TelephoneState,
    /// The process that has its call.
    pub(crate) process: Option<String>,
    /// When the state began, and when it was last confirmed.
    pub(crate) since: TimestampMs,
    pub(crate) seen_at: TimestampMs,
}

fn stored(row: &sql::Row<'_>) -> sql::Result<StoredTelephone> {
    Ok(StoredTelephone {
        telephone: from_json(row, 0)?,
        added_at: row.get(1)?,
        state: from_json(row, 2)?,
        process: row.get(3)?,
        since: row.get(4)?,
        seen_at: row.get(5)?,
    })
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    fn telephone(&self, id: &str) -> Result<Option<StoredTelephone>> {
        self.one(&format!("{SELECT} WHERE id = ?1"), [id], stored)
    }

    fn telephones_with_line(&self) -> Result<Vec<StoredTelephone>> {
        self.all(
            &format!("{SELECT} INDEXED BY telephones_by_time WHERE has_line = 1 LIMIT ?1"),
            [ROWS_MAX],
            stored,
        )
    }

    /// Returns the telephones whose calls have ended after a time, the latest first.
    fn telephones_ended_after(&self, time: TimestampMs) -> Result<Vec<StoredTelephone>> {
        let sql = format!(
            "{SELECT} INDEXED BY telephones_by_time WHERE has_line = 0 AND since > ?1 ORDER BY since DESC LIMIT ?2"
        );
        self.all(&sql, (time, ROWS_MAX), stored)
    }

    /// Returns the telephones of a meeting: first those with a line, and the latest first.
    fn telephones_of(&self, meeting: &str) -> Result<Vec<StoredTelephone>> {
        let sql = format!(
            "{SELECT} INDEXED BY telephones_by_meeting WHERE meeting = ?1 ORDER BY has_line DESC, pos DESC LIMIT ?2"
        );
        self.all(&sql, (meeting, ROWS_MAX), stored)
    }
}
