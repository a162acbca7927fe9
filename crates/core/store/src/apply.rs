//! Applies records to the derived tables.

use alphorn_model::{Aggregate, Record, Seq};
use rusqlite::{Connection, OptionalExtension as _};

use crate::{Reader, Result, index, transaction_filter::TransactionFilter};

/// Returns the last accepted record of an aggregate.
pub(crate) fn head(connection: &Connection, aggregate: &Aggregate) -> Result<Seq> {
    let last: Option<Seq> = connection
        .prepare_cached("SELECT seq FROM aggregates WHERE key = ?1")?
        .query_row([aggregate.key()], |row| row.get(0))
        .optional()?;
    Ok(last.unwrap_or(0))
}

/// Returns true if the precondition of a record is met, and no hold or class has overtaken it.
pub(crate) fn precondition_holds(connection: &Connection, record: &Record) -> Result<bool> {
    if let Some(expected) = record.prev
        && head(connection, &record.aggregate)? != expected
    {
        return Ok(false);
    }
    Reader::new(connection, None).respects_protection(record)
}

/// Updates the derived tables with an accepted record.
pub(crate) fn derive(
    connection: &Connection,
    seq: Seq,
    record: &Record,
    transactions: Option<&TransactionFilter>,
) -> Result<()> {
    connection
        .prepare_cached(
            "INSERT INTO aggregates VALUES (?1, ?2) ON CONFLICT (key) DO UPDATE SET seq = excluded.seq",
        )?
        .execute((record.aggregate.key(), seq))?;
    index::apply(connection, seq, record, transactions)?;
    index::privacy::add_record(connection, seq, record, true)?;
    index::search::index_pending(connection, seq)
}

/// Marks a record as rejected.
pub(crate) fn mark_rejected(connection: &Connection, seq: Seq, record: &Record) -> Result<()> {
    connection.prepare_cached("INSERT INTO voids VALUES (?1)")?.execute([seq])?;
    index::privacy::add_record(connection, seq, record, false)?;
    index::search::index_pending(connection, seq)
}

/// Applies a record of the log table again. Rejected records are rejected again.
pub(crate) fn replay(connection: &Connection, seq: Seq, record: &Record) -> Result<()> {
    if precondition_holds(connection, record)? {
        derive(connection, seq, record, None)
    } else {
        mark_rejected(connection, seq, record)
    }
}
