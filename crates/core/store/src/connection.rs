//! Opens connections to the database.

use std::path::Path;

use alphorn_model::release;
use rusqlite::{Connection, OpenFlags, OptionalExtension as _};

use crate::{
    Reader, Result, StoreError,
    migration::migrate,
    schema::{
        PRIMARY, WriteMode, create_derived, fingerprint, fix_query_plans, layout::format_version,
        set_write_mode,
    },
    table_set,
};

/// What survives a power failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Durability {
    /// All acknowledged writes.
    Acknowledged,
    /// A valid database, which may lack the latest writes.
    Consistent,
    /// Nothing, because this is the initial load ([`crate::initial_load`]).
    Nothing,
}

/// Opens the writing connection, and creates the database if it does not exist.
pub(crate) fn open_writer(path: &Path, durability: Durability) -> Result<Connection> {
    if !table_set::are_registered() {
        return Err(StoreError::TablesUnregistered);
    }
    let connection = Connection::open(path)?;
    connection.execute_batch(
        "PRAGMA page_size = 4096; PRAGMA temp_store = MEMORY; \
         PRAGMA journal_size_limit = 67108864; PRAGMA secure_delete = ON;",
    )?;
    connection.execute_batch(match durability {
        Durability::Acknowledged => "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;",
        Durability::Consistent => "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;",
        Durability::Nothing => "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;",
    })?;
    set_write_mode(&connection, WriteMode::Steady)?;
    fix_query_plans(&connection)?;
    connection.set_prepared_statement_cache_capacity(200);
    connection.busy_timeout(std::time::Duration::from_secs(10))?;
    connection.execute_batch(PRIMARY)?;
    check_version(&connection, path)?;
    create_derived(&connection)?;
    Ok(connection)
}

/// Opens a further connection that writes. A power failure may undo its latest transactions, but none of the writer's.
pub(crate) fn open_second_writer(path: &Path) -> Result<Connection> {
    let connection = Connection::open_with_flags(
        path,
        OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX,
    )?;
    connection.execute_batch("PRAGMA synchronous = NORMAL; PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY; PRAGMA wal_autocheckpoint = 0;")?;
    connection.set_prepared_statement_cache_capacity(50);
    fix_query_plans(&connection)?;
    Ok(connection)
}

/// Opens a connection for reading.
pub(crate) fn open_reader(path: &Path) -> Result<Connection> {
    let connection = Connection::open_with_flags(
        path,
        OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX,
    )?;
    connection
        .execute_batch("PRAGMA cache_size = -2000; PRAGMA temp_store = MEMORY; PRAGMA query_only = 1;")?;
    connection.busy_timeout(std::time::Duration::from_secs(10))?;
    connection.set_prepared_statement_cache_capacity(200);
    fix_query_plans(&connection)?;
    Ok(connection)
}

/// Opens the database for maintenance, without a running server.
pub(crate) fn open_for_maintenance(path: &Path) -> Result<Connection> {
    open_writer(path, Durability::Acknowledged)
}

/// Executes a statement without parameters, which is parsed only once.
pub(crate) fn execute_cached(connection: &Connection, sql: &str) -> Result<()> {
    connection.prepare_cached(sql)?.execute([])?;
    Ok(())
}

/// Empties the write-ahead log, which has earlier versions of pages. Returns false if readers still use it: writes must
/// not wait for them for long.
pub(crate) fn truncate_wal(connection: &Connection) -> Result<bool> {
    connection.busy_timeout(std::time::Duration::from_millis(100))?;
    let is_busy = connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get::<_, bool>(0));
    connection.busy_timeout(std::time::Duration::from_secs(10))?;
    Ok(!is_busy?)
}

/// Checks that this program can read the log, and migrates the tables if they have another layout.
fn check_version(connection: &Connection, path: &Path) -> Result<()> {
    let found: Option<String> = connection
        .query_row("SELECT value FROM meta WHERE key = 'format'", [], |row| row.get(0))
        .optional()?;
    let Some(found) = found else {
        connection.execute("INSERT INTO meta VALUES ('format', ?1)", [format_version().to_string()])?;
        connection.execute("INSERT INTO meta VALUES ('tables', ?1)", [fingerprint()])?;
        return Ok(());
    };
    let found: u32 =
        found.parse().map_err(|_| StoreError::Inconsistent(format!("format version {found:?}")))?;
    let level = Reader::new(connection, None).feature_level()?;
    if level > release::highest_level() {
        return Err(StoreError::Newer { level });
    }
    let interrupted: Option<String> = connection
        .query_row("SELECT value FROM meta WHERE key = 'rebuilding'", [], |row| row.get(0))
        .optional()?;
    let tables: Option<String> = connection
        .query_row("SELECT value FROM meta WHERE key = 'tables'", [], |row| row.get(0))
        .optional()?;
    if found != format_version() || interrupted.is_some() || tables != Some(fingerprint()) {
        migrate(
            connection,
            path,
            tables.as_deref().filter(|_| interrupted.is_none()).map(|tables| (found, tables)),
        )?;
    }
    Ok(())
}
