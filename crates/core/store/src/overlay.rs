//! The store with changes that are not on the log.
//!
//! SQLite looks for a table among the temporary ones first. So a read-only connection with temporary copies of tables runs the
//! usual queries and applies facts with the usual code, and cannot change the store.

use std::{sync::Arc, time::Duration};

use alphorn_model::{Position, TimestampMs};
use rusqlite::Connection;

use crate::{
    Origin, Reader, Result, Store, StoreError, Write, connection::open_reader, deadline::Deadline,
    schema::create_temporary,
};

/// A view of the store in which temporary tables hide some of the derived ones.
pub struct Overlay {
    connection: Connection,
    deadline: Arc<Deadline>,
}

impl Overlay {
    /// Opens a view that hides nothing yet.
    ///
    /// # Errors
    /// If the database fails.
    pub fn open(store: &Store) -> Result<Self> {
        let mut connection = open_reader(store.path())?;
        connection.execute_batch("PRAGMA query_only = 0")?;
        Ok(Self { deadline: Deadline::install(&mut connection)?, connection })
    }

    /// Hides a table behind an empty one. Statements can still name them as `main.table` and `temp.table`.
    ///
    /// # Errors
    /// If the database fails.
    pub fn shadow(&self, table: &str) -> Result<()> {
        create_temporary(&self.connection, table)?;
        self.connection.flush_prepared_statement_cache();
        Ok(())
    }

    /// Changes temporary tables, on one snapshot of the store. `change` sets position, time and subject for each fact.
    /// Statements that write to other tables have no effect.
    ///
    /// # Errors
    /// If the database fails. Nothing is changed then.
    pub fn change<T>(&self, change: impl FnOnce(Write<'_>) -> Result<T>) -> Result<T> {
        let transaction = self.connection.unchecked_transaction()?;
        let value = change(Write {
            connection: &self.connection,
            seq: 0,
            pos: Position::START,
            time: 0,
            node: 0,
            subject: "",
            origin: Origin::Overlay,
            transactions: None,
        })?;
        transaction.commit()?;
        Ok(value)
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
