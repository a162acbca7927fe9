//! `GET /state`, `GET /state_ids` and `GET /event_auth`. Specification: Server-Server API, "Retrieving events",
//! "Retrieving event authorization information".

use alphorn_engine::graph::StateResponse;
use alphorn_http::{JsonResponse, Path, Query, Result, federation::Origin};
use alphorn_model::{OwnedEventId, OwnedRoomId, OwnedServerName, RawJson, Refusal};
use axum::extract::State;
use serde::{Deserialize, Serialize};

use super::event_not_found;
use crate::rooms::SharedRooms;

#[derive(Deserialize)]
pub(super) struct Params {
    event_id: OwnedEventId,
}

/// Returns the JSON of events.
pub(super) fn pdus(events: Vec<(OwnedEventId, RawJson)>) -> Vec<RawJson> {
    events.into_iter().map(|(_, pdu)| pdu).collect()
}

#[derive(Serialize)]
struct Events {
    #[serde(skip_serializing_if = "Option::is_none")]
    pdus: Option<Vec<RawJson>>,
    auth_chain: Vec<RawJson>,
}

async fn read(
    rooms: &SharedRooms,
    origin: OwnedServerName,
    room: &OwnedRoomId,
    id: OwnedEventId,
) -> Result<StateResponse, Refusal> {
    let _permit = rooms.state_responses.acquire().await;
    let state = rooms.read_for_member(room, origin, move |_, _, view| view.state_before(&id, true)).await?;
    state.ok_or_else(|| Refusal::not_found("the state at this event is not known"))
}

pub(super) async fn state(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    let StateResponse { state, auth_chain } = read(&rooms, origin, &room, params.event_id).await?;
    JsonResponse::from_value(&Events { pdus: Some(pdus(state)), auth_chain: pdus(auth_chain) })
}

pub(super) async fn state_ids(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    let StateResponse { state, auth_chain } = read(&rooms, origin, &room, params.event_id).await?;
    let ids = |events: Vec<(OwnedEventId, RawJson)>| events.into_iter().map(|(id, _)| id).collect::<Vec<_>>();
    JsonResponse::from_value(&serde_json::json!({ "pdu_ids": ids(state), "auth_chain_ids": ids(auth_chain) }))
}

pub(super) async fn event_auth(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    Path((room, id)): Path<(OwnedRoomId, OwnedEventId)>,
) -> Result {
    let chain = rooms.read_for_member(&room, origin, move |_, _, view| view.auth_chain(&id)).await?;
    JsonResponse::from_value(&Events { pdus: None, auth_chain: pdus(chain.ok_or_else(event_not_found)?) })
}
