//! Reads the whole database in small steps, to find damage before somebody needs the data.

use std::path::Path;

use alphorn_model::Seq;
use rusqlite::Connection;
use serde::{Deserialize, Serialize};

use crate::{Reader, Result, StoreError, connection::open_reader, damage::check_table, reader::decode};

const RECORDS_PER_STEP: usize = 1_000;

/// How far a scrub is. It reads the records first, and then the tables in alphabetical order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScrubCursor {
    record: Seq,
    table: Option<String>,
}

/// A scrub of a database that a server is using.
pub struct Scrub {
    connection: Connection,
    /// How far it is.
    pub cursor: ScrubCursor,
}

impl Scrub {
    /// Continues at a cursor.
    ///
    /// # Errors
    /// If the database cannot be opened.
    pub fn resume(path: &Path, cursor: ScrubCursor) -> Result<Self> {
        Ok(Self { connection: open_reader(path)?, cursor })
    }

    /// Verifies some records, or one table. Returns false at the end. Blocks the thread.
    ///
    /// # Errors
    /// If it finds [damage](StoreError::is_damage), or the database fails. The cursor then stays where it is.
    pub fn step(&mut self) -> Result<bool> {
        let Some(after) = &self.cursor.table else {
            match self.verify_records()? {
                Some(last) => self.cursor.record = last,
                None => self.cursor.table = Some(String::new()),
            }
            return Ok(true);
        };

        // The schema includes the list of free pages. The content of a virtual table is in ordinary ones.
        let sql = "SELECT min(name) FROM (SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 \
                   UNION ALL SELECT 'sqlite_schema') WHERE name > ?1 AND name != 'log'";
        let next: Option<String> = self.connection.query_row(sql, [after], |row| row.get(0))?;
        let Some(table) = next else { return Ok(false) };

        check_table(&self.connection, &table)?;
        self.cursor.table = Some(table);

        Ok(true)
    }

    /// Returns the last record that it has verified.
    fn verify_records(&self) -> Result<Option<Seq>> {
        let transaction = self.connection.unchecked_transaction()?;
        let reader = Reader::new(&transaction, None);
        let (horizon, _) = reader.compacted()?;
        let sql = "SELECT seq FROM log WHERE seq > ?1 ORDER BY seq LIMIT ?2";
        let numbers: Vec<Seq> = reader.all(sql, (self.cursor.record, RECORDS_PER_STEP), |row| row.get(0))?;

        let mut last = self.cursor.record;
        for seq in &numbers {
            let missing = |seq| StoreError::Record { seq, why: "it is missing".to_owned() };
            if *seq > last.max(horizon) + 1 {
                return Err(missing(last.max(horizon) + 1));
            }

            // Looking it up also verifies the inner pages of the table.
            let body = reader.stored_body(*seq)?.ok_or_else(|| missing(*seq))?;
            let json = body.json(*seq)?;
            if !body.has_checksum() {
                decode(*seq, &json)?;
            }
            last = *seq;
        }

        Ok(numbers.last().copied())
    }
}
