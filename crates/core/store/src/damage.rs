//! Tells damage of the database from other errors, and remembers it.

use std::sync::OnceLock;

use rusqlite::{Connection, ErrorCode, ffi};

use crate::{Result, StoreError};

/// The extended result codes of SQLite for a sector that cannot be read.
const UNREADABLE: [i32; 2] = [ffi::SQLITE_IOERR_READ, ffi::SQLITE_IOERR_CORRUPTFS];

impl StoreError {
    /// Returns true if the database has lost or changed something, so that repeating the operation cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        match self {
            Self::Damaged(_) | Self::Record { .. } => true,
            Self::Sqlite(rusqlite::Error::SqliteFailure(failure, _)) => {
                matches!(failure.code, ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase)
                    || UNREADABLE.contains(&failure.extended_code.get())
            }
            _ => false,
        }
    }

    /// For fixed statements about a database that may be damaged. A changed name of a table or a changed type of a value
    /// looks like an error of the program.
    pub(crate) fn suspecting_damage(self) -> Self {
        let Self::Sqlite(error) = &self else { return self };

        let is_of_the_machine = error.sqlite_error_code().is_some_and(|code| {
            !matches!(code, ErrorCode::Unknown | ErrorCode::ConstraintViolation | ErrorCode::TypeMismatch)
        });
        if is_of_the_machine && !self.is_damage() { self } else { Self::Damaged(format!("SQLite: {error}")) }
    }
}

/// The first damage that was noticed in an open store.
#[derive(Default)]
pub(crate) struct KnownDamage(OnceLock<String>);

impl KnownDamage {
    pub(crate) fn get(&self) -> Option<&str> {
        self.0.get().map(String::as_str)
    }

    pub(crate) fn note_error(&self, error: &StoreError) {
        if error.is_damage() && self.0.set(error.to_string()).is_ok() {
            tracing::error!(%error, "the database is damaged");
        }
    }
}

/// Reads all pages of a table and its indexes, and compares the indexes with the rows.
pub(crate) fn check_table(connection: &Connection, table: &str) -> Result<()> {
    let sql = format!("PRAGMA integrity_check(\"{}\")", table.replace('"', "\"\""));
    let result = connection.query_row(&sql, [], |row| row.get::<_, String>(0));

    let fault = match result.map_err(|error| StoreError::from(error).suspecting_damage()) {
        Ok(result) if result == "ok" => return Ok(()),
        Ok(fault) | Err(StoreError::Damaged(fault)) => fault,
        Err(error) => return Err(error),
    };

    // The first line can be a heading.
    let fault = fault.lines().find(|line| !line.starts_with("***")).unwrap_or_default();
    Err(StoreError::Damaged(format!("table {table} is damaged: {fault}")))
}
