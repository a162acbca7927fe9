//! The digest of the log, which shows whether a node's copy matches the cluster's log.

use alphorn_model::{Digest, Seq};
use hex::FromHex as _;
use rusqlite::Connection;
use sha2::{Digest as _, Sha256};

use crate::{
    Reader, Result,
    body::Body,
    horizon::{Horizon, chain_hash},
};

/// The key of the digest in the `meta` table.
pub(crate) const DIGEST: &str = "digest_of_hashes";

/// Returns the digest of a log with one more record. It uses the hash of the record, which remains when contents
/// expire.
#[must_use]
pub fn chain(before: &Digest, seq: Seq, body: &[u8]) -> Digest {
    chain_hash(before, seq, &Sha256::digest(body))
}

/// Computes the digest of the log table. It differs from the true one if any record is damaged.
pub(crate) fn digest_of(connection: &Connection, progress: impl FnMut(Seq)) -> Result<Digest> {
    let Horizon { mut digest, checksum, .. } = walk(connection, 0, progress)?;
    digest.iter_mut().zip(checksum).for_each(|(byte, difference)| *byte ^= difference);
    Ok(digest)
}

/// Of the records after `after`, takes those up to the horizon out of its checksum, and adds the others to its digest.
fn walk(connection: &Connection, after: Seq, mut progress: impl FnMut(Seq)) -> Result<Horizon> {
    let mut horizon = Horizon::read(connection)?;
    let mut statement = connection.prepare(
        "SELECT l.seq, l.body, s.hash FROM log l LEFT JOIN spent s ON s.seq = l.seq WHERE l.seq > ?1 ORDER BY l.seq",
    )?;
    let mut rows = statement.query([after])?;
    while let Some(row) = rows.next()? {
        let seq = row.get(0)?;
        let body = row.get::<_, Body>(1)?.json(seq)?;
        let hash = row.get::<_, Option<Digest>>(2)?.unwrap_or_else(|| Sha256::digest(body).into());
        progress(seq);
        if seq <= horizon.seq {
            horizon.toggle(seq, &hash);
        } else {
            horizon.digest = chain_hash(&horizon.digest, seq, &hash);
        }
    }
    Ok(horizon)
}

/// Returns the stored digest. It is computed for a store that was the log itself until now.
pub(crate) fn stored_digest(connection: &Connection) -> Result<Digest> {
    let stored = Reader::new(connection, None).meta(DIGEST)?;
    stored
        .and_then(|text| Digest::from_hex(text).ok())
        .map_or_else(|| Ok(walk(connection, Horizon::read(connection)?.seq, drop)?.digest), Ok)
}
