//! The data that all parts of a sync response are built from: one snapshot of the store, read as one user and device.

use alphorn_engine::{Engine, ReadError, gathers_changes, view::View};
use alphorn_model::{OwnedUserId, Position, RawJson, Seq};
use alphorn_store::{Reader, StoreError};
use serde::Serialize;

use crate::attempt::Attempt;

/// How many events a timeline can have beyond the client's limit, after the server has gathered them.
const GATHERED_EVENTS_MAX: usize = 500;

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
    pub(crate) attempt: Attempt<'a>,
}

impl<'a> SyncContext<'a> {
    pub(crate) fn new(
        attempt: Attempt<'a>,
        reader: &'a Reader<'a>,
        user: &'a OwnedUserId,
        device: &'a str,
    ) -> ReadResult<Self> {
        let engine = attempt.engine;
        let ephemeral = engine.ephemeral().position();
        let applied = reader.applied()?;
        let view = engine.sync_view(reader, user.as_str(), device);
        Ok(Self { engine, reader, view, user, device, applied, ephemeral, attempt })
    }

    /// Returns the most events in a timeline after a position. A waiting client would have received gathered events one by one,
    /// so they must not leave a gap.
    pub(crate) fn timeline_limit(&self, room: i64, after: Position, requested: usize) -> ReadResult<usize> {
        let follows = self.attempt.has_waited && requested > 0 && after > Position::START;
        let was_gathered =
            follows && self.reader.room_by_nid(room)?.is_some_and(|row| gathers_changes(row.joined));
        Ok(if was_gathered { requested + GATHERED_EVENTS_MAX } else { requested })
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
