//! The data that all parts of a sync response are built from: one snapshot of the store, read as one user and device.

use alphorn_engine::{Engine, ReadError, view::View};
use alphorn_model::{OwnedUserId, Position, RawJson, Seq};
use alphorn_store::{Reader, StoreError};
use serde::Serialize;

/// The result of reading from the store.
pub(crate) type ReadResult<T> = Result<T, ReadError>;

/// One snapshot of the store, read as one user and device.
pub(crate) struct SyncContext<'a> {
    pub(crate) engine: &'a Engine,
    pub(crate) reader: &'a Reader<'a>,
    pub(crate) view: View<'a>,
    pub(crate) user: &'a OwnedUserId,
    pub(crate) device: &'a str,
    /// The last record in the snapshot.
    pub(crate) applied: Seq,
    /// This node's ephemeral position. It is read before the snapshot, so that no change is missed.
    pub(crate) ephemeral: u64,
}

impl<'a> SyncContext<'a> {
    pub(crate) fn new(
        engine: &'a Engine,
        reader: &'a Reader<'a>,
        user: &'a OwnedUserId,
        device: &'a str,
    ) -> ReadResult<Self> {
        let ephemeral = engine.ephemeral().position();
        let applied = reader.applied()?;
        let view = engine.sync_view(reader, user.as_str(), device);
        Ok(Self { engine, reader, view, user, device, applied, ephemeral })
    }

    /// Returns the last position in the snapshot.
    pub(crate) fn end(&self) -> Position {
        Position::end_of(self.applied)
    }
}

/// Serialises a value.
pub(crate) fn to_raw(value: &impl Serialize) -> ReadResult<RawJson> {
    RawJson::of(value).map_err(|error| StoreError::Inconsistent(error.to_string()).into())
}
