//! Reads and writes the rows of the log table.

use alphorn_model::{Record, RecordId, Seq};
use rusqlite::Connection;

use crate::{Result, StoreError, body::Body};

/// Returns the sequence numbers and ids of the accepted records after `after`.
pub(super) fn recent(connection: &Connection, after: Seq) -> Result<Vec<(Seq, RecordId)>> {
    #[derive(serde::Deserialize)]
    struct Head {
        id: RecordId,
    }
    let mut found = Vec::new();
    let mut statement =
        connection.prepare("SELECT seq, body FROM log WHERE seq > ?1 AND seq NOT IN voids ORDER BY seq")?;
    let mut rows = statement.query([after])?;
    while let Some(row) = rows.next()? {
        let seq = row.get(0)?;
        let body = row.get::<_, Body>(1)?.json(seq)?;
        let head: Head = serde_json::from_slice(&body)
            .map_err(|error| StoreError::Record { seq, why: error.to_string() })?;
        found.push((seq, head.id));
    }
    Ok(found)
}

/// Serialises a record.
pub(super) fn encode(seq: Seq, record: &Record) -> Result<Vec<u8>> {
    // A message has about this size.
    let mut body = Vec::with_capacity(record.facts.len() * 1_200);
    serde_json::to_writer(&mut body, record)
        .map_err(|error| StoreError::Record { seq, why: error.to_string() })?;
    Ok(body)
}

/// Adds the body of a record to the log table.
pub(super) fn store_body(connection: &Connection, seq: Seq, body: &[u8]) -> Result<()> {
    connection.prepare_cached("INSERT INTO log (seq, body) VALUES (?1, ?2)")?.execute((seq, body))?;
    Ok(())
}
