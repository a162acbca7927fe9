//! Maintenance of the database: rebuild, check, repair, backup and migration.

mod carving;
mod check;
mod fresh_copy;
mod mend;
mod replace;
mod replay;
mod snapshots;
mod table_hashes;

use std::path::Path;

use alphorn_model::{Record, Seq};
use bytes::Bytes;
use rusqlite::Connection;

pub use self::check::{CheckReport, check_at};
pub use self::fresh_copy::{LogEnd, VerifiedCopy, copy_verified, verify_log_at};
pub use self::mend::{Loss, LostRecord, mend};
pub use self::replace::{rebuild_at, remove_leftovers, replace_keeping, vacuum_at};
pub use self::replay::{RawRecord, append_at, count_emptied_at, digest_at};
pub use self::snapshots::{
    DatabaseProbe, discard, find_damage, find_damage_during, find_snapshot_problem, install_snapshot,
    probe_database, remove_unfinished, snapshot_digest,
};
pub use crate::digest::chain;
use crate::{
    Epoch, MediaRow, Reader, Result,
    connection::{open_for_maintenance, open_reader},
    digest::DIGEST,
    gaps,
    horizon::Horizon,
    initial_load,
};

/// Reads from the database at `path`, which a server may be using.
///
/// # Errors
/// If the database fails.
pub fn read_at<T>(path: &Path, read: impl FnOnce(&Reader<'_>) -> Result<T>) -> Result<T> {
    read(&Reader::new(&open_reader(path)?, None))
}

/// Migrates the tables of the database at `path` if another version created them. No server may be using it.
///
/// # Errors
/// If the database fails or a record cannot be read.
pub fn upgrade_at(path: &Path) -> Result<()> {
    open_for_maintenance(path).map(drop)
}

/// Returns the last record in the database at `path`, without changing it.
///
/// # Errors
/// If the database fails.
pub fn last_record_at(path: &Path) -> Result<Seq> {
    Reader::new(&open_reader(path)?, None).applied()
}

/// Returns the feature level of the log in the database at `path`, without changing it.
///
/// # Errors
/// If the database fails.
pub fn feature_level_at(path: &Path) -> Result<u32> {
    Reader::new(&open_reader(path)?, None).feature_level()
}

/// Returns the epochs of the log in the database at `path`. No server may be using it.
///
/// # Errors
/// If the database fails.
pub fn epochs_at(path: &Path) -> Result<Vec<Epoch>> {
    Reader::new(&open_for_maintenance(path)?, None).epochs()
}

/// Returns the signing keys that have replaced the first one in the database at `path`, which a server may be using.
///
/// # Errors
/// If the database fails.
pub fn own_keys_at(path: &Path) -> Result<Vec<alphorn_model::fact::OwnKey>> {
    Reader::new(&open_reader(path)?, None).own_keys()
}

/// Returns the settings that administrators have changed, also while the server runs.
pub fn settings_at(path: &Path) -> Result<serde_json::Map<String, serde_json::Value>> {
    Reader::new(&open_reader(path)?, None).settings()
}

/// The log as it was when this was opened. Parts that are read at different stages of a compaction would not fit together.
pub struct LogSnapshot {
    connection: Connection,
    /// The last record.
    pub last: Seq,
    /// The record up to which it is compacted.
    pub horizon: Seq,
}

impl LogSnapshot {
    /// Opens the database at `path`, which a server may be using.
    ///
    /// # Errors
    /// If the database fails.
    pub fn open(path: &Path) -> Result<Self> {
        let connection = open_reader(path)?;
        connection.execute_batch("BEGIN")?;
        let last = Reader::new(&connection, None).applied()?;
        let horizon = Horizon::read(&connection)?.seq;
        Ok(Self { connection, last, horizon })
    }

    /// Returns at most `limit` records after `after`, with their bytes. Those that compaction has removed are blank.
    ///
    /// # Errors
    /// If the database fails or a record cannot be read.
    pub fn records(&self, after: Seq, limit: usize) -> Result<Vec<(Seq, Record, Bytes)>> {
        gaps::filled(&self.connection, after, limit)
    }
}

/// The key in the `meta` table with the name of the cluster whose log the records are from.
const CLUSTER: &str = "cluster";

/// Returns the name of the cluster whose log the database at `path` copies. `None` if the database is the log itself.
///
/// # Errors
/// If the database fails.
pub fn cluster_at(path: &Path) -> Result<Option<String>> {
    Reader::new(&open_reader(path)?, None).meta(CLUSTER)
}

/// Sets the name of the cluster whose log the database at `path` copies. No server may be using it.
///
/// # Errors
/// If the database fails.
pub fn set_cluster_at(path: &Path, cluster: Option<&str>) -> Result<()> {
    let connection = open_for_maintenance(path)?;
    connection.execute_batch("BEGIN IMMEDIATE")?;
    // The log now starts from the present records, so only the checksum of its compacted part needs original hashes.
    connection.execute("DELETE FROM spent WHERE seq > ?1", [Horizon::read(&connection)?.seq])?;
    match cluster {
        Some(name) => connection.execute("INSERT OR REPLACE INTO meta VALUES (?1, ?2)", (CLUSTER, name))?,
        // A single server does not update the digest.
        None => connection.execute("DELETE FROM meta WHERE key IN (?1, ?2)", (CLUSTER, DIGEST))?,
    };
    Ok(connection.execute_batch("COMMIT")?)
}

/// Gives the database at `path` the digest of all its [records](LogSnapshot::records), including the blank ones. No server may be using it.
///
/// # Errors
/// If the database fails.
pub fn rebase_at(path: &Path) -> Result<()> {
    let connection = open_for_maintenance(path)?;
    connection.execute_batch("BEGIN IMMEDIATE; DELETE FROM spent")?;
    gaps::rebase(&connection)?;
    Ok(connection.execute_batch("COMMIT")?)
}

/// Returns the number of files in the database at `path`, including some that were deleted.
///
/// # Errors
/// If the database fails.
pub fn count_media_at(path: &Path) -> Result<u64> {
    Ok(open_reader(path)?.query_row("SELECT count(*) FROM media", [], |row| row.get(0))?)
}

/// Returns at most `limit` files after `id` in the database at `path`, in alphabetical order.
///
/// # Errors
/// If the database fails.
pub fn media_at(path: &Path, id: &str, limit: usize) -> Result<Vec<MediaRow>> {
    Reader::new(&open_reader(path)?, None).media_after(id, limit)
}

/// Returns the SHA-256 hash of the upload with a key in the media storage, from the database at `path`.
///
/// # Errors
/// If the database fails.
pub fn hash_of_object_at(path: &Path, object: &str) -> Result<Option<String>> {
    Reader::new(&open_reader(path)?, None).hash_of_object(object)
}

/// Returns a file in the database at `path`.
///
/// # Errors
/// If the database fails.
pub fn media_at_hash(path: &Path, id: &str) -> Result<Option<MediaRow>> {
    Reader::new(&open_reader(path)?, None).media_row_even_if_hidden(id)
}

/// Copies a consistent snapshot of the database. A server can write to it at the same time.
///
/// # Errors
/// If one of the files fails.
pub fn backup(from: &Path, to: &Path) -> Result<()> {
    use std::os::unix::fs::OpenOptionsExt as _;
    let source = open_reader(from)?;
    // The copy contains everything, and may be in a directory that others can read.
    let file = std::fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(to)?;
    let sql = "SELECT freelist_count * 3 > page_count FROM pragma_freelist_count, pragma_page_count";
    // Leaving out the space that compaction has freed takes longer for each byte, and fails on a damaged page.
    if let Some(name) = std::path::absolute(to)?.to_str()
        && source.query_row(sql, [], |row| row.get(0))?
    {
        source.execute_batch("PRAGMA query_only = 0")?;
        if source.execute("VACUUM INTO ?1", [name]).is_ok() {
            return Ok(file.sync_all()?);
        }
        file.set_len(0)?;
    }
    let mut target = Connection::open(to)?;
    {
        // All pages are copied in one step. A copy in several steps starts over whenever another connection writes.
        let backup = rusqlite::backup::Backup::new(&source, &mut target)?;
        backup.step(-1)?;
    }
    target.execute_batch("PRAGMA journal_mode = DELETE; PRAGMA wal_checkpoint;")?;
    drop(target);
    Ok(file.sync_all()?)
}

fn remove_database(path: &Path) -> Result<()> {
    // The marker file is removed last. While it exists, the remaining files are not used.
    for suffix in ["", "-wal", "-shm", "-journal", initial_load::SUFFIX] {
        let mut name = path.as_os_str().to_owned();
        name.push(suffix);
        match std::fs::remove_file(&name) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
    }
    Ok(())
}
