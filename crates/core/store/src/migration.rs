//! Gives the tables of another release the layout of this one (`docs/decisions/0134-an-upgrade-keeps-unchanged-tables.md`).
//! The result is always that of a rebuild, which is also what happens if no shorter way is known.

mod convert;
mod previous_release;

use std::path::Path;

use rusqlite::Connection;

use crate::{
    Result,
    progress::{Reporter, Task},
    rebuild::{change_tables, rebuild},
    schema,
};

/// `layout` is the format and the fingerprint of the tables, if they are complete.
pub(crate) fn migrate(connection: &Connection, path: &Path, layout: Option<(u32, &str)>) -> Result<()> {
    if layout == Some(previous_release::LAYOUT) {
        match change_tables(connection, || upgrade(connection, path)) {
            Ok(()) => return Ok(()),
            Err(error) => tracing::warn!(%error, "could not keep the unchanged tables"),
        }
    }
    tracing::info!(
        to = schema::layout::format_version(),
        "store schema changed: rebuilding tables from the log"
    );
    let mut reporter = Reporter::begin(path, Task::RebuildTables);
    rebuild(connection, |done, all| reporter.show(done, all))
}

fn upgrade(connection: &Connection, path: &Path) -> Result<()> {
    convert::convert(connection, Reporter::begin(path, Task::ConvertTables))?;
    previous_release::upgrade(connection, Reporter::begin(path, Task::UpgradeTables))
}
