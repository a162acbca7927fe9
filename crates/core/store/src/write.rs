//! What the code that derives tables works with.

use alphorn_model::{Aggregate, Position, Seq, TimestampMs, feature_level::FIRST};
use rusqlite::{Connection, ErrorCode, Params};

use crate::{Reader, Result, transaction_filter::TransactionFilter};

/// Where a fact comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// It was decided against the log.
    Log,
    /// It was transferred from an emergency journal to the log.
    Journal,
    /// It is in the emergency journal, and applied to an overlay.
    Overlay,
}

/// The context in which a fact is applied.
#[derive(Clone, Copy)]
pub struct Write<'a> {
    pub(crate) connection: &'a Connection,
    /// The sequence number of the record.
    pub seq: Seq,
    /// The position of the fact.
    pub pos: Position,
    /// The time of the record.
    pub time: TimestampMs,
    /// The node that wrote the record.
    pub node: u32,
    /// The id of the record's aggregate, such as the room or user.
    pub subject: &'a str,
    /// Where the fact comes from.
    pub origin: Origin,
    /// The filter that readers use. It is absent during a rebuild, and in an overlay.
    pub(crate) transactions: Option<&'a TransactionFilter>,
}

impl Write<'_> {
    /// Executes one prepared statement.
    pub fn run(&self, sql: &str, params: impl Params) -> Result<usize> {
        match self.connection.prepare_cached(sql)?.execute(params) {
            // Tables that an overlay has not copied change when the fact is on the log.
            Err(error)
                if self.origin == Origin::Overlay
                    && error.sqlite_error_code() == Some(ErrorCode::ReadOnly) =>
            {
                Ok(0)
            }
            changed => Ok(changed?),
        }
    }

    /// Counts the record as a change of another aggregate, so that decisions which did not know it fail their precondition.
    pub fn touch(&self, aggregate: &Aggregate) -> Result<()> {
        self.run("INSERT OR REPLACE INTO aggregates VALUES (?1, ?2)", (aggregate.key(), self.seq)).map(drop)
    }

    /// Returns the feature level at this record. During a rebuild, [`Reader::feature_level`] is already that of the last one.
    pub fn feature_level(&self) -> Result<u32> {
        let sql = "SELECT level FROM feature_levels ORDER BY level DESC LIMIT 1";
        Ok(self.reader().one(sql, [], |row| row.get(0))?.unwrap_or(FIRST))
    }

    /// Returns a reader of the same transaction.
    #[must_use]
    pub fn reader(&self) -> Reader<'_> {
        Reader::new(self.connection, None)
    }
}
