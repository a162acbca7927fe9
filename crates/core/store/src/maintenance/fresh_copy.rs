//! Writes a new database from the log of another one. Every record is verified on the way, and the tables are derived again, so
//! the copy cannot inherit damage. Rebuilds, checks and snapshots all begin with it.

use std::{fs::File, os::unix::fs::OpenOptionsExt as _, path::Path};

use alphorn_model::{Digest, Seq};
use rusqlite::{Connection, params_from_iter, types::Value};
use sha2::{Digest as _, Sha256};

use super::{discard, remove_database, table_hashes::TableHashes};
use crate::{
    Reader, Result, StoreError,
    body::Body,
    connection::open_reader,
    damage::check_table,
    digest::DIGEST,
    horizon::{Horizon, chain_hash},
    reader::decode,
    rebuild::{derive_tables, mark_layout},
    schema,
};

/// The keys of `meta` that describe the derived tables, or follow from the log.
const DERIVED_KEYS: &str =
    "'format', 'tables', 'rebuilding', 'feature_level', 'search_compaction', 'write_check'";

/// A record, and the digest of the log up to it.
pub type LogEnd = (Seq, Digest);

/// A copy whose log is verified, and whose tables follow from it.
#[derive(Debug)]
pub struct VerifiedCopy {
    /// Where its log ends.
    pub end: LogEnd,
    /// How the tables of the original differ.
    pub differences: Vec<String>,
}

/// Writes a verified copy of a database that a server may be using. `known` is a digest that its log had earlier.
///
/// # Errors
/// [Damage](StoreError::is_damage) of the log, or if one of the files fails. No copy remains then.
pub fn copy_verified(from: &Path, to: &Path, known: Option<LogEnd>) -> Result<VerifiedCopy> {
    write_copy(from, to, known, true, |_, _| {})
}

/// Verifies the log of a database. `known` is a digest that it had earlier.
///
/// # Errors
/// [Damage](StoreError::is_damage) of the log, or if the database fails.
pub fn verify_log_at(path: &Path, known: Option<LogEnd>) -> Result<LogEnd> {
    let verify = || read_log(&begin_reading(path)?, known, |_, _, _| Ok(()));

    verify().map_err(StoreError::suspecting_damage)
}

pub(super) fn write_copy(
    from: &Path,
    to: &Path,
    known: Option<LogEnd>,
    compares_tables: bool,
    progress: impl FnMut(Seq, Seq),
) -> Result<VerifiedCopy> {
    let write = || {
        let (file, copy) = create(to)?;

        // The original is read in one short transaction, which must not last while the tables are derived.
        let read = || {
            let original = begin_reading(from)?;
            let end = copy_log(&original, &copy, known)?;
            Ok((end, compares_tables.then(|| TableHashes::of(&original)).transpose()?))
        };
        let (end, hashes) = read().map_err(StoreError::suspecting_damage)?;

        derive_tables(&copy, progress)?;
        mark_layout(&copy)?;
        let differences = match hashes {
            Some(hashes) => hashes.differences(&TableHashes::of(&copy)?),
            None => Vec::new(),
        };

        drop(copy);
        file.sync_all()?;
        Ok(VerifiedCopy { end, differences })
    };

    write().inspect_err(|_| discard(to))
}

fn begin_reading(path: &Path) -> Result<Connection> {
    let connection = open_reader(path)?;
    connection.execute_batch("BEGIN")?;

    Ok(connection)
}

/// Creates an empty database that only its owner can read. It has no journal, and is flushed through the returned file.
pub(super) fn create(path: &Path) -> Result<(File, Connection)> {
    remove_database(path)?;
    let file = File::options().write(true).create_new(true).mode(0o600).open(path)?;

    let connection = Connection::open(path)?;
    connection.execute_batch(
        "PRAGMA page_size = 4096; PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA secure_delete = ON; \
         PRAGMA temp_store = MEMORY; PRAGMA cache_size = -64000;",
    )?;
    connection.set_prepared_statement_cache_capacity(200);
    schema::fix_query_plans(&connection)?;
    connection.execute_batch(schema::PRIMARY)?;

    Ok((file, connection))
}

