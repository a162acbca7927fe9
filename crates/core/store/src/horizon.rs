//! How far the log is compacted, and what stands in for the digest of the records up to there.

use alphorn_model::{Digest, Seq};
use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::{Reader, Result, StoreError};

const KEY: &str = "horizon";

/// Records up to the horizon can be missing or shortened. All later ones are there.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Horizon {
    pub(crate) seq: Seq,
    /// The digest that the whole log had there.
    pub(crate) digest: Digest,
    /// The exclusive or of the hashes of the remaining records. It reveals damage, but not a forgery.
    pub(crate) checksum: Digest,
    /// The last void record that is [pinned](crate::gaps::pin_voids).
    pub(crate) pinned: Seq,
}

impl Horizon {
    pub(crate) fn read(connection: &Connection) -> Result<Self> {
        Self::of(&Reader::new(connection, None))
    }

    fn of(reader: &Reader<'_>) -> Result<Self> {
        reader
            .meta(KEY)?
            .map_or_else(|| Ok(Self::default()), |text| serde_json::from_str(&text).map_err(invalid))
    }

    pub(crate) fn save(&self, connection: &Connection) -> Result<()> {
        let text = serde_json::to_string(self).map_err(invalid)?;
        connection.prepare_cached("INSERT OR REPLACE INTO meta VALUES (?1, ?2)")?.execute((KEY, text))?;
        Ok(())
    }

    /// Moves the horizon past the next record.
    pub(crate) fn advance(&mut self, hash: &[u8]) {
        self.seq += 1;
        self.digest = chain_hash(&self.digest, self.seq, hash);
        self.toggle(self.seq, hash);
    }

    /// Adds a record to the checksum, or takes it out again.
    pub(crate) fn toggle(&mut self, seq: Seq, hash: &[u8]) {
        self.checksum
            .iter_mut()
            .zip(chain_hash(&Digest::default(), seq, hash))
            .for_each(|(sum, byte)| *sum ^= byte);
    }
}

pub(crate) fn chain_hash(before: &Digest, seq: Seq, hash: &[u8]) -> Digest {
    Sha256::new().chain_update(before).chain_update(seq.to_be_bytes()).chain_update(hash).finalize().into()
}

fn invalid(_: serde_json::Error) -> StoreError {
    StoreError::Damaged("the state of compaction cannot be read".to_owned())
}

impl Reader<'_> {
    /// Returns the record up to which the log is compacted, and the digest that the whole log had there.
    pub fn compacted(&self) -> Result<(Seq, Digest)> {
        Horizon::of(self).map(|horizon| (horizon.seq, horizon.digest))
    }
}
