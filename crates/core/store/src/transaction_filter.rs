//! A Bloom filter of the keys in the table `transactions`. Almost every transaction of a client is new, and the filter shows that
//! without a query (decision 0107). It can contain keys that the table lacks, but never lacks one that the table has.

use alphorn_model::TimestampMs;
use parking_lot::Mutex;
use rusqlite::Connection;

use crate::Result;

/// The size of a generation: 2 MiB. With a million keys, about 1% of new transactions still need a query.
const WORDS: usize = 1 << 18;

/// Most keys that are read at the start. With more, all transactions need a query until these keys have expired.
const LOADED_MAX: usize = if cfg!(test) { 100 } else { 1_000_000 };

/// After this many new keys, the filter checks whether its older generation has expired.
const KEYS_PER_CHECK: usize = if cfg!(test) { 4 } else { 4_096 };

/// The keys that were added during a period. Single keys cannot be removed.
struct Generation {
    words: Vec<u64>,
    /// The time of the newest transaction.
    latest: Option<TimestampMs>,
}

impl Default for Generation {
    fn default() -> Self {
        Self { words: vec![0; WORDS], latest: None }
    }
}

impl Generation {
    fn add(&mut self, key: &[u8], time: TimestampMs) {
        let (index, bits) = locate(key);
        if let Some(word) = self.words.get_mut(index) {
            *word |= bits;
        }
        self.latest = self.latest.max(Some(time));
    }

    fn may_contain(&self, key: &[u8]) -> bool {
        let (index, bits) = locate(key);
        self.words.get(index).is_none_or(|word| word & bits == bits)
    }
}

/// Returns the index of a key's word, and its three bits there. Keys end with a hash.
fn locate(key: &[u8]) -> (usize, u64) {
    let [low, middle, high, bits @ ..] = key.last_chunk::<6>().copied().unwrap_or_default();
    let index = (usize::from(high) << 16) | (usize::from(middle) << 8) | usize::from(low);
    (index % WORDS, bits.iter().fold(0, |word, bit| word | (1_u64 << (bit % 64))))
}

#[derive(Default)]
struct Generations {
    older: Generation,
    current: Generation,
    keys_since_check: usize,
}

/// The filter of a store. Only the writer changes it.
#[derive(Default)]
pub(crate) struct TransactionFilter(Mutex<Generations>);

impl TransactionFilter {
    /// Replaces the content by the keys of the table.
    pub(crate) fn load(&self, connection: &Connection) -> Result<()> {
        let mut older = Generation::default();
        let sql = "SELECT key, time FROM transactions ORDER BY time DESC LIMIT ?1";
        let mut statement = connection.prepare(sql)?;
        let mut rows = statement.query([LOADED_MAX])?;
        let mut count = 0;
        while let Some(row) = rows.next()? {
            older.add(row.get_ref(0)?.as_blob().map_err(rusqlite::Error::from)?, row.get(1)?);
            count += 1;
        }
        if count == LOADED_MAX {
            older.words.fill(u64::MAX);
        }
        *self.0.lock() = Generations { older, current: Generation::default(), keys_since_check: 0 };
        Ok(())
    }

    /// Adds a key. This must precede the commit of its row.
    pub(crate) fn add(&self, key: &[u8], time: TimestampMs) {
        let mut generations = self.0.lock();
        generations.current.add(key, time);
        generations.keys_since_check += 1;
    }

    /// Returns false only if the table does not have the key.
    pub(crate) fn may_contain(&self, key: &[u8]) -> bool {
        let generations = self.0.lock();
        generations.current.may_contain(key) || generations.older.may_contain(key)
    }

    /// Drops the older generation if the table has none of its keys. This must follow a commit, because a rollback brings
    /// deleted rows back.
    pub(crate) fn drop_expired(&self, connection: &Connection) -> Result<()> {
        let mut generations = self.0.lock();
        if generations.keys_since_check < KEYS_PER_CHECK {
            return Ok(());
        }
        generations.keys_since_check = 0;
        let latest = generations.older.latest;
        drop(generations);
        let sql = "SELECT 1 FROM transactions WHERE time <= ?1 LIMIT 1";
        if !connection.prepare_cached(sql)?.exists([latest])? {
            let mut generations = self.0.lock();
            generations.older = std::mem::take(&mut generations.current);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