/// Copies the tables that are not derived.
fn copy_log(from: &Connection, to: &Connection, known: Option<LogEnd>) -> Result<LogEnd> {
    let transaction = to.unchecked_transaction()?;

    let mut insert = to.prepare("INSERT INTO log VALUES (?1, ?2)")?;
    let end = read_log(from, known, |seq, body, is_compacted| {
        insert.execute((seq, &body.0))?;
        if is_compacted { note_survivor(to, seq, body) } else { Ok(()) }
    })?;

    copy_rows(from, to, "spent", "")?;
    copy_rows(from, to, "meta", &format!("WHERE key NOT IN ({DERIVED_KEYS})"))?;

    // A later release may have added these.
    let sql = "SELECT name, sql FROM sqlite_schema WHERE type = 'table' AND name GLOB 'local_*' \
               AND name != 'local_survivors'";
    for (table, definition) in
        Reader::new(from, None).all(sql, [], |row| <(String, String)>::try_from(row))?
    {
        to.execute_batch(&definition)?;
        copy_rows(from, to, &table, "")?;
    }

    transaction.commit()?;
    Ok(end)
}

/// Lets compaction examine a record again, unless it has deflated it, which it does with those that always stay.
pub(super) fn note_survivor(connection: &Connection, seq: Seq, body: &Body) -> Result<()> {
    if !body.is_deflated() {
        connection.prepare_cached("INSERT OR IGNORE INTO local_survivors VALUES (?1)")?.execute([seq])?;
    }

    Ok(())
}

fn copy_rows(from: &Connection, to: &Connection, table: &str, condition: &str) -> Result<()> {
    let mut select = from.prepare(&format!("SELECT * FROM \"{table}\" {condition}"))?;
    let width = select.column_count();
    let mut insert =
        to.prepare(&format!("INSERT INTO \"{table}\" VALUES ({})", vec!["?"; width].join(", ")))?;

    let mut rows = select.query([])?;
    while let Some(row) = rows.next()? {
        let values: Vec<Value> = (0..width).map(|column| row.get(column)).collect::<rusqlite::Result<_>>()?;
        insert.execute(params_from_iter(values))?;
    }

    Ok(())
}

/// Verifies the log in every way that needs no other source. `each` also learns whether a record is in the compacted part.
fn read_log(
    connection: &Connection,
    known: Option<LogEnd>,
    mut each: impl FnMut(Seq, &Body, bool) -> Result<()>,
) -> Result<LogEnd> {
    let damaged = |why: &str| Err(StoreError::Damaged(why.to_owned()));
    let differs =
        |horizon: &Horizon, seq| known.is_some_and(|known| known.0 == seq && known.1 != horizon.digest);
    for table in ["meta", "spent", "log"] {
        check_table(connection, table)?;
    }

    let mut horizon = Horizon::read(connection)?;
    let mut has_changed = differs(&horizon, horizon.seq);
    let mut last = 0;
    let sql = "SELECT l.seq, l.body, s.hash FROM log l LEFT JOIN spent s ON s.seq = l.seq ORDER BY l.seq";
    let mut statement = connection.prepare(sql)?;
    let mut rows = statement.query([])?;
    while let Some(row) = rows.next()? {
        let (seq, body, original_hash): (Seq, Body, Option<Digest>) = row.try_into()?;
        if seq > last.max(horizon.seq) + 1 {
            return damaged(&format!("the log has a gap: record {seq} follows record {last}"));
        }

        let json = body.json(seq)?;
        if !body.has_checksum() {
            decode(seq, &json)?;
        }

        let hash = original_hash.unwrap_or_else(|| Sha256::digest(json).into());
        if seq <= horizon.seq {
            horizon.toggle(seq, &hash);
        } else {
            horizon.digest = chain_hash(&horizon.digest, seq, &hash);
            has_changed |= differs(&horizon, seq);
        }

        each(seq, &body, seq <= horizon.seq)?;
        last = seq;
    }

    if horizon.checksum != Digest::default() || last < horizon.seq {
        return damaged("a record in the compacted part of the log is missing or damaged");
    }
    let of_cluster = Reader::new(connection, None).meta(DIGEST)?;
    if of_cluster.as_ref().is_some_and(|stored| *stored != hex::encode(horizon.digest)) {
        return damaged("the log differs from the cluster's log");
    }
    // Another node may have backed up its damaged copy.
    if has_changed && of_cluster.is_some() {
        return Err(StoreError::Inconsistent("the backup differs from the cluster's log".to_owned()));
    }
    if has_changed {
        return damaged("the log differs from what was backed up");
    }

    Ok((last, horizon.digest))
}
