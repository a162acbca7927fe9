//! The tables as they would be if the entries of the emergency journal were on the log.

use std::time::Duration;

use alphorn_model::{Position, Seq, TimestampMs, journal::JournalEntry};
use alphorn_store::{Overlay, Reader, Result, Store, StoreError, Write};

use crate::prelude::*;
use crate::{merge::merge, schema::SCHEMA};

/// Tables that are copied completely. Their size depends on the number of providers and sources.
const SMALL_TABLES: [&str; 3] = ["alert_providers", "alert_usage", "alert_source_usage"];

/// Of the alerts that are over, only the latest are copied, up to these totals.
const CLOSED_ALERTS_MAX: usize = 100;
const CLOSED_RECIPIENTS_MAX: u32 = 20_000;

/// The store with entries of the emergency journal. It does not follow later records about alerts.
pub struct AlertOverlay {
    overlay: Overlay,
    /// The sequence number that the last entry was given.
    seq: Seq,
}

/// The tables whose rows belong to one alert, with the column that names it.
fn tables_by_alert() -> impl Iterator<Item = (&'static str, &'static str)> {
    let tables = SCHEMA.tables.iter().filter(|(_, columns)| columns.starts_with("alert TEXT"));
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

fn copy(write: &Write<'_>, alert: &str) -> Result<()> {
    if write.reader().alert(alert)?.is_none() {
        for (table, column) in tables_by_alert() {
            let sql =
                format!("INSERT OR IGNORE INTO temp.{table} SELECT * FROM main.{table} WHERE {column} = ?1");
            write.run(&sql, [alert])?;
        }
    }
    Ok(())
}

/// Applies an entry as the record `seq`.
fn apply(mut write: Write<'_>, seq: Seq, entry: &JournalEntry) -> Result<()> {
    entry.header.alert.iter().try_for_each(|alert| copy(&write, alert))?;
    for (index, fact) in entry.facts.iter().enumerate() {
        (write.seq, write.pos) = (seq, Position::new(seq, index));
        merge(write, &entry.header, fact)?;
    }
    Ok(())
}

impl AlertOverlay {
    /// Copies the current alerts, and applies those entries that are not on the log.
    ///
    /// # Errors
    /// If the database fails.
    pub fn open<'a>(store: &Store, entries: impl IntoIterator<Item = &'a JournalEntry>) -> Result<Self> {
        let overlay = Overlay::open(store)?;
        let seq = overlay.change(|write| {
            let (mut seq, alerts) = (write.reader().applied()?, current_alerts(&write.reader())?);
            tables_by_alert().try_for_each(|(table, _)| overlay.shadow(table))?;
            for table in SMALL_TABLES {
                overlay.shadow(table)?;
                write.run(&format!("INSERT INTO temp.{table} SELECT * FROM main.{table}"), [])?;
            }
            alerts.iter().try_for_each(|alert| copy(&write, alert))?;
            for entry in entries {
                if !write.reader().has_alert_record(&entry.header.id)? {
                    seq += 1;
                    apply(write, seq, entry)?;
                }
            }
            Ok(seq)
        })?;
        Ok(Self { overlay, seq })
    }

    /// Applies an entry that is neither on the log nor applied already.
    ///
    /// # Errors
    /// If the database fails. The overlay must not be used afterwards.
    pub fn apply(&mut self, entry: &JournalEntry) -> Result<()> {
        self.seq += 1;
        self.overlay.change(|write| apply(write, self.seq, entry))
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
        self.overlay.read_at(now, time_max, read)
    }
}
