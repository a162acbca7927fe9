//! A room in memory, loaded from the store.

use std::sync::Arc;

use alphorn_domain::{Pdu, RoomState};
use alphorn_model::{Aggregate, ErrorCode, EventId, OwnedEventId, OwnedRoomId, Refusal, RoomId, Seq};
use alphorn_store::{Reader, StoreError, StoredEvent};

use crate::{Engine, ReadError};

/// A room in memory.
pub(super) struct LoadedRoom {
    pub(super) state: RoomState,
    /// The room's numeric id in the store.
    pub(super) nid: i64,
    /// The last record of the room, which is the precondition of the next one.
    pub(super) head: Seq,
}

impl LoadedRoom {
    pub(super) async fn load(engine: &Engine, room_id: &OwnedRoomId) -> Result<Self, Refusal> {
        let key = aggregate_key(room_id);
        let load = || {
            let room_id = room_id.clone();
            engine.read_locked(&key, move |reader| Self::read(reader, &room_id))
        };
        match load().await {
            // Another node may have created the room a moment ago.
            Err(refusal) if refusal.code == ErrorCode::NotFound => {
                read_barrier(engine).await?;
                load().await
            }
            loaded => loaded,
        }
    }

    pub(super) fn read(reader: &Reader<'_>, room_id: &OwnedRoomId) -> Result<Self, ReadError> {
        let row = reader.room(room_id.as_str())?.ok_or_else(|| Refusal::not_found("unknown room"))?;
        let head = reader.aggregate_seq(&aggregate_key(room_id))?;
        let mut state = Vec::new();
        for (_, _, position) in reader.current_state(row.nid, false)? {
            if let Some(event) = reader.event_at(position)? {
                state.push(parse_event(&event, room_id)?);
            }
        }
        let mut extremities = Vec::new();
        let mut extremity_events = Vec::new();
        for (id, depth) in reader.extremities(row.nid)? {
            match reader.event_of_graph(&id) {
                // Only rooms of the first two versions need more than its id.
                Err(StoreError::Record { .. }) => {}
                event => extremity_events.extend(event?),
            }
            extremities.push((parse_event_id(&id)?, depth));
        }
        // A local user was invited to a room of other servers, or is joining it.
        if extremities.is_empty() {
            return Err(Refusal::forbidden("you are not joined to this room").into());
        }
        let mut state = RoomState::load(room_id.clone(), &row.version, state, extremities)
            .map_err(|error| StoreError::Inconsistent(format!("room {room_id}: {error}")))?;
        state.set_closed(row.closed);
        for event in extremity_events {
            state.provide_extremity(&*parse_event(&event, room_id)?);
        }
        // Senders choose the depth. Forks from old states must not keep newer members from writing.
        if !state.can_merge_extremities() {
            let distances = crate::graph::distances_from_current(reader, room_id)?;
            state.rank_extremities(|id| distances.get(id).copied().unwrap_or(usize::MAX));
        }
        Ok(Self { state, nid: row.nid, head })
    }
}

/// Waits until this node has applied everything that any node had committed when this was called.
pub(super) async fn read_barrier(engine: &Engine) -> Result<(), Refusal> {
    let unknown = |_| Refusal::writes_unavailable("this node does not know the current state of the room");
    engine.read_barrier().await.map_err(unknown)
}

pub(super) fn aggregate_key(room_id: &RoomId) -> String {
    Aggregate::Room(room_id.to_string()).key()
}

pub(super) fn parse_event(event: &StoredEvent, room_id: &RoomId) -> Result<Arc<Pdu>, ReadError> {
    Pdu::parse(event.event_id.clone(), room_id.to_owned(), &event.pdu, false)
        .map(Arc::new)
        .map_err(|error| StoreError::Inconsistent(format!("event {}: {error}", event.event_id)).into())
}

pub(super) fn parse_event_id(id: &str) -> Result<OwnedEventId, ReadError> {
    EventId::parse(id).map_err(|_| StoreError::Inconsistent(format!("event id {id}")).into())
}
