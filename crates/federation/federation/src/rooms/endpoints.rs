//! The endpoints of the Server-Server API that concern rooms.

mod history;
pub(crate) mod invite;
mod make_membership;
mod send_membership;
mod state;
mod transaction;

use alphorn_engine::{ReadError, graph::ServerView};
use alphorn_model::{OwnedServerName, Refusal, RoomId};
use alphorn_store::Reader;
use axum::{
    Router,
    routing::{get, post, put},
};

use crate::rooms::{Shared, SharedRooms, digests, residency_audit::Attempt, room::StoredRoom};

pub(crate) fn routes() -> Router<SharedRooms> {
    let version_1 = Router::new()
        .route("/send/{txn_id}", put(transaction::receive))
        .route("/make_join/{room}/{user}", get(make_membership::make_join))
        .route("/make_knock/{room}/{user}", get(make_membership::make_knock))
        .route("/make_leave/{room}/{user}", get(make_membership::make_leave))
        .route("/send_join/{room}/{event}", put(send_membership::send_join_v1))
        .route("/send_knock/{room}/{event}", put(send_membership::send_knock))
        .route("/send_leave/{room}/{event}", put(send_membership::send_leave_v1))
        .route("/invite/{room}/{event}", put(invite::invite_v1))
        .route("/event/{event}", get(history::event))
        .route("/backfill/{room}", get(history::backfill))
        .route("/get_missing_events/{room}", post(history::missing_events))
        .route("/timestamp_to_event/{room}", get(history::timestamp_to_event))
        .route("/event_auth/{room}/{event}", get(state::event_auth))
        .route("/state/{room}", get(state::state))
        .route("/state_ids/{room}", get(state::state_ids));
    let version_2 = Router::new()
        .route("/send_join/{room}/{event}", put(send_membership::send_join))
        .route("/send_leave/{room}/{event}", put(send_membership::send_leave))
        .route("/invite/{room}/{event}", put(invite::invite));
    Router::new()
        .nest("/_matrix/federation/v1", version_1)
        .nest("/_matrix/federation/v2", version_2)
        .route(digests::PATH, post(digests::respond))
}

impl Shared {
    /// Reads a room for a server that is in it, and has access.
    async fn read_for_member<T: Send + 'static>(
        &self,
        id: &RoomId,
        origin: OwnedServerName,
        read: impl FnOnce(&Reader<'_>, &StoredRoom, &ServerView<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let (server, own) = (origin.clone(), self.engine().server_name().clone());
        let read = self.read_room(id, move |reader, federation, stored| {
            // Other servers do not learn whether a room exists.
            let outside = || Refusal::forbidden("your server is not in this room");
            let stored = stored.ok_or_else(outside)?;
            // During a join, the state is a mixture of two, which can allow what both of them deny.
            let is_joining = reader.has_staged_state(stored.nid)?
                && !reader.is_server_in_room(stored.nid, own.as_str())?;
            if is_joining || !reader.is_server_in_room(stored.nid, origin.as_str())? {
                return Err(outside().into());
            }
            federation.check_room_access(reader, stored.nid, &origin)?;
            read(reader, &stored, &ServerView::open(reader, &stored.room.id, &origin)?)
        });
        self.audit_residency(Attempt::Read, (id, &server), read.await).await
    }
}

fn event_not_found() -> Refusal {
    Refusal::not_found("event not found")
}

/// Returns the values of a query parameter that can be repeated.
fn values<'q>(query: &'q [(String, String)], name: &'q str) -> impl Iterator<Item = &'q str> {
    query.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
}
