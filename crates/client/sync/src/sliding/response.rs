//! Builds the response of a sliding sync from one snapshot of the store.

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

use alphorn_model::RawJson;
use alphorn_store::{Membership, StoreError};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::{
    connection::{ConnectionDelta, SentRoom},
    connection_request::SlidingResponse,
    context::SlidingContext,
    extensions::RoomInResponse,
    lists::ListedRoomConfig,
    required_state::RequiredState,
    room::RoomResult,
    room_json::RoomJson,
};
use crate::{context::ReadResult, long_poll::PollResponse};

/// The approximate maximum size of the rooms in a response in bytes. Other rooms are in the next response.
const ROOMS_BYTES_MAX: usize = 4 << 20;

#[derive(Serialize)]
struct ResponseJson {
    #[serde(skip_serializing_if = "Map::is_empty")]
    lists: Map<String, Value>,
    rooms: BTreeMap<String, RoomJson>,
    extensions: BTreeMap<String, RawJson>,
}

impl SlidingContext<'_> {
    pub(super) fn respond(&self) -> ReadResult<PollResponse<SlidingResponse>> {
        let mut listed = self.listed_rooms()?;
        // Subscribed rooms are open in the client, so they come first if not all rooms fit.
        listed.rooms.sort_by_key(|room| !room.subscribed);
        let mut delta =
            ConnectionDelta { seq: self.applied, ephemeral: self.ephemeral, ..ConnectionDelta::default() };
        let mut rooms = BTreeMap::new();
        let mut returned: Vec<RoomInResponse<'_>> = Vec::new();
        let mut size_bytes = 0;
        for listed in &listed.rooms {
            if size_bytes > ROOMS_BYTES_MAX {
                break;
            }
            let result = self.room(listed)?;
            if let Some(json) = result.json {
                size_bytes += json.size_bytes();
                rooms.insert(listed.room.room_id.clone(), json);
            }
            if let Some(sent) = result.sent {
                delta.rooms.push((listed.room.nid, Some(sent)));
            }
            let RoomResult { is_initial, event_ids, .. } = result;
            returned.push(RoomInResponse { listed, is_initial, event_ids });
        }
        self.record_hidden_rooms(&mut delta, &returned);
        delta.required_states = required_states(&listed.rooms);
        let extensions = self.extensions(&returned, &listed.with_sticky_events, &mut delta)?;
        let is_empty = rooms.is_empty() && !extensions.has_changes;
        let names = self.request.lists.iter().map(|list| list.name.clone());
        let lists = names.zip(listed.counts.iter().map(|count| json!({ "count": count }))).collect();
        let json = serde_json::to_string(&ResponseJson { lists, rooms, extensions: extensions.json })
            .map_err(|error| StoreError::Inconsistent(error.to_string()))?;
        let response = SlidingResponse { json, delta, has_all_rooms: returned.len() == listed.rooms.len() };
        Ok(PollResponse { response, is_empty })
    }

    fn room(&self, listed: &ListedRoomConfig) -> ReadResult<RoomResult> {
        match listed.room.membership {
            Membership::Join => self.joined(listed),
            Membership::Invite | Membership::Knock => self.invited(listed),
            Membership::Leave | Membership::Ban => self.left(listed),
        }
    }

    /// Records for rooms that are no longer in a window up to which record the client has received them.
    fn record_hidden_rooms(&self, delta: &mut ConnectionDelta, returned: &[RoomInResponse<'_>]) {
        let visible: HashSet<i64> = returned.iter().map(|room| room.listed.room.nid).collect();
        for (room, sent) in &self.connection.rooms {
            if sent.sent_until.is_none() && !visible.contains(room) {
                let sent = SentRoom { sent_until: Some(self.connection.seq), ..sent.clone() };
                delta.rooms.push((*room, Some(sent)));
            }
        }
    }
}

/// Returns the required states of the rooms without duplicates.
fn required_states(listed: &[ListedRoomConfig]) -> Vec<Arc<RequiredState>> {
    let mut states: Vec<Arc<_>> = Vec::new();
    for ListedRoomConfig { config, .. } in listed {
        if !states.iter().any(|state| Arc::ptr_eq(state, &config.required_state)) {
            states.push(Arc::clone(&config.required_state));
        }
    }
    states
}
