//! The context of a sliding sync.

use std::{cell::OnceCell, ops::Deref};

use alphorn_store::Reader;

use super::{
    connection::ConnectionState, connection_request::ConnectionRequest, connections::Connections,
    direct_rooms::DirectRooms, request::SyncRequest,
};
use crate::{
    attempt::Attempt,
    context::{ReadResult, SyncContext},
};

/// The snapshot of the store, with the request and the state of its connection.
pub(super) struct SlidingContext<'a> {
    sync: SyncContext<'a>,
    pub(super) request: &'a SyncRequest,
    pub(super) connection: &'a ConnectionState,
    /// Whether the connection is new, so that the client has received nothing yet.
    pub(super) is_new: bool,
    pub(super) connections: &'a Connections,
    direct_rooms: OnceCell<DirectRooms>,
}

impl<'a> Deref for SlidingContext<'a> {
    type Target = SyncContext<'a>;

    fn deref(&self) -> &SyncContext<'a> {
        &self.sync
    }
}

impl<'a> SlidingContext<'a> {
    pub(super) fn new(
        attempt: Attempt<'a>,
        reader: &'a Reader<'a>,
        request: &'a ConnectionRequest,
    ) -> ReadResult<Self> {
        let ConnectionRequest { request, state: connection, is_new, connections, .. } = request;
        let sync = SyncContext::new(attempt, reader, &request.user, &request.device)?;
        Ok(Self { sync, request, connection, is_new: *is_new, connections, direct_rooms: OnceCell::new() })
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
