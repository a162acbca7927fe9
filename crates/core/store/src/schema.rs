//! The tables of the database and their version.

mod indexes;
pub(crate) mod layout;
mod tables;

use rusqlite::{Connection, config::DbConfig};

use crate::{Result, Schema, TableSet, table_set};

/// Returns the definitions of the store's own tables, and then those of the features.
pub(crate) fn all() -> impl Iterator<Item = Schema> {
    let own = Schema {
        tables: tables::DERIVED,
        with_row_id: tables::WITH_ROW_ID,
        personal: tables::PERSONAL,
        indexes: indexes::INDEXES,
    };
    std::iter::once(own).chain(table_set::all().map(TableSet::schema))
}

/// Tables that are not derived: the log itself, the original hashes of records whose contents expired, the records
/// that compaction examines again, and data about this database.
pub(crate) const PRIMARY: &str = "
CREATE TABLE IF NOT EXISTS meta (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS log (seq INTEGER PRIMARY KEY, body BLOB NOT NULL);
CREATE TABLE IF NOT EXISTS spent (seq INTEGER PRIMARY KEY, hash BLOB NOT NULL);
CREATE TABLE IF NOT EXISTS local_survivors (seq INTEGER PRIMARY KEY);
";

/// The table of rooms. It is derived, too, and has a row id that other tables use.
const ROOMS: &str = "
CREATE TABLE IF NOT EXISTS rooms (
  nid INTEGER PRIMARY KEY, room_id TEXT NOT NULL UNIQUE, version TEXT NOT NULL, head INTEGER NOT NULL,
  bumped INTEGER NOT NULL DEFAULT 0, joined INTEGER NOT NULL DEFAULT 0, invited INTEGER NOT NULL DEFAULT 0, public INTEGER NOT NULL DEFAULT 0,
  open INTEGER NOT NULL DEFAULT 0, created_at INTEGER NOT NULL, closed INTEGER NOT NULL DEFAULT 0,
  lifetime INTEGER, oldest INTEGER, expired INTEGER NOT NULL DEFAULT 0, purge INTEGER NOT NULL DEFAULT 0,
  sticky_until INTEGER NOT NULL DEFAULT 0, class TEXT, destroy_from INTEGER NOT NULL DEFAULT 0, purged INTEGER
);
";

/// The full-text index. It does not contain the texts, which are in the log. `index/search.rs` creates the tokens.
const SEARCH: &str = "
CREATE VIRTUAL TABLE IF NOT EXISTS search USING fts5(
  body, name, topic, content='', contentless_delete=1, tokenize=\"ascii tokenchars '_'\"
);
";

/// Creates missing derived tables.
pub(crate) fn create_derived(connection: &Connection) -> Result<()> {
    connection.execute_batch(ROOMS)?;
    for schema in all() {
        for (name, columns) in schema.tables {
            let rowid = if schema.with_row_id.contains(name) { "" } else { "WITHOUT ROWID" };
            connection.execute_batch(&format!("CREATE TABLE IF NOT EXISTS {name} ({columns}) {rowid};"))?;
        }
        connection.execute_batch(schema.indexes)?;
    }
    connection.execute_batch(SEARCH)?;
    layout::create_simulated(connection)
}

/// Creates an empty temporary table with the name, columns and indexes of a derived one.
pub(crate) fn create_temporary(connection: &Connection, table: &str) -> Result<()> {
    let sql = "SELECT replace(replace(sql, 'CREATE TABLE ', 'CREATE TABLE temp.'), ' INDEX ', ' INDEX temp.') \
               FROM main.sqlite_schema WHERE tbl_name = ?1 AND sql IS NOT NULL ORDER BY type DESC";
    let statements: Vec<String> =
        connection.prepare(sql)?.query_map([table], |row| row.get(0))?.collect::<rusqlite::Result<_>>()?;
    Ok(connection.execute_batch(&statements.join(";"))?)
}

/// Prevents SQLite from planning a prepared statement again whenever another number is bound to its LIMIT.
pub(crate) fn fix_query_plans(connection: &Connection) -> Result<()> {
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
    Ok(())
}

/// Optimises the writing connection for a kind of load.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteMode {
    /// Normal operation.
    Steady,
    /// Applying a large part of the log. More pages are cached, so that each is written less often.
    Bulk,
}

/// Sets the write mode of a connection.
pub(crate) fn set_write_mode(connection: &Connection, mode: WriteMode) -> Result<()> {
    connection.execute_batch(match mode {
        WriteMode::Steady => {
            "PRAGMA wal_autocheckpoint = 8000; PRAGMA cache_size = -8000; PRAGMA shrink_memory;"
        }
        WriteMode::Bulk => "PRAGMA wal_autocheckpoint = 96000; PRAGMA cache_size = -192000;",
    })?;
    Ok(())
}

/// Returns a hash of the definitions of all derived tables. If one changes, the tables are migrated automatically.
pub(crate) fn fingerprint() -> String {
    use sha2::{Digest as _, Sha256};
    let mut hash = Sha256::new_with_prefix(ROOMS);
    for schema in all() {
        for (name, columns) in schema.tables {
            hash.update(name);
            hash.update(columns);
        }
        schema.with_row_id.iter().chain(schema.personal).for_each(|name| hash.update(name));
    }
    hash.update(SEARCH);
    // The data map decides the rows of `person_facts`.
    for one in alphorn_model::data_map::DECLARATIONS.iter().filter(|one| !one.people.is_empty()) {
        let category = one.category.map_or(0, |category| category as u8);
        hash.update(format!("{} {category} {} {}", one.kind, one.people, one.erased.is_empty()));
    }
    hex::encode(&hash.finalize()[..8])
}
