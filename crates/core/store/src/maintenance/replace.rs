//! Replaces the database by a new file. Until the last step, a failure or a kill leaves the old one as it was.

use std::{
    fs::{self, File},
    io::ErrorKind,
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
};

use alphorn_model::Seq;
use rusqlite::Connection;

use super::{discard, fresh_copy::write_copy, remove_database};
use crate::{Result, connection::open_for_maintenance};

/// The extensions of new files while they are written.
const UNFINISHED: [&str; 4] = ["vacuum", "rebuild", "repair", "salvage"];

/// Removes what an interrupted command has left next to the database.
pub fn remove_leftovers(path: &Path) {
    UNFINISHED.iter().for_each(|extension| discard(&path.with_extension(extension)));
}

/// Replaces the database at `path` by one whose tables are derived again. No server may be using it.
///
/// # Errors
/// [Damage](crate::StoreError::is_damage) of the log, or if the disk fails.
pub fn rebuild_at(path: &Path, progress: impl FnMut(Seq, Seq)) -> Result<()> {
    let copy = path.with_extension("rebuild");
    write_copy(path, &copy, None, false, progress)?;

    replace(path, &copy).inspect_err(|_| discard(&copy))
}

/// Replaces the database at `path` by a copy without unused space, in which SQLite can leave parts of deleted rows. No
/// server may be using it.
///
/// # Errors
/// If the database or the disk fails.
pub fn vacuum_at(path: &Path) -> Result<()> {
    let copy = path.with_extension("vacuum");
    remove_database(&copy)?;
    let file = File::options().write(true).create_new(true).mode(0o600).open(&copy)?;

    let vacuumed = open_for_maintenance(path)?.execute("VACUUM INTO ?1", [copy.to_string_lossy()]);
    vacuumed.inspect_err(|_| discard(&copy))?;
    file.sync_all()?;

    replace(path, &copy)
}

fn replace(path: &Path, new: &Path) -> Result<()> {
    // This empties the write-ahead log, which would be applied to the new file. It fails if another connection is open.
    Connection::open(path)?.execute_batch("PRAGMA journal_mode = DELETE")?;

    rename(new, path)
}

/// Replaces a damaged database, which SQLite may be unable to open, and keeps it under the name `kept`.
///
/// # Errors
/// If the disk fails.
pub fn replace_keeping(path: &Path, new: &Path, kept: &Path) -> Result<()> {
    Connection::open(new)?.execute_batch("PRAGMA journal_mode = DELETE")?;
    File::open(new)?.sync_all()?;

    // Without a database at `path`, a server would begin an empty one.
    fs::hard_link(path, kept).or_else(|_| fs::copy(path, kept).map(drop))?;

    // If SQLite can still do this, the old file is complete without its write-ahead log.
    drop(Connection::open(path).and_then(|old| old.execute_batch("PRAGMA wal_checkpoint(FULL)")));
    for suffix in ["-wal", "-shm"] {
        match fs::rename(with_suffix(path, suffix), with_suffix(kept, suffix)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
    }

    rename(new, path)
}

fn rename(new: &Path, path: &Path) -> Result<()> {
    fs::rename(new, path)?;

    Ok(File::open(path.parent().unwrap_or(path))?.sync_all()?)
}

pub(super) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);

    name.into()
}
