//! The layout of the derived tables. A program that finds another layout, whether older or newer, migrates the tables.

use alphorn_model::release;
use rusqlite::Connection;

use super::PRIMARY;
use crate::Result;

/// The version of the tables. Changed definitions of tables are noticed without it. Raise it if indexes change, or the
/// same facts result in other rows.
const FORMAT_VERSION: u32 = 12;

/// Tables that a later release adds and that are not derived have this prefix, so that this release preserves them.
const PRESERVED_PREFIX: &str = "local_";

/// The version of the tables of this program.
#[must_use]
pub fn format_version() -> u32 {
    FORMAT_VERSION + u32::from(release::simulates_next())
}

/// Adds the tables of the simulated next release. The trigger refers to a table that this release does not know.
pub(super) fn create_simulated(connection: &Connection) -> Result<()> {
    if release::simulates_next() {
        connection.execute_batch(
            "CREATE TABLE IF NOT EXISTS next_arrivals (pos INTEGER PRIMARY KEY);
             CREATE VIRTUAL TABLE IF NOT EXISTS next_search USING fts5(body);
             CREATE TRIGGER IF NOT EXISTS next_arrival AFTER INSERT ON timeline
             BEGIN INSERT OR IGNORE INTO next_arrivals VALUES (new.pos); END;",
        )?;
    }
    Ok(())
}

/// Drops all derived tables, including those that only another release knows.
pub(crate) fn drop_derived(connection: &Connection) -> Result<()> {
    // A virtual table is dropped before the tables in which it stores its data.
    let sql = "SELECT type, name FROM sqlite_schema WHERE type != 'index' AND name NOT LIKE 'sqlite%' \
               ORDER BY type = 'table', sql NOT LIKE 'CREATE VIRTUAL%'";
    let objects: Vec<(String, String)> = connection
        .prepare(sql)?
        .query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?
        .collect::<rusqlite::Result<_>>()?;
    for (kind, name) in objects {
        if !PRIMARY.contains(&format!(" EXISTS {name} (")) && !name.starts_with(PRESERVED_PREFIX) {
            connection.execute_batch(&format!("DROP {kind} IF EXISTS \"{name}\""))?;
        }
    }
    Ok(())
}
