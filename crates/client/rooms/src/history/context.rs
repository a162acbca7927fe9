//! `GET /_matrix/client/v3/rooms/{roomId}/context/{eventId}`. Specification: Client-Server API, "Event
//! context".

use alphorn_engine::ReadError;
use alphorn_engine::view::{EventHead, View, VisibleEvent};
use alphorn_http::filter::RoomEventFilter;
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position};
use axum::extract::State;
use serde::Deserialize;

use super::paginate::{self, Direction, EventMatcher, TimelineChunk};
use crate::access::{self, VisibleRoom};

/// The default and maximum number of events around the requested one.
const LIMIT: usize = 10;
const LIMIT_MAX: usize = 200;

#[derive(Deserialize)]
pub(super) struct Params {
    limit: Option<usize>,
    filter: Option<String>,
}

pub(super) async fn context(
    State(app): State<App>,
    client: Client,
    Path((room, event)): Path<(OwnedRoomId, String)>,
    Query(params): Query<Params>,
) -> Result {
    let filter = paginate::filter(params.filter.as_deref())?;
    let limit = params.limit.unwrap_or(LIMIT).min(LIMIT_MAX);
    let response = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open(view, &room)?;
        let event = room.event(view, &event)?;
        respond(view, &room, &event, limit, &filter)
    })
    .await?;
    Ok(JsonResponse::new(response))
}

/// Returns the events before and after an event.
pub(crate) fn around(
    view: &View<'_>,
    room: &VisibleRoom,
    event: &VisibleEvent,
    before: usize,
    after: usize,
    filter: &RoomEventFilter,
) -> Result<(TimelineChunk, TimelineChunk), ReadError> {
    let matcher = EventMatcher::new(filter);
    let start = Position(event.position.0 - 1);
    let before = matcher.read_page(view, room, Direction::Back, start, Position::EARLIEST, before)?;
    let after = matcher.read_page(view, room, Direction::Forward, event.position, room.end(), after)?;
    Ok((before, after))
}

fn respond(
    view: &View<'_>,
    room: &VisibleRoom,
    event: &VisibleEvent,
    limit: usize,
    filter: &RoomEventFilter,
) -> Result<String, ReadError> {
    let (before, after) = around(view, room, event, limit / 2, limit - limit / 2, filter)?;
    let last = after.events.last().map_or(event.position, |event| event.position);
    let positions = view.state_at(room.row.nid, last, !filter.lazy_load_members)?;
    let mut state = view.events_at(positions.into_iter().map(|(_, _, position)| position))?;
    if filter.event.types.is_some() || !filter.event.not_types.is_empty() {
        let mut matching = Vec::new();
        for event in state {
            if filter.matches(&EventHead::parse(&event)?) {
                matching.push(event);
            }
        }
        state = matching;
    }
    if filter.lazy_load_members {
        let events = before.events.iter().chain([event]).chain(&after.events);
        state.extend(paginate::members_of(view, room, events, last)?);
    }
    let mut text = format!(
        "{{\"start\":\"{}\",\"end\":\"{}\",\"event\":{}",
        before.next.to_token(),
        after.next.to_token(),
        view.event(event)?.get()
    );
    for (name, events) in
        [("events_before", &before.events), ("events_after", &after.events), ("state", &state)]
    {
        text.push_str(&format!(",\"{name}\":{}", access::array(view, events)?));
    }
    text.push('}');
    Ok(text)
}
