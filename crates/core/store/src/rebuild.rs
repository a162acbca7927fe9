//! Rebuilds the derived tables from the log.

use alphorn_model::{Record, Seq};
use rusqlite::Connection;

use crate::{
    Reader, Result,
    apply::{pass_gap, replay},
    schema::{self, WriteMode, layout},
};

/// Most records in memory during a rebuild.
pub(crate) const REBUILD_BATCH: usize = 2_000;

/// Bytes of records in one transaction of a rebuild. Large transactions write each page only once.
const TRANSACTION_BYTES: usize = 64 << 20;

/// Drops all derived tables and rebuilds them from the log. `progress` receives the number of processed records and of
/// all records.
pub(crate) fn rebuild(connection: &Connection, progress: impl FnMut(Seq, Seq)) -> Result<()> {
    change_tables(connection, || {
        layout::drop_derived(connection)?;
        schema::create_derived(connection)?;
        let mut last = 0;
        for_each_record(connection, progress, |seq, record| {
            pass_gap(connection, std::mem::replace(&mut last, seq), seq - 1)?;
            replay(connection, seq, &record)
        })
    })
}

/// Gives the tables the layout of this program. If `change` fails or is interrupted, the next start rebuilds them.
pub(crate) fn change_tables(connection: &Connection, change: impl FnOnce() -> Result<()>) -> Result<()> {
    schema::set_write_mode(connection, WriteMode::Bulk)?;
    connection.execute("INSERT OR REPLACE INTO meta VALUES ('rebuilding', '1')", [])?;
    change()?;
    schema::set_write_mode(connection, WriteMode::Steady)?;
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
            for (seq, record, body) in reader.bodies_after(done, REBUILD_BATCH)? {
                apply(seq, record)?;
                (done, bytes) = (seq, bytes + body.len());
            }
            progress(done, all);
        }
        transaction.commit()?;
    }
    Ok(())
}
