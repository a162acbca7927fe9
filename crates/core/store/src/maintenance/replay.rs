//! Records as backups store them, and appending them to a restored database.

use std::path::Path;

use alphorn_model::{Digest, Seq};
use sha2::{Digest as _, Sha256};

use crate::{
    Reader, Result, StoreError,
    apply::replay,
    body::Body,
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
            let record =
                RawRecord { seq: row.get(0)?, body: row.get::<_, Body>(1)?.0, original_hash: row.get(2)? };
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
    for (expected, RawRecord { seq, body, original_hash }) in (last + 1..).zip(records) {
        if *seq != expected {
            return Err(StoreError::Record { seq: *seq, why: format!("expected record {expected}") });
        }
        connection.prepare_cached("INSERT INTO log VALUES (?1, ?2)")?.execute((seq, body))?;
        if let Some(hash) = original_hash {
            connection.prepare_cached("INSERT INTO spent VALUES (?1, ?2)")?.execute((seq, hash))?;
        }
        replay(&connection, *seq, &decode(*seq, body)?)?;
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
