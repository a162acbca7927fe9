//! Rebuilds the derived tables from the log.

use std::time::{Duration, Instant};

use alphorn_model::Seq;
use rusqlite::Connection;

use crate::{
    Reader, Result,
    apply::{pass_gap, replay},
    schema::{self, WriteMode, layout},
};

/// How often an upgrade logs its progress.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// Most records in memory during a rebuild.
pub(crate) const REBUILD_BATCH: usize = 2_000;

/// Bytes of records in one transaction of a rebuild. Large transactions write each page only once.
const TRANSACTION_BYTES: usize = 64 << 20;

/// Drops all derived tables and rebuilds them from the log. `progress` receives the number of processed records and of
/// all records.
pub(crate) fn rebuild(connection: &Connection, mut progress: impl FnMut(Seq, Seq)) -> Result<()> {
    let all = Reader::new(connection, None).applied()?;
    schema::set_write_mode(connection, WriteMode::Bulk)?;
    // Marks the tables as incomplete, so that an interrupted rebuild starts over at the next start.
    connection.execute("INSERT OR REPLACE INTO meta VALUES ('rebuilding', '1')", [])?;
    layout::drop_derived(connection)?;
    schema::create_derived(connection)?;
    let mut done = 0;
    while done < all {
        connection.execute_batch("BEGIN IMMEDIATE")?;
        match replay_some(connection, done, |done| progress(done, all)) {
            Ok(up_to) => done = up_to,
            Err(error) => {
                connection.execute_batch("ROLLBACK")?;
                return Err(error);
            }
        }
        connection.execute_batch("COMMIT")?;
    }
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

/// Applies the records after `done` for one transaction, and returns the last one.
fn replay_some(connection: &Connection, mut done: Seq, mut progress: impl FnMut(Seq)) -> Result<Seq> {
    let mut bytes = 0;
    while bytes < TRANSACTION_BYTES {
        let batch = Reader::new(connection, None).bodies_after(done, REBUILD_BATCH)?;
        if batch.is_empty() {
            break;
        }
        for (seq, record, body) in &batch {
            pass_gap(connection, done, seq - 1)?;
            replay(connection, *seq, record)?;
            done = *seq;
            bytes += body.len();
        }

        progress(done);
    }
    Ok(done)
}

/// Migrates the database of another release: the log remains, and the tables are rebuilt.
pub(crate) fn migrate(connection: &Connection) -> Result<()> {
    tracing::info!(to = layout::format_version(), "store schema changed: rebuilding tables from the log");
    let (start, mut next) = (Instant::now(), REPORT_INTERVAL);
    rebuild(connection, |done, all| {
        let elapsed = start.elapsed();
        if elapsed >= next {
            next = elapsed + REPORT_INTERVAL;
            let seconds_left = (elapsed.as_secs() * (all - done)).checked_div(done);
            tracing::info!(done, all, seconds_left, "rebuilding tables");
        }
    })
}
