//! The digest of the log, which shows whether a node's copy matches the cluster's log.

use alphorn_model::{Digest, Seq};
use rusqlite::Connection;
use sha2::{Digest as _, Sha256};

use crate::{Reader, Result};

/// The key of the digest in the `meta` table.
pub(crate) const DIGEST: &str = "digest_of_hashes";

/// Returns the digest of a log with one more record. It uses the hash of the record, which remains when contents
/// expire.
#[must_use]
pub fn chain(before: &Digest, seq: Seq, body: &[u8]) -> Digest {
    chain_hash(before, seq, &Sha256::digest(body))
}

pub(crate) fn chain_hash(before: &Digest, seq: Seq, hash: &[u8]) -> Digest {
    Sha256::new().chain_update(before).chain_update(seq.to_be_bytes()).chain_update(hash).finalize().into()
}

/// Computes the digest of the log table.
pub(crate) fn digest_of(connection: &Connection) -> Result<Digest> {
    let mut digest = Digest::default();
    let mut statement = connection.prepare(
        "SELECT l.seq, l.body, s.hash FROM log l LEFT JOIN spent s ON s.seq = l.seq ORDER BY l.seq",
    )?;
    let mut rows = statement.query([])?;
    while let Some(row) = rows.next()? {
        let seq = row.get(0)?;
        digest = match row.get_ref(2)?.as_blob_or_null().map_err(rusqlite::Error::from)? {
            Some(hash) => chain_hash(&digest, seq, hash),
            None => chain(&digest, seq, row.get_ref(1)?.as_blob().map_err(rusqlite::Error::from)?),
        };
    }
    Ok(digest)
}

/// Returns the stored digest. It is computed for a store that was the log itself until now.
pub(crate) fn stored_digest(connection: &Connection) -> Result<Digest> {
    let stored = Reader::new(connection, None).meta(DIGEST)?;
    stored.and_then(|text| decode_hex(&text)).map_or_else(|| digest_of(connection), Ok)
}

/// Returns true if the log table matches its stored digest, or has none.
pub(crate) fn digest_matches(connection: &Connection) -> Result<bool> {
    let stored = Reader::new(connection, None).meta(DIGEST)?.and_then(|text| decode_hex(&text));
    stored.map_or(Ok(true), |stored| Ok(digest_of(connection)? == stored))
}

/// Returns a digest as hexadecimal text.
pub(crate) fn encode_hex(digest: &Digest) -> String {
    hex::encode(digest)
}

fn decode_hex(text: &str) -> Option<Digest> {
    let mut digest = Digest::default();
    if text.len() != digest.len() * 2 {
        return None;
    }
    for (index, byte) in digest.iter_mut().enumerate() {
        *byte = u8::from_str_radix(text.get(index * 2..index * 2 + 2)?, 16).ok()?;
    }
    Some(digest)
}
