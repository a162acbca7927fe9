//! Cases: requests to open a part of the archive, and the decisions about them.

use alphorn_model::{
    TimestampMs,
    approval::{Jws, State},
};

use super::Write;
use crate::sql::{from_json, to_json};
use crate::{Reader, Result};

/// A case.
#[derive(Debug, Clone)]
pub struct StoredCase {
    /// The id.
    pub id: String,
    /// Its position on the log.
    pub position: u64,
    /// The reviewer who requested it.
    pub requester: String,
    /// From this time on, nobody can approve it or download its bundle.
    pub expires_at: TimestampMs,
    /// Its state, regardless of the time.
    pub state: State,
    /// The signed request.
    pub request: Jws,
    /// The signed decisions, in the order of the log.
    pub decisions: Vec<Jws>,
}

fn stored_case(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredCase> {
    Ok(StoredCase {
        id: row.get(0)?,
        position: row.get(1)?,
        requester: row.get(2)?,
        expires_at: row.get(3)?,
        state: from_json(row, 4)?,
        request: from_json(row, 5)?,
        decisions: from_json(row, 6)?,
    })
}

impl Reader<'_> {
    /// Returns a case by its id.
    pub fn case(&self, id: &str) -> Result<Option<StoredCase>> {
        let sql = "SELECT id, pos, requester, expires_at, state, request, decisions FROM cases WHERE id = ?1";
        self.one(sql, [id], stored_case)
    }

    /// Returns at most `limit` cases before a position, the latest first.
    pub fn cases_before(&self, position: u64, limit: usize) -> Result<Vec<StoredCase>> {
        self.all(
            "SELECT id, pos, requester, expires_at, state, request, decisions FROM cases WHERE pos < ?1 \
             ORDER BY pos DESC LIMIT ?2",
            (position, limit),
            stored_case,
        )
    }

    /// Returns the number of a reviewer's cases that expire after `now`, whatever their state.
    pub fn unexpired_cases_count(&self, requester: &str, now: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM cases WHERE requester = ?1 AND expires_at > ?2";
        Ok(self.one(sql, (requester, now), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the numeric ids of at most `limit` rooms of a class.
    pub fn class_rooms(&self, class: &str, limit: usize) -> Result<Vec<i64>> {
        let sql = "SELECT nid FROM rooms INDEXED BY rooms_by_class WHERE class = ?1 LIMIT ?2";
        self.all(sql, (class, limit), |row| row.get(0))
    }
}

pub(super) fn request(
    write: &Write<'_>,
    id: &str,
    by: &str,
    expires_at: TimestampMs,
    request: &Jws,
) -> Result<()> {
    let row = (id, write.pos.0, by, expires_at, to_json(&State::Open)?, to_json(request)?);
    write.run("INSERT OR IGNORE INTO cases VALUES (?1, ?2, ?3, ?4, ?5, ?6, '[]')", row).map(drop)
}

pub(super) fn advance(write: &Write<'_>, id: &str, decision: Option<&Jws>, state: State) -> Result<()> {
    if let Some(decision) = decision {
        let sql = "UPDATE cases SET decisions = json_insert(decisions, '$[#]', json(?2)) WHERE id = ?1";
        write.run(sql, (id, to_json(decision)?))?;
    }
    write.run("UPDATE cases SET state = ?2 WHERE id = ?1", (id, to_json(&state)?)).map(drop)
}
