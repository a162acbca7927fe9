//! The context of a classic sync.

use std::{
    cell::{Cell, RefCell},
    ops::Deref,
};

use alphorn_model::{Position, Seq, SyncToken};
use alphorn_store::Reader;

use super::request::SyncRequest;
use crate::{
    attempt::Attempt,
    context::{ReadResult, SyncContext},
};

/// The snapshot of the store, with the request and the position of the client.
pub(super) struct ClassicContext<'a> {
    sync: SyncContext<'a>,
    pub(super) request: &'a SyncRequest,
    /// The client's token; `None` for an initial sync.
    pub(super) since: Option<SyncToken>,
    /// Whether the client has received records that this log does not contain, because a backup was restored. It then
    /// receives all state, account data, receipts and device lists again, and the events since the restore.
    pub(super) saw_lost_records: bool,
    /// The size of the events in all timelines so far, in bytes.
    pub(super) timeline_bytes: Cell<usize>,
    /// The size of the events in `io.alphorn.changes` so far, in bytes.
    pub(super) changes_bytes: Cell<usize>,
    /// The lazily loaded member events in the response so far.
    pub(super) sent_members: RefCell<Vec<Position>>,
}

impl<'a> Deref for ClassicContext<'a> {
    type Target = SyncContext<'a>;

    fn deref(&self) -> &SyncContext<'a> {
        &self.sync
    }
}

impl<'a> ClassicContext<'a> {
    pub(super) fn new(
        attempt: Attempt<'a>,
        reader: &'a Reader<'a>,
        request: &'a SyncRequest,
    ) -> ReadResult<Self> {
        let sync = SyncContext::new(attempt, reader, &request.user, &request.device)?;
        if request.filter.room.timeline.changes {
            sync.view.keep_targets_of_redactions();
        }

        let engine = sync.engine;
        let since = request
            .since
            .map(|since| clamp(engine.epochs().translate(since), engine.epochs().current(), sync.applied));
        let saw_lost_records = request.since.is_some_and(|since| engine.epochs().saw_lost_records(since));
        Ok(Self {
            sync,
            request,
            since,
            saw_lost_records,
            timeline_bytes: Cell::default(),
            changes_bytes: Cell::default(),
            sent_members: RefCell::default(),
        })
    }

    /// Returns the last position that the client has received.
    pub(super) fn after(&self) -> Position {
        self.since.map_or(Position::START, |token| Position::end_of(token.seq))
    }

    /// Returns true if the response contains all state, not only changes.
    pub(super) const fn full_state(&self) -> bool {
        self.request.full_state || self.saw_lost_records
    }

    /// Returns the record up to which the client has account data and receipts.
    pub(super) fn data_since(&self) -> Seq {
        self.since.filter(|_| !self.saw_lost_records).map_or(0, |token| token.seq)
    }

    /// Returns the ephemeral position of the client, if the token was issued by this node since its start.
    pub(super) fn ephemeral_since(&self) -> Option<u64> {
        self.since
            .filter(|token| token.node == self.engine.ephemeral().node_run())
            .map(|token| token.ephemeral)
    }
}

/// Limits a client's token to the records in the store. A token of another epoch starts from the beginning.
fn clamp(token: SyncToken, epoch: u32, applied: Seq) -> SyncToken {
    if token.epoch == epoch {
        SyncToken { seq: token.seq.min(applied), ..token }
    } else {
        SyncToken { epoch, seq: 0, inbox: None, ..token }
    }
}
