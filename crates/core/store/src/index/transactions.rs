//! The events that clients' transactions created, stored for as long as clients retry. Specification: Client-Server
//! API, "Transaction identifiers".

use alphorn_model::{Position, TimestampMs, fact::Transaction};
use sha2::{Digest as _, Sha256};

use super::Write;
use crate::{Reader, Result};

/// How long a transaction is stored. Clients that were offline for two days may retry.
const LIFETIME_MS: TimestampMs = 48 * 60 * 60_000;

/// Most old transactions that are deleted with a new one. It is more than one, so that their number decreases.
const DELETED_MAX: usize = 4;

/// The lengths of the two parts of a key.
const PREFIX_BYTES: usize = 12;
const HASH_BYTES: usize = 12;

const FIND_OLD: &str = "SELECT 1 FROM transactions WHERE time < ?1 LIMIT 1";

const DELETE_OLD: &str = "DELETE FROM transactions WHERE key IN (SELECT key FROM transactions WHERE time < ?1 ORDER BY time, key LIMIT ?2)";

/// Returns the key of a transaction: the start of its id, and a hash of everything that identifies it. Many clients start
/// their ids with the time, so the transactions of one commit often share a page of the table.
fn key(transaction: &Transaction, room: i64, what: &str) -> Vec<u8> {
    let mut hash = Sha256::new_with_prefix(room.to_be_bytes());
    for part in [transaction.user.as_str(), &transaction.device, &transaction.id, what] {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    transaction.id.bytes().take(PREFIX_BYTES).chain(hash.finalize().into_iter().take(HASH_BYTES)).collect()
}

impl Reader<'_> {
    /// Returns the event that a client's transaction created in a room. `what` distinguishes requests with the same id
    /// and different paths: it is the event type, or the id of the redacted event.
    pub fn transaction(&self, transaction: &Transaction, room: i64, what: &str) -> Result<Option<String>> {
        let Some(position) = self.transaction_position(transaction, room, what)? else { return Ok(None) };
        self.event_id_at(position)
    }

    fn transaction_position(
        &self,
        transaction: &Transaction,
        room: i64,
        what: &str,
    ) -> Result<Option<Position>> {
        let key = key(transaction, room, what);
        if self.caches().is_some_and(|caches| !caches.transactions.may_contain(&key)) {
            return Ok(None);
        }
        // A new device can have the id of a deleted one, and does not continue its transactions.
        self.one(
            "SELECT t.pos FROM transactions t WHERE t.key = ?1 AND NOT EXISTS ( \
             SELECT 1 FROM deleted_devices d WHERE d.user = ?2 AND d.device = ?3 AND d.pos > t.pos)",
            (key, transaction.user.as_str(), &transaction.device),
            |row| row.get(0).map(Position),
        )
    }
}

/// Stores the transaction of the event that is being applied.
pub(super) fn store(write: &Write<'_>, room: i64, transaction: &Transaction, what: &str) -> Result<()> {
    let key = key(transaction, room, what);
    if let Some(filter) = write.transactions {
        filter.add(&key, write.time);
    }
    write.run("INSERT OR REPLACE INTO transactions VALUES (?1, ?2, ?3)", (key, write.pos.0, write.time))?;
    Ok(())
}

/// Deletes a few old transactions, and returns false if there were none. Their age is computed from the time of records, so
/// that every node and every rebuild deletes the same ones.
pub(super) fn delete_old(write: &Write<'_>) -> Result<bool> {
    let before = write.time.saturating_sub(LIFETIME_MS);
    // Usually there are no old ones, and this check is much faster than the deletion.
    let has_old = write.reader().one(FIND_OLD, [before], |_| Ok(()))?.is_some();
    if has_old {
        write.run(DELETE_OLD, (before, DELETED_MAX))?;
    }
    Ok(has_old)
}

/// Ends all transactions of a device of the aggregate's user.
pub(super) fn forget_device(write: &Write<'_>, device: &str) -> Result<()> {
    write.run(
        "INSERT OR REPLACE INTO deleted_devices VALUES (?1, ?2, ?3)",
        (write.subject, device, write.pos.0),
    )?;
    Ok(())
}

#[cfg(test)]
mod tests;
