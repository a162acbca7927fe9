//! Gives the tables of another release the layout of this one (`docs/decisions/0134-an-upgrade-keeps-unchanged-tables.md`).
//! The result is always that of a rebuild, which is also what happens if no shorter way is known.

mod convert;
mod previous_release;

use std::path::Path;

use rusqlite::Connection;

use crate::{
    Result,
    progress::{Reporter, Task},
    rebuild::{change_tables, for_each_record, rebuild},
    schema,
};

/// The layout of the release with feature level 4. All of its rows stay as they are.
const LEVEL_4_LAYOUT: (u32, &str) = (10, "5a9f6ffdcad8f611");

/// `layout` is the format and the fingerprint of the tables, if they are complete.
pub(crate) fn migrate(connection: &Connection, path: &Path, layout: Option<(u32, &str)>) -> Result<()> {
    let shortcut: Option<fn(&Connection, &Path) -> Result<()>> = match layout {
        Some(previous_release::LAYOUT) => Some(upgrade),
        Some(LEVEL_4_LAYOUT) => Some(add_tables),
        _ => None,
    };
    if let Some(shortcut) = shortcut {
        match change_tables(connection, || shortcut(connection, path)) {
            Ok(()) => return Ok(()),
            Err(error) => tracing::warn!(%error, "could not keep the unchanged tables"),
        }
        drop_temporary(connection)?;
    }
    tracing::info!(
        to = schema::layout::format_version(),
        "store schema changed: rebuilding tables from the log"
    );
    let mut reporter = Reporter::begin(path, Task::RebuildTables);
    rebuild(connection, |done, all| reporter.show(done, all))
}

fn add_tables(connection: &Connection, path: &Path) -> Result<()> {
    convert::convert(connection, &[], Reporter::begin(path, Task::ConvertTables))
}

fn upgrade(connection: &Connection, path: &Path) -> Result<()> {
    convert::convert(connection, previous_release::REBUILT, Reporter::begin(path, Task::ConvertTables))?;
    // The usual code derives the rows. Empty tables in memory hide the others, which it must see as they were at each record.
    for table in schema::all().flat_map(|schema| schema.tables).map(|table| table.0).chain(["rooms"]) {
        if !previous_release::REBUILT.contains(&table) {
            schema::create_temporary(connection, table)?;
        }
    }
    connection.flush_prepared_statement_cache();
    let (mut replay, mut reporter) =
        (previous_release::Replay::new(connection)?, Reporter::begin(path, Task::UpgradeTables));
    for_each_record(
        connection,
        |done, all| reporter.show(done, all),
        |seq, record| replay.apply(seq, record),
    )?;
    drop_temporary(connection)?;
    replay.finish()
}

fn drop_temporary(connection: &Connection) -> Result<()> {
    connection.flush_prepared_statement_cache();
    // Changing this setting deletes all temporary tables.
    Ok(connection.execute_batch("PRAGMA temp_store = FILE; PRAGMA temp_store = MEMORY")?)
}
