//! `GET /event`, `GET /backfill`, `POST /get_missing_events` and `GET /timestamp_to_event`. Specification: Server-Server
//! API, "Retrieving events", "Backfilling and retrieving missing events".

use std::collections::HashSet;

use alphorn_engine::view::event_at_time;
use alphorn_http::{
    JsonResponse, Path, Query, Result,
    federation::{Origin, SignedRequest},
};
use alphorn_model::{
    EventId, OwnedEventId, OwnedRoomId, Position, RawJson, Refusal, RoomId, ServerName, TimestampMs,
};
use axum::extract::State;
use serde::{Deserialize, Serialize};

use super::{event_not_found, values};
use crate::rooms::SharedRooms;

/// Most events in a response, and most events from which it starts.
const EVENTS_MAX: usize = 100;

/// The default limit of `/get_missing_events`.
const MISSING_EVENTS: usize = 10;

fn transaction(rooms: &SharedRooms, pdus: &[RawJson]) -> Result {
    #[derive(Serialize)]
    struct Transaction<'a> {
        origin: &'a ServerName,
        origin_server_ts: TimestampMs,
        pdus: &'a [RawJson],
    }
    let engine = rooms.engine();
    JsonResponse::from_value(&Transaction {
        origin: engine.server_name(),
        origin_server_ts: engine.now_ms(),
        pdus,
    })
}

pub(super) async fn event(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    Path(id): Path<OwnedEventId>,
) -> Result {
    let requested = id.clone();
    let read = rooms.engine().read(move |reader| {
        let found = reader.graph_event(requested.as_str())?.ok_or_else(event_not_found)?;
        let row = reader.room_by_nid(found.event.room)?.ok_or_else(event_not_found)?;
        Ok(RoomId::parse(row.room_id).map_err(|_| event_not_found())?)
    });
    let event = rooms.read_for_member(&read.await?, origin, move |_, _, view| view.event(&id)).await?;
    transaction(&rooms, &[event.ok_or_else(event_not_found)?])
}

pub(super) async fn backfill(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    Path(room): Path<OwnedRoomId>,
    Query(query): Query<Vec<(String, String)>>,
) -> Result {
    let limit =
        values(&query, "limit").next().ok_or_else(|| Refusal::missing_param("missing parameter `limit`"))?;
    let limit: usize = limit.parse().map_err(|_| Refusal::invalid_param("`limit` is not a number"))?;
    let from = values(&query, "v").filter_map(|id| EventId::parse(id).ok()).take(EVENTS_MAX).collect();
    let read = rooms.read_for_member(&room, origin, move |_, _, view| {
        view.history(from, HashSet::new(), 0, limit.min(EVENTS_MAX))
    });
    transaction(&rooms, &read.await?)
}

/// Most previous events that a response gets in addition to the deepest ones: as many as one event can have.
const PREVIOUS_MAX: usize = 20;

/// Replaces the last of the deepest events by those previous events that are not among them. Otherwise a long branch would
/// displace the end of a short one, and Synapse drops an event if the response lacks one of its previous events.
fn with_previous(mut deepest: Vec<RawJson>, previous: Vec<RawJson>, limit: usize) -> Vec<RawJson> {
    let contains =
        |events: &[RawJson], event: &RawJson| events.iter().any(|other| other.get() == event.get());
    let mut others_max = limit.saturating_sub(previous.len());
    deepest.retain(|event| {
        if contains(&previous, event) {
            return true;
        }
        let has_space = others_max > 0;
        others_max = others_max.saturating_sub(1);
        has_space
    });
    let displaced: Vec<_> = previous.into_iter().filter(|event| !contains(&deepest, event)).collect();
    deepest.extend(displaced);
    deepest
}

pub(super) async fn missing_events(
    State(rooms): State<SharedRooms>,
    Path(room): Path<OwnedRoomId>,
    request: SignedRequest,
) -> Result {
    #[derive(Deserialize)]
    struct Body {
        #[serde(default)]
        earliest_events: HashSet<OwnedEventId>,
        #[serde(default)]
        latest_events: Vec<OwnedEventId>,
        limit: Option<usize>,
        min_depth: Option<u64>,
    }
    #[derive(Serialize)]
    struct Response {
        events: Vec<RawJson>,
    }
    let mut body: Body = request.json(&rooms.app).await?;
    body.latest_events.truncate(EVENTS_MAX);
    let read = rooms.read_for_member(&room, request.origin, move |_, _, view| {
        let from = view.previous_events(&body.latest_events)?;
        let mut known: HashSet<_> = body.earliest_events.into_iter().chain(body.latest_events).collect();
        let (min_depth, limit) =
            (body.min_depth.unwrap_or(0), body.limit.unwrap_or(MISSING_EVENTS).min(EVENTS_MAX));
        let deepest = view.history(from.clone(), known.clone(), min_depth, limit)?;
        let mut previous = Vec::new();
        for id in from {
            if previous.len() < limit.min(PREVIOUS_MAX) && known.insert(id.clone()) {
                previous.extend(view.history(vec![id], HashSet::new(), min_depth, 1)?);
            }
        }
        Ok(with_previous(deepest, previous, limit))
    });
    JsonResponse::from_value(&Response { events: read.await?.into_iter().rev().collect() })
}

#[derive(Deserialize)]
pub(super) struct TimeQuery {
    ts: TimestampMs,
    dir: Direction,
}

#[derive(Deserialize, PartialEq, Eq)]
enum Direction {
    #[serde(rename = "f")]
    Forward,
    #[serde(rename = "b")]
    Back,
}

pub(super) async fn timestamp_to_event(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    Path(room): Path<OwnedRoomId>,
    Query(query): Query<TimeQuery>,
) -> Result {
    // The server can fetch every event, at least without its content.
    let read = rooms.read_for_member(&room, origin, move |reader, stored, _| {
        let end = Position::end_of(reader.applied()?);
        event_at_time(reader, (stored.nid, end), query.ts, query.dir == Direction::Forward, |_| Ok(true))
    });
    JsonResponse::from_value(&read.await?)
}
