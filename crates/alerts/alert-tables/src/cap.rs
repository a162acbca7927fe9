//! CAP sources and their warnings.

use alphorn_model::{
    TimestampMs,
    cap::{CapSource, Warning, WarningState},
    fact::CapFact,
    integration::SourceGrant,
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{self, from_json, to_json},
};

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

fn stored(row: &sql::Row<'_>) -> sql::Result<StoredCapSource> {
    Ok(StoredCapSource {
        id: row.get(0)?,
        source: from_json(row, 1)?,
        grant: from_json(row, 2)?,
        error: row.get(3)?,
    })
}

/// Queries about sources of warnings.
#[easy_ext::ext(CapQueries)]
pub impl Reader<'_> {
    /// Returns a CAP source by its id.
    fn cap_source(&self, id: &str) -> Result<Option<StoredCapSource>> {
        self.one("SELECT id, source, permission, error FROM cap_sources WHERE id = ?1", [id], stored)
    }

    /// Returns all CAP sources, ordered by id. Their number is limited where they are created.
    fn cap_sources(&self) -> Result<Vec<StoredCapSource>> {
        self.all("SELECT id, source, permission, error FROM cap_sources ORDER BY id", [], stored)
    }

    /// Returns a warning by its id.
    fn warning(&self, id: &str) -> Result<Option<Warning>> {
        self.one("SELECT content FROM cap_warnings WHERE id = ?1", [id], |row| from_json(row, 0))
    }
}

pub(crate) fn apply_cap(write: &Write<'_>, fact: &CapFact) -> Result<()> {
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
