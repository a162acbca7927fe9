//! The table of cases: requests to open a part of the archive, and the decisions about them.

mod schema;

use alphorn_model::{
    Fact, Record, TimestampMs,
    approval::{Jws, State},
    fact::ComplianceFact,
};
use alphorn_store::{
    Reader, Result, Schema, TableSet, Write,
    sql::{self, from_json, to_json},
};

/// A case.
#[derive(Debug, Clone)]
pub(crate) struct StoredCase {
    /// The id.
    pub(crate) id: String,
    /// Its position on the log.
    pub(crate) position: u64,
    /// The reviewer who requested it.
    pub(crate) requester: String,
    /// From this time on, nobody can approve it or download its bundle.
    pub(crate) expires_at: TimestampMs,
    /// Its state, regardless of the time.
    pub(crate) state: State,
    /// The signed request.
    pub(crate) request: Jws,
    /// The signed decisions, in the order of the log.
    pub(crate) decisions: Vec<Jws>,
}

fn stored_case(row: &sql::Row<'_>) -> sql::Result<StoredCase> {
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

/// Queries about cases.
#[easy_ext::ext(CaseQueries)]
pub(crate) impl Reader<'_> {
    /// Returns a case by its id.
    fn case(&self, id: &str) -> Result<Option<StoredCase>> {
        let sql = "SELECT id, pos, requester, expires_at, state, request, decisions FROM cases WHERE id = ?1";
        self.one(sql, [id], stored_case)
    }

    /// Returns at most `limit` cases before a position, the latest first.
    fn cases_before(&self, position: u64, limit: usize) -> Result<Vec<StoredCase>> {
        self.all(
            "SELECT id, pos, requester, expires_at, state, request, decisions FROM cases WHERE pos < ?1 \
             ORDER BY pos DESC LIMIT ?2",
            (position, limit),
            stored_case,
        )
    }

    /// Returns the number of a reviewer's cases that expire after `now`, whatever their state.
    fn unexpired_cases_count(&self, requester: &str, now: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM cases WHERE requester = ?1 AND expires_at > ?2";
        Ok(self.one(sql, (requester, now), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the numeric ids of at most `limit` rooms of a class.
    fn class_rooms(&self, class: &str, limit: usize) -> Result<Vec<i64>> {
        let sql = "SELECT nid FROM rooms INDEXED BY rooms_by_class WHERE class = ?1 LIMIT ?2";
        self.all(sql, (class, limit), |row| row.get(0))
    }
}

fn request(write: &Write<'_>, id: &str, by: &str, expires_at: TimestampMs, request: &Jws) -> Result<()> {
    let row = (id, write.pos.0, by, expires_at, to_json(&State::Open)?, to_json(request)?);
    write.run("INSERT OR IGNORE INTO cases VALUES (?1, ?2, ?3, ?4, ?5, ?6, '[]')", row).map(drop)
}

fn advance(write: &Write<'_>, id: &str, decision: Option<&Jws>, state: State) -> Result<()> {
    if let Some(decision) = decision {
        let sql = "UPDATE cases SET decisions = json_insert(decisions, '$[#]', json(?2)) WHERE id = ?1";
        write.run(sql, (id, to_json(decision)?))?;
    }
    write.run("UPDATE cases SET state = ?2 WHERE id = ?1", (id, to_json(&state)?)).map(drop)
}

/// The tables, for the store.
pub struct CaseTables;

impl TableSet for CaseTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn apply(&self, write: &Write<'_>, _: &Record, fact: &Fact) -> Result<()> {
        match fact {
            Fact::Compliance(ComplianceFact::CaseRequested { id, by, expires_at, request: signed }) => {
                request(write, id, by, *expires_at, signed)
            }
            Fact::Compliance(ComplianceFact::CaseAdvanced { id, decision, state }) => {
                advance(write, id, decision.as_ref(), *state)
            }
            _ => Ok(()),
        }
    }
}
