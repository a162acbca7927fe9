//! Rebuilds the derived tables from the log.

use alphorn_model::{Record, Seq, feature_level, release};
use rusqlite::Connection;

use crate::{
    Reader, Result, StoreError,
    apply::{pass_gap, replay},
    schema::{self, WriteMode, layout},
};

/// Most records in memory during a rebuild.
const REBUILD_BATCH: usize = 2_000;

/// Bytes of records in one transaction of a rebuild. Large transactions write each page only once.
const TRANSACTION_BYTES: usize = 64 << 20;

/// Drops all derived tables and rebuilds them from the log. `progress` receives the number of processed records and of
/// all records.
pub(crate) fn rebuild(connection: &Connection, progress: impl FnMut(Seq, Seq)) -> Result<()> {
    change_tables(connection, || {
        layout::drop_derived(connection)?;
        derive_tables(connection, progress)
    })
}

/// Creates the derived tables in a database that has only the log.
pub(crate) fn derive_tables(connection: &Connection, progress: impl FnMut(Seq, Seq)) -> Result<()> {
    schema::create_derived(connection)?;

    let mut last = 0;
    for_each_record(connection, progress, |seq, record| {
        refuse_newer(&record)?;
        pass_gap(connection, std::mem::replace(&mut last, seq), seq - 1)?;
        replay(connection, seq, &record)
    })
}

/// Later records could have facts that this program does not know.
pub(crate) fn refuse_newer(record: &Record) -> Result<()> {
    match feature_level::raised_by(record) {
        Some(level) if level > release::highest_level() => Err(StoreError::Newer { level }),
        _ => Ok(()),
    }
}

/// Gives the tables the layout of this program. If `change` fails or is interrupted, the next start rebuilds them.
pub(crate) fn change_tables(connection: &Connection, change: impl FnOnce() -> Result<()>) -> Result<()> {
    schema::set_write_mode(connection, WriteMode::Bulk)?;
    connection.execute("INSERT OR REPLACE INTO meta VALUES ('rebuilding', '1')", [])?;
    change()?;
    schema::set_write_mode(connection, WriteMode::Steady)?;
    mark_layout(connection)
}

/// Notes that the tables are complete, and have the layout of this program.
pub(crate) fn mark_layout(connection: &Connection) -> Result<()> {
    connection.execute(
        "INSERT OR REPLACE INTO meta VALUES ('format', ?1)",
        [layout::format_version().to_string()],
    )?;
    connection.execute("INSERT OR REPLACE INTO meta VALUES ('tables', ?1)", [schema::fingerprint()])?;
    // This is last. Otherwise another release could take these tables for its own after an interruption.
    connection.execute("DELETE FROM meta WHERE key = 'rebuilding'", [])?;
    Ok(())
}

/// Passes all records of the log to `apply`, many in each transaction.
pub(crate) fn for_each_record(
    connection: &Connection,
    mut progress: impl FnMut(Seq, Seq),
    mut apply: impl FnMut(Seq, Record) -> Result<()>,
) -> Result<()> {
    let reader = Reader::new(connection, None);
    let (all, mut done) = (reader.applied()?, 0);
    while done < all {
        let (transaction, mut bytes) = (connection.unchecked_transaction()?, 0);
        while done < all && bytes < TRANSACTION_BYTES {
            let batch = reader.bodies_after(done, REBUILD_BATCH)?;
            if batch.last().is_none_or(|last| last.0 <= done) {
                return Err(StoreError::Damaged(format!("the records after {done} cannot be read")));
            }
            for (seq, record, body) in batch {
                apply(seq, record)?;
                (done, bytes) = (seq, bytes + body.len());
            }
            progress(done, all);
        }
        transaction.commit()?;
    }
    Ok(())
}
