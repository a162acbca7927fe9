//! The context of a sliding sync.

use std::{cell::OnceCell, collections::HashSet, ops::Deref};

use alphorn_engine::Engine;
use alphorn_model::{Aggregate, Fact, Seq, fact::AccountFact};
use alphorn_store::Reader;

use super::{
    connection::ConnectionState, connection_request::ConnectionRequest, connections::Connections,
    direct_rooms::DirectRooms, request::SyncRequest,
};
use crate::context::{ReadResult, SyncContext};

/// The maximum number of records to examine for receipts. If there are more, each room is queried instead.
const RECORDS_MAX: Seq = 256;

/// The snapshot of the store, with the request and the state of its connection.
pub(super) struct SlidingContext<'a> {
    sync: SyncContext<'a>,
    pub(super) request: &'a SyncRequest,
    pub(super) connection: &'a ConnectionState,
    /// Whether the connection is new, so that the client has received nothing yet.
    pub(super) is_new: bool,
    pub(super) connections: &'a Connections,
    /// The receipts that changed since the last response. `None`: there are too many records to examine.
    pub(super) receipt_changes: Option<ReceiptChanges>,
    direct_rooms: OnceCell<DirectRooms>,
}

/// The ids of rooms with changed receipts.
#[derive(Default)]
pub(super) struct ReceiptChanges {
    pub(super) rooms: HashSet<String>,
    /// The rooms in which the user's own receipts changed.
    pub(super) own: HashSet<String>,
}

impl<'a> Deref for SlidingContext<'a> {
    type Target = SyncContext<'a>;

    fn deref(&self) -> &SyncContext<'a> {
        &self.sync
    }
}

impl<'a> SlidingContext<'a> {
    pub(super) fn new(
        engine: &'a Engine,
        reader: &'a Reader<'a>,
        request: &'a ConnectionRequest,
    ) -> ReadResult<Self> {
        let ConnectionRequest { request, state: connection, is_new, connections, .. } = request;
        let sync = SyncContext::new(engine, reader, &request.user, &request.device)?;
        let receipt_changes = if *is_new { None } else { receipt_changes(&sync, connection.seq)? };
        Ok(Self {
            sync,
            request,
            connection,
            is_new: *is_new,
            connections,
            receipt_changes,
            direct_rooms: OnceCell::new(),
        })
    }

    /// Returns the rooms that the user has marked as direct chats. They are read once.
    pub(super) fn direct_rooms(&self) -> ReadResult<&DirectRooms> {
        if let Some(rooms) = self.direct_rooms.get() {
            return Ok(rooms);
        }
        let rooms = DirectRooms::read(self.reader, self.user.as_str())?;
        Ok(self.direct_rooms.get_or_init(|| rooms))
    }
}

/// Finds changed receipts in the records after `after`.
fn receipt_changes(sync: &SyncContext<'_>, after: Seq) -> ReadResult<Option<ReceiptChanges>> {
    if sync.applied.saturating_sub(after) > RECORDS_MAX {
        return Ok(None);
    }
    let mut changes = ReceiptChanges::default();
    for seq in after + 1..=sync.applied {
        let Some(record) = sync.reader.record(seq)? else { continue };
        for fact in &record.facts {
            let Fact::Account(AccountFact::ReceiptMoved { room, .. }) = fact else { continue };
            changes.rooms.insert(room.to_string());
            if matches!(&record.aggregate, Aggregate::User(id) if id == sync.user.as_str()) {
                changes.own.insert(room.to_string());
            }
        }
    }
    Ok(Some(changes))
}
