//! CAP sources and their warnings.

use alphorn_model::{
    Position, TimestampMs,
    cap::{CapSource, Warning, WarningState},
    fact::CapFact,
    integration::SourceGrant,
};

use super::{from_json, to_json};
use crate::{Reader, Result, index::Write};

/// How long messages are remembered. No warning is valid for that long.
const HISTORY_MS: TimestampMs = 32 * 24 * 3_600_000;

/// A CAP source.
#[derive(Debug, Clone)]
pub struct StoredCapSource {
    /// The id.
    pub id: String,
    /// Its settings.
    pub source: CapSource,
    /// Who permitted it, and its token.
    pub grant: SourceGrant,
    /// Why its feed fails.
    pub error: Option<String>,
}

fn stored(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredCapSource> {
    Ok(StoredCapSource {
        id: row.get(0)?,
        source: from_json(row, 1)?,
        grant: from_json(row, 2)?,
        error: row.get(3)?,
    })
}

impl Reader<'_> {
    /// Returns a CAP source by its id.
    pub fn cap_source(&self, id: &str) -> Result<Option<StoredCapSource>> {
        self.one("SELECT id, source, permission, error FROM cap_sources WHERE id = ?1", [id], stored)
    }

    /// Returns all CAP sources, ordered by id. Their number is limited where they are created.
    pub fn cap_sources(&self) -> Result<Vec<StoredCapSource>> {
        self.all("SELECT id, source, permission, error FROM cap_sources ORDER BY id", [], stored)
    }

    /// Returns a warning by its id.
    pub fn warning(&self, id: &str) -> Result<Option<Warning>> {
        self.one("SELECT content FROM cap_warnings WHERE id = ?1", [id], |row| from_json(row, 0))
    }

    /// Returns true if a message has replaced or cancelled the one with this id.
    pub fn is_warning_referenced(&self, id: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM cap_references WHERE id = ?1", [id], |_| Ok(()))?.is_some())
    }

    /// Returns at most `limit` messages of all sources before a position, newest first.
    pub fn warnings(&self, before: Position, limit: usize) -> Result<Vec<(Position, Warning)>> {
        let sql = "SELECT pos, content FROM cap_warnings WHERE pos < ?1 ORDER BY pos DESC LIMIT ?2";
        self.all(sql, (before.0, limit), |row| Ok((Position(row.get(0)?), from_json(row, 1)?)))
    }

    /// Returns at most `limit` valid warnings of a source that wait for an officer, the most serious first.
    pub fn waiting_warnings(&self, source: &str, now: TimestampMs, limit: usize) -> Result<Vec<Warning>> {
        let sql = "SELECT content FROM cap_warnings INDEXED BY cap_warnings_by_state WHERE source = ?1 \
                   AND state = ?2 AND expires > ?3 ORDER BY severity DESC, pos DESC LIMIT ?4";
        self.all(sql, (source, WarningState::Waiting as u8, now, limit), |row| from_json(row, 0))
    }

    /// Returns the oldest `limit` messages of a source in one state that were not processed in it.
    pub fn unprocessed_warnings(
        &self,
        source: &str,
        state: WarningState,
        limit: usize,
    ) -> Result<Vec<Warning>> {
        let sql = "SELECT content FROM cap_warnings INDEXED BY cap_warnings_unprocessed WHERE processed = 0 \
                   AND source = ?1 AND state = ?2 ORDER BY pos LIMIT ?3";
        self.all(sql, (source, state as u8, limit), |row| from_json(row, 0))
    }

    /// Counts the messages of a source since a time, and those of them that a rule released.
    pub fn warning_counts(&self, source: &str, since: TimestampMs) -> Result<(u32, u32)> {
        let sql =
            "SELECT count(*), coalesce(sum(automatic), 0) FROM cap_warnings WHERE source = ?1 AND time > ?2";
        Ok(self.one(sql, (source, since), |row| Ok((row.get(0)?, row.get(1)?)))?.unwrap_or_default())
    }
}

pub(in crate::index) fn apply_cap(write: &Write<'_>, fact: &CapFact) -> Result<()> {
    let subject = write.subject;
    match fact {
        CapFact::Saved(source, grant) => write.run(
            "INSERT OR REPLACE INTO cap_sources VALUES (?1, ?2, ?3, NULL)",
            (subject, to_json(source)?, to_json(grant)?),
        )?,
        CapFact::Deleted {} => {
            write.run("DELETE FROM cap_warnings WHERE source = ?1", [subject])?;
            write.run("DELETE FROM cap_sources WHERE id = ?1", [subject])?
        }
        CapFact::FeedChecked(error) => {
            write.run("UPDATE cap_sources SET error = ?2 WHERE id = ?1", (subject, error))?
        }
        CapFact::Received(warning, references) => {
            let oldest = write.time.saturating_sub(HISTORY_MS);
            write.run("DELETE FROM cap_warnings WHERE source = ?1 AND time < ?2", (subject, oldest))?;
            write.run("DELETE FROM cap_references WHERE time < ?1", [oldest])?;
            for id in references {
                write.run("INSERT OR REPLACE INTO cap_references VALUES (?1, ?2)", (id, write.time))?;
            }
            write.run(
                "INSERT OR REPLACE INTO cap_warnings VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, 0, ?9)",
                (
                    &warning.id,
                    subject,
                    write.pos.0,
                    write.time,
                    warning.expires_at,
                    warning.severity as u8,
                    warning.state as u8,
                    warning.state == WarningState::Released,
                    to_json(warning)?,
                ),
            )?
        }
        CapFact::StateChanged(id, state) => {
            let Some(warning) = write.reader().warning(id)? else { return Ok(()) };
            write.run(
                "UPDATE cap_warnings SET state = ?2, processed = 0, content = ?3 WHERE id = ?1",
                (id, *state as u8, to_json(&Warning { state: *state, ..warning })?),
            )?
        }
        CapFact::Processed(id, state) => write
            .run("UPDATE cap_warnings SET processed = 1 WHERE id = ?1 AND state = ?2", (id, *state as u8))?,
    };
    Ok(())
}
