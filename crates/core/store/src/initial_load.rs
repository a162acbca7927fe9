//! The initial load of a node's store from the cluster's log. Until it is finished, the database is written without
//! journal or fsync. If it is interrupted, it starts over, because a marker file next to the database remains.

use std::{
    fs::File,
    path::{Path, PathBuf},
};

use rusqlite::{Connection, ErrorCode};

use crate::Result;

/// The suffix of the marker file.
pub(crate) const SUFFIX: &str = ".filling";

/// An initial load in progress.
#[derive(Debug)]
pub(crate) struct InitialLoad {
    marker: PathBuf,
}

/// Returns the path of a database's marker file.
pub(crate) fn marker(database: &Path) -> PathBuf {
    let mut name = database.as_os_str().to_owned();
    name.push(SUFFIX);
    PathBuf::from(name)
}

/// Returns true if the initial load of a database was started and not finished.
pub(crate) fn is_unfinished(database: &Path) -> bool {
    marker(database).exists()
}

impl InitialLoad {
    /// Creates the marker file of a new database.
    pub(crate) fn begin(database: &Path) -> Result<Self> {
        let marker = marker(database);
        File::create(&marker)?.sync_all()?;
        sync_folder(&marker)?;
        Ok(Self { marker })
    }

    /// Flushes the database, enables its journal, and removes the marker file. Must be called outside of a transaction.
    /// Returns itself if a reader prevents that; the caller then retries later.
    pub(crate) fn finish(self, connection: &Connection) -> Result<Option<Self>> {
        let mode = connection.query_row("PRAGMA journal_mode = WAL", [], |row| row.get::<_, String>(0));
        match mode {
            Ok(mode) if mode == "wal" => {}
            Err(error) if error.sqlite_error_code() != Some(ErrorCode::DatabaseBusy) => {
                return Err(error.into());
            }
            _ => return Ok(Some(self)),
        }
        // A checkpoint flushes the database only if there is something to write.
        connection.execute_batch(
            "PRAGMA synchronous = NORMAL; INSERT OR REPLACE INTO meta VALUES ('filled', '1');",
        )?;
        let (pages, done): (i64, i64) =
            connection
                .query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |row| Ok((row.get(1)?, row.get(2)?)))?;
        if pages != done {
            return Ok(Some(self));
        }
        std::fs::remove_file(&self.marker)?;
        sync_folder(&self.marker)?;
        Ok(None)
    }
}

fn sync_folder(path: &Path) -> Result<()> {
    if let Some(folder) = path.parent() {
        File::open(folder)?.sync_all()?;
    }
    Ok(())
}
