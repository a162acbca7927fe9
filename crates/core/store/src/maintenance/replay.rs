//! Records as backups store them, and appending them to a restored database.

use std::path::Path;

use alphorn_model::{Digest, Fact, Seq, fact::RoomFact};
use sha2::{Digest as _, Sha256};

use crate::{
    Reader, Result, StoreError,
    apply::{precondition_holds, replay},
    body::BodyFormat,
    connection::{open_for_maintenance, open_reader},
    digest::{DIGEST, digest_of},
    horizon::chain_hash,
    reader::decode,
    schema::{self, WriteMode},
};

/// A record of the log table, without being parsed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RawRecord {
    /// The sequence number.
    pub seq: Seq,
    /// The serialised record.
    pub body: Vec<u8>,
    /// The hash of the original body, if expired contents were removed from it.
    pub original_hash: Option<Digest>,
}

impl RawRecord {
    /// Returns the digest of the log up to this record, from the digest up to the previous one.
    #[must_use]
    pub fn digest_after(&self, before: &Digest) -> Digest {
        chain_hash(before, self.seq, &self.hash())
    }

    pub(crate) fn hash(&self) -> Digest {
        self.original_hash.unwrap_or_else(|| Sha256::digest(&self.body).into())
    }
}

impl Reader<'_> {
    /// Returns the records after `after`, up to and including `up_to` or the one that reaches `bytes_max`.
    pub fn raw_records(&self, after: Seq, up_to: Seq, bytes_max: usize) -> Result<Vec<RawRecord>> {
        if after < self.compacted()?.0 {
            return Err(StoreError::Record { seq: after + 1, why: "it was compacted".to_owned() });
        }
        self.remaining_records(after, up_to, bytes_max)
    }

    pub(crate) fn remaining_records(
        &self,
        after: Seq,
        up_to: Seq,
        bytes_max: usize,
    ) -> Result<Vec<RawRecord>> {
        let mut statement = self.statement(
            "SELECT l.seq, l.body, s.hash FROM log l LEFT JOIN spent s ON s.seq = l.seq \
             WHERE l.seq > ?1 AND l.seq <= ?2 ORDER BY l.seq",
        )?;
        let mut rows = statement.query((after, up_to))?;
        let (mut records, mut bytes) = (Vec::new(), 0);
        while bytes < bytes_max
            && let Some(row) = rows.next()?
        {
            let seq = row.get(0)?;
            let record =
                RawRecord { seq, body: self.json_of(seq, &row.get(1)?)?, original_hash: row.get(2)? };
            bytes += record.body.len();
            records.push(record);
        }
        Ok(records)
    }
}

/// Appends records to the database at `path`, and applies them. No server may be using it. The stored digest of a node
/// is removed, because it is not updated.
///
/// # Errors
/// If the database fails, or a record cannot be read or is not the next one.
pub fn append_at(path: &Path, records: &[RawRecord]) -> Result<()> {
    let connection = open_for_maintenance(path)?;
    schema::set_write_mode(&connection, WriteMode::Bulk)?;
    let last = Reader::new(&connection, None).applied()?;
    connection.execute_batch("BEGIN IMMEDIATE")?;
    connection.execute("DELETE FROM meta WHERE key = ?1", [DIGEST])?;
    let mut format = BodyFormat::of_log(&connection)?;
    for (expected, RawRecord { seq, body, original_hash }) in (last + 1..).zip(records) {
        if *seq != expected {
            return Err(StoreError::Record { seq: *seq, why: format!("expected record {expected}") });
        }
        let record = decode(*seq, body)?;
        if !format.has_checksum && precondition_holds(&connection, *seq, &record)? {
            format.follow(&record);
        }
        connection
            .prepare_cached("INSERT INTO log VALUES (?1, ?2)")?
            .execute((seq, format.body(*seq, body)))?;
        if let Some(hash) = original_hash {
            connection.prepare_cached("INSERT INTO spent VALUES (?1, ?2)")?.execute((seq, hash))?;
        }
        replay(&connection, *seq, &record)?;
    }
    Ok(connection.execute_batch("COMMIT")?)
}

/// Computes the digest of all records in the database at `path`.
///
/// # Errors
/// If the database fails.
pub fn digest_at(path: &Path) -> Result<Digest> {
    digest_of(&open_reader(path)?, drop)
}

/// Counts the messages among these records that are shown, although their content was removed.
///
/// # Errors
/// If the database fails.
pub fn count_emptied_at(path: &Path, rewritten: &[Seq]) -> Result<u64> {
    let connection = open_reader(path)?;
    let reader = Reader::new(&connection, None);
    let sql = "SELECT 1 FROM events e JOIN timeline t ON t.room = e.room AND t.pos = e.pos \
               WHERE e.event_id = ?1 AND t.redacted = 0";

    let mut count = 0;
    for seq in rewritten {
        let Some(record) = reader.record(*seq)? else { continue };
        for fact in &record.facts {
            if let Fact::Room(RoomFact::Event(event)) = fact {
                count += u64::from(reader.statement(sql)?.exists([event.event_id.as_str()])?);
            }
        }
    }

    Ok(count)
}
