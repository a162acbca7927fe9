//! Applies records to the derived tables.

use alphorn_model::{Aggregate, Record, Seq};
use rusqlite::{Connection, OptionalExtension as _};

use crate::{Reader, Result, gaps::is_blank, index, transaction_filter::TransactionFilter};

/// Returns the last accepted record of an aggregate.
pub(crate) fn head(connection: &Connection, aggregate: &Aggregate) -> Result<Seq> {
    let last: Option<Seq> = connection
        .prepare_cached("SELECT seq FROM aggregates WHERE key = ?1")?
        .query_row([aggregate.key()], |row| row.get(0))
        .optional()?;
    Ok(last.unwrap_or(0))
}

/// Returns true if the precondition of a record is met, and no hold or class has overtaken it.
pub(crate) fn precondition_holds(connection: &Connection, seq: Seq, record: &Record) -> Result<bool> {
    let reader = Reader::new(connection, None);
    if let Some(expected) = record.prev {
        let head = head(connection, &record.aggregate)?;
        // Compaction never removes the last record of an aggregate, so this only happens when a log is applied again.
        let was_removed = (head + 1..seq).contains(&expected)
            && reader.record(expected)?.is_none_or(|found| is_blank(&found));
        if head != expected && !was_removed {
            return Ok(false);
        }
    }
    reader.respects_protection(record)
}

/// Updates the derived tables with an accepted record.
pub(crate) fn derive(
    connection: &Connection,
    seq: Seq,
    record: &Record,
    transactions: Option<&TransactionFilter>,
) -> Result<()> {
    if is_blank(record) {
        return pass_gap(connection, seq - 1, seq);
    }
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

/// Does the periodic work that was due at the removed records in `(after, up_to]`.
pub(crate) fn pass_gap(connection: &Connection, after: Seq, up_to: Seq) -> Result<()> {
    let due = |period: Seq| Some(up_to - up_to % period).filter(|seq| *seq > after);
    if due(index::privacy::pending::RECORDS_PER_BATCH).is_some() {
        index::privacy::pending::file(connection)?;
    }
    due(index::search::RECORDS_PER_SEGMENT)
        .map_or(Ok(()), |seq| index::search::index_pending(connection, seq))
}

/// Applies a record of the log table again. Rejected records are rejected again.
pub(crate) fn replay(connection: &Connection, seq: Seq, record: &Record) -> Result<()> {
    if precondition_holds(connection, seq, record)? {
        derive(connection, seq, record, None)
    } else {
        mark_rejected(connection, seq, record)
    }
}
