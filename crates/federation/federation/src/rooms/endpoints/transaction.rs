//! `PUT /send`. The response follows when every valid event is durable: placed, or held until its past has been fetched.
//! Repeated transactions change nothing, because every part is recognised. Specification: Server-Server API,
//! "Transactions".

use std::{collections::BTreeMap, time::Duration};

use alphorn_http::{
    JsonResponse, Result,
    federation::{Edu, SignedRequest},
};
use alphorn_model::{OwnedRoomId, Refusal, json};
use axum::extract::State;
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use tokio::time::Instant;

use crate::rooms::{SharedRooms, delivery::Results, verification::RawEvent};

const PDUS_MAX: usize = 50;
const EDUS_MAX: usize = 100;

/// The EDUs that are applied before the events.
const KEY_EDUS: [&str; 3] = ["m.device_list_update", "m.signing_key_update", "m.direct_to_device"];

/// How long a transaction waits for a join and for a policy server.
const GAP_TIMEOUT: Duration = Duration::from_secs(10);

/// Most rooms of a transaction that are processed at once.
const ROOMS_AT_ONCE: usize = 8;

#[derive(Deserialize)]
struct Transaction {
    #[serde(default, deserialize_with = "crate::rooms::bounded_list::deserialize")]
    pdus: Vec<RawEvent>,
    #[serde(default, deserialize_with = "crate::rooms::bounded_list::deserialize")]
    edus: Vec<RawEvent>,
}

pub(super) async fn receive(State(rooms): State<SharedRooms>, request: SignedRequest) -> Result {
    let _turn = request.wait_for(rooms.transactions.lock(request.origin.as_str())).await?;
    // Each event and EDU is checked by itself, so that one with bad JSON does not block the others permanently.
    let parsed = serde_json::from_slice::<Transaction>(&request.body);
    let Transaction { pdus, edus } = parsed.map_err(|error| Refusal::bad_json(error.to_string()))?;
    if pdus.len() > PDUS_MAX || edus.len() > EDUS_MAX {
        return Err(Refusal::bad_json(format!(
            "a transaction has at most {PDUS_MAX} PDUs and {EDUS_MAX} EDUs"
        ))
        .into());
    }
    let origin = request.origin.clone();
    let edus: Vec<Edu> = edus.iter().filter_map(|edu| json::parse(edu.get().as_bytes()).ok()).collect();
    // Keys arrive before the events that they open. Other EDUs can refer to the events.
    let (keys, others): (Vec<_>, Vec<_>) =
        edus.into_iter().partition(|edu| KEY_EDUS.contains(&edu.edu_type.as_str()));
    if !keys.is_empty() {
        (rooms.receive_edus)(origin.clone(), keys).await?;
    }
    let (deadline, mut work) = (Instant::now() + GAP_TIMEOUT, Vec::new());
    for (id, events) in by_room(pdus) {
        work.push(rooms.receive_events(&origin, id, events, deadline));
    }
    let mut results = Results::new();
    for of_room in stream::iter(work).buffer_unordered(ROOMS_AT_ONCE).collect::<Vec<_>>().await {
        results.extend(of_room?);
    }
    if !others.is_empty() {
        (rooms.receive_edus)(origin, others).await?;
    }
    JsonResponse::from_value(&BTreeMap::from([("pdus", results)]))
}

fn by_room(pdus: Vec<RawEvent>) -> BTreeMap<OwnedRoomId, Vec<RawEvent>> {
    #[derive(Deserialize)]
    struct Head {
        room_id: OwnedRoomId,
    }
    let mut rooms = BTreeMap::<_, Vec<_>>::new();
    for pdu in pdus {
        if let Ok(head) = serde_json::from_str::<Head>(pdu.get()) {
            rooms.entry(head.room_id).or_default().push(pdu);
        }
    }
    rooms
}
