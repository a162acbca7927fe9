//! The tables of features, which the store creates, fills and checks together with its own
//! (`docs/decisions/0124-features-own-their-tables.md`).

use std::sync::OnceLock;

use alphorn_model::{Fact, Position, Record, Role, Seq, holding::HoldingKind};

use crate::{Held, Reader, Result, Write};

/// The definitions of derived tables.
#[derive(Clone, Copy)]
pub struct Schema {
    /// The name and the columns of each table.
    pub tables: &'static [(&'static str, &'static str)],
    /// The tables with a row id, in which the primary key is a separate index. In other tables, SQLite reads the complete
    /// rows that it compares while it searches for a key. Large contents of one user would therefore delay others.
    pub with_row_id: &'static [&'static str],
    /// The tables whose rows are deleted when the account in their column `user` is deactivated.
    pub personal: &'static [&'static str],
    /// The statements that create the indexes.
    pub indexes: &'static str,
}

/// The tables of a feature, and how they follow from the log. The store calls it in the transaction of the record. The same
/// log must result in the same rows and answers, so it uses neither the clock nor randomness nor the network.
pub trait TableSet: Sync {
    /// Returns the definitions of the tables.
    fn schema(&self) -> Schema;

    /// Applies a fact, after the store has applied it to its own tables.
    fn apply(&self, write: &Write<'_>, record: &Record, fact: &Fact) -> Result<()>;

    /// Returns the roles of this feature that were assigned to a user.
    fn roles(&self, _reader: &Reader<'_>, _user: &str) -> Result<Vec<Role>> {
        Ok(Vec::new())
    }

    /// Returns who holds a thing, if it is of a kind of this feature and exists.
    fn held(&self, _reader: &Reader<'_>, _kind: HoldingKind, _id: &str) -> Result<Option<Held>> {
        Ok(None)
    }

    /// Sees a fact before the store applies it.
    fn prepare(&self, _write: &Write<'_>, _fact: &Fact) -> Result<()> {
        Ok(())
    }

    /// Sees a record before its facts. Returns true if it has dealt with the record, whose facts nobody else then applies.
    fn take_record(&self, _write: &Write<'_>, _record: &Record) -> Result<bool> {
        Ok(false)
    }

    /// Notes that a user has added a message to the timeline of a room, or has read the event at a position.
    fn note_activity(
        &self,
        _write: &Write<'_>,
        _room: i64,
        _user: &str,
        _read: Option<Position>,
    ) -> Result<()> {
        Ok(())
    }

    /// Removes the personal content that was derived from the fact at a position. It is not called for events, files,
    /// to-device messages and reports.
    fn erase_fact(&self, _write: &Write<'_>, _position: Position, _fact: &Fact) -> Result<()> {
        Ok(())
    }

    /// Removes the subject of the record from rows that outlive an account.
    fn erase_person(&self, _write: &Write<'_>) -> Result<()> {
        Ok(())
    }

    /// Returns true if the feature copies the events of a room, which must therefore not be purged.
    fn awaits_room(&self, _reader: &Reader<'_>, _room: i64) -> Result<bool> {
        Ok(false)
    }

    /// Returns the first position of a room after `after` that it must still copy. Nothing expires or is erased from there on.
    fn first_awaited(&self, _reader: &Reader<'_>, _room: i64, _after: Position) -> Result<Option<Position>> {
        Ok(None)
    }

    /// Returns true if one of its rows follows from a superseded record of an account, which compaction must therefore leave.
    fn awaits_record(&self, _reader: &Reader<'_>, _seq: Seq) -> Result<bool> {
        Ok(false)
    }

    /// Returns true if it must still copy an upload, which must therefore not be deleted.
    fn awaits_upload(&self, _reader: &Reader<'_>, _id: &str) -> Result<bool> {
        Ok(false)
    }
}

static SETS: OnceLock<&[&dyn TableSet]> = OnceLock::new();

/// Sets the tables of features for all stores of this process. Only the first call counts. No store can be opened for writing
/// before it, so that a restore, an import or a rebuild cannot overlook a feature.
///
/// ```
/// use alphorn_store::{Store, StoreError, register_table_sets};
///
/// let folder = tempfile::tempdir().unwrap();
/// let open = || Store::open(&folder.path().join("store.db"), true, std::sync::Arc::new(()));
/// assert!(matches!(open(), Err(StoreError::TablesUnregistered)));
/// register_table_sets(&[]);
/// assert!(open().is_ok());
/// ```
pub fn register_table_sets(sets: &'static [&'static dyn TableSet]) {
    SETS.get_or_init(|| sets);
}

pub(crate) fn are_registered() -> bool {
    cfg!(test) || SETS.get().is_some()
}

pub(crate) fn all() -> impl Iterator<Item = &'static dyn TableSet> {
    SETS.get().copied().unwrap_or_default().iter().copied()
}

/// Calls all sets in their order.
pub(crate) fn each(call: impl Fn(&'static dyn TableSet) -> Result<()>) -> Result<()> {
    all().try_for_each(call)
}

/// Asks the sets in their order, until one answers with true.
pub(crate) fn any(ask: impl Fn(&dyn TableSet) -> Result<bool>) -> Result<bool> {
    for set in all() {
        if ask(set)? {
            return Ok(true);
        }
    }
    Ok(false)
}
