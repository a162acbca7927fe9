//! Where the same facts result in other rows than in version 1.2.0: the words by which messages are found.
//!
//! The old rows say what can be found, and the usual code derives its words again.

use alphorn_model::{Position, Seq};
use rusqlite::Connection;

use crate::{Origin, Reader, Result, Write, index::search, progress::Reporter};

/// The format and the fingerprint of its tables.
pub(super) const LAYOUT: (u32, &str) = (11, "988592abe082ab1b");

const EVENTS_PER_TRANSACTION: usize = 50_000;

pub(super) fn upgrade(connection: &Connection, reporter: Reporter) -> Result<()> {
    let write = Write {
        connection,
        seq: Reader::new(connection, None).applied()?,
        pos: Position::END,
        time: 0,
        node: 0,
        subject: "",
        origin: Origin::Log,
        transactions: None,
    };

    index_messages(&write, reporter)
}

fn index_messages(write: &Write<'_>, mut reporter: Reporter) -> Result<()> {
    let reader = write.reader();
    let sql = "SELECT id, 0 FROM search_docsize UNION ALL SELECT pos, 1 FROM search_pending ORDER BY 1";
    let events = reader.all(sql, [], |row| Ok((Position(row.get(0)?), row.get::<_, bool>(1)?)))?;
    let last_segment: Seq = write.seq - write.seq % search::RECORDS_PER_SEGMENT;

    write
        .connection
        .execute_batch("INSERT INTO search (search) VALUES ('delete-all'); DELETE FROM search_pending")?;

    let mut done = 0;
    for part in events.chunks(EVENTS_PER_TRANSACTION) {
        let transaction = write.connection.unchecked_transaction()?;
        for &(pos, was_pending) in part {
            let may_wait = was_pending || pos > Position::end_of(last_segment);
            search::add_again(&Write { pos, ..*write }, &reader, may_wait)?;
            done += 1;
            reporter.show(done, events.len() as u64);
        }
        transaction.commit()?;
    }
    Ok(())
}
