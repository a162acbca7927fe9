//! The store as it would be if the entries of the emergency journal were on the log.
//!
//! SQLite looks for a table among the temporary ones first. So a read-only connection with temporary copies of the tables of
//! alerts runs the usual queries and applies facts with the usual code, and cannot change the store.

use std::{sync::Arc, time::Duration};

use alphorn_model::{Position, Seq, TimestampMs, journal::JournalEntry};
use rusqlite::Connection;

use crate::{
    Reader, Result, Store, StoreError,
    connection::open_reader,
    deadline::Deadline,
    index::{Origin, alerts::merge},
    schema::{DERIVED, create_temporary},
};

/// Tables that are copied completely. Their size depends on the number of providers and sources.
const SMALL_TABLES: [&str; 3] = ["alert_providers", "alert_usage", "alert_source_usage"];

/// Of the alerts that are over, only the latest are copied, up to these totals.
const CLOSED_ALERTS_MAX: usize = 100;
const CLOSED_RECIPIENTS_MAX: u32 = 20_000;

/// The store with entries of the emergency journal. It does not follow later records about alerts.
pub struct Overlay {
    connection: Connection,
    deadline: Arc<Deadline>,
    /// The sequence number that the last entry was given.
    seq: Seq,
}

/// The tables whose rows belong to one alert, with the column that names it.
fn tables_by_alert() -> impl Iterator<Item = (&'static str, &'static str)> {
    let tables = DERIVED.iter().filter(|(_, columns)| columns.starts_with("alert TEXT"));
    tables.map(|(name, _)| (*name, "alert")).chain([("alerts", "id")])
}

/// The ids of the alerts that are open, have messages to send, or have ended recently.
fn current_alerts(reader: &Reader<'_>) -> Result<Vec<String>> {
    let sql = "SELECT id FROM alerts INDEXED BY alerts_by_pos WHERE open = 1 UNION SELECT alert FROM alert_deliveries";
    let mut ids = reader.all(sql, [], |row| row.get(0))?;
    let mut recipients = 0;
    for alert in reader.alerts(false, Position::END, CLOSED_ALERTS_MAX)? {
        if recipients + alert.recipients <= CLOSED_RECIPIENTS_MAX {
            recipients += alert.recipients;
            ids.push(alert.id);
        }
    }
    Ok(ids)
}

impl Overlay {
    /// Copies the current alerts, and applies those entries that are not on the log.
    ///
    /// # Errors
    /// If the database fails.
    pub fn open<'a>(store: &Store, entries: impl IntoIterator<Item = &'a JournalEntry>) -> Result<Self> {
        let connection = open_reader(store.path())?;
        connection.execute_batch("PRAGMA query_only = 0; BEGIN")?;
        let reader = Reader::new(&connection, None);
        let (seq, alerts) = (reader.applied()?, current_alerts(&reader)?);
        for (table, _) in tables_by_alert() {
            create_temporary(&connection, table)?;
        }
        for table in SMALL_TABLES {
            create_temporary(&connection, table)?;
            connection.execute_batch(&format!("INSERT INTO temp.{table} SELECT * FROM main.{table}"))?;
        }
        connection.flush_prepared_statement_cache();
        let mut overlay = Self { deadline: Deadline::install(&connection)?, connection, seq };
        alerts.iter().try_for_each(|alert| overlay.copy(alert))?;
        for entry in entries {
            if !Reader::new(&overlay.connection, None).has_alert_record(&entry.header.id)? {
                overlay.apply(entry)?;
            }
        }
        overlay.connection.execute_batch("COMMIT")?;
        Ok(overlay)
    }

    fn copy(&self, alert: &str) -> Result<()> {
        if Reader::new(&self.connection, None).alert(alert)?.is_none() {
            for (table, column) in tables_by_alert() {
                let sql = format!(
                    "INSERT OR IGNORE INTO temp.{table} SELECT * FROM main.{table} WHERE {column} = ?1"
                );
                self.connection.prepare_cached(&sql)?.execute([alert])?;
            }
        }
        Ok(())
    }

    /// Applies an entry that is neither on the log nor applied already.
    ///
    /// # Errors
    /// If the database fails. The overlay must not be used afterwards.
    pub fn apply(&mut self, entry: &JournalEntry) -> Result<()> {
        self.connection.execute_batch("SAVEPOINT entry")?;
        entry.header.alert.iter().try_for_each(|alert| self.copy(alert))?;
        self.seq += 1;
        for (index, fact) in entry.facts.iter().enumerate() {
            merge(&self.connection, Origin::Overlay, Position::new(self.seq, index), &entry.header, fact)?;
        }
        Ok(self.connection.execute_batch("RELEASE entry")?)
    }

    /// Like [`Store::read_at`].
    ///
    /// # Errors
    /// The error of `read`, or [`StoreError::Timeout`].
    pub fn read_at<T, E: From<StoreError>>(
        &self,
        now: TimestampMs,
        time_max: Duration,
        read: impl FnOnce(&Reader<'_>) -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        let _snapshot = self.connection.unchecked_transaction().map_err(StoreError::from)?;
        self.deadline.set(Some(time_max));
        let result = read(&Reader::new(&self.connection, None).until(&self.deadline).at(now));
        self.deadline.set(None);
        result
    }
}
