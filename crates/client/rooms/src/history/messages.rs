//! `GET /_matrix/client/v3/rooms/{roomId}/messages`. Specification: Client-Server API, "Getting events
//! for a room", "Lazy-loading room members".

use std::sync::Arc;

use alphorn_engine::{ReadError, view::View};
use alphorn_http::filter::{LIMIT_MAX, RoomEventFilter};
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedEventId, OwnedRoomId, Position};
use alphorn_store::PurgedPage;
use axum::extract::State;
use serde::Deserialize;

use super::paginate::{self, Direction, EventMatcher};
use crate::access::{self, VisibleRoom};

/// The default number of events in a response.
const LIMIT: u64 = 10;

/// Most events of a purged history that one page covers, whether or not they can be fetched again.
const PURGED_ROWS_MAX: usize = 100;

#[derive(Deserialize)]
pub(super) struct Params {
    from: Option<String>,
    to: Option<String>,
    /// Required by the specification. Some clients leave it out, and other servers then return the oldest events first.
    dir: Option<Direction>,
    limit: Option<u64>,
    filter: Option<String>,
}

struct MessagesQuery {
    room: OwnedRoomId,
    direction: Direction,
    from: Option<Position>,
    to: Option<Position>,
    limit: usize,
    filter: RoomEventFilter,
    synapse_pagination: bool,
}

pub(super) async fn messages(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    let filter = paginate::filter(params.filter.as_deref())?;
    let token = |text: Option<String>| {
        text.filter(|text| !text.is_empty()).map(|text| access::position(&text)).transpose()
    };
    let limit = params.limit.or(filter.event.limit).unwrap_or(LIMIT).clamp(1, LIMIT_MAX);
    let query = MessagesQuery {
        room,
        direction: params.dir.unwrap_or(Direction::Forward),
        from: token(params.from)?,
        to: token(params.to)?,
        limit: usize::try_from(limit).unwrap_or(1),
        filter,
        synapse_pagination: app.config().synapse_pagination,
    };
    access::wait_for_token(&app, query.from).await?;

    let query = Arc::new(query);
    let read = |attempt| {
        let query = Arc::clone(&query);
        access::read_as(&app, &client, move |view| respond(view, &query, attempt))
    };
    let mut page = read(Attempt::First).await?;
    if !page.purged.is_empty()
        && let Some(remote) = app.engine().remote_rooms()
    {
        remote.fetch_purged(query.room.clone(), page.purged).await;
        page = read(Attempt::First).await?;
    }
    let Page { response, lack, .. } = page;
    let Some((remote, lack)) = app.engine().remote_rooms().zip(lack) else {
        return Ok(JsonResponse::new(response));
    };
    let attempt = match lack {
        Lack::Hole(hole) if remote.fill_hole(query.room.clone(), hole).await => {
            Attempt::AfterFill { passed: None }
        }
        Lack::Hole(hole) => Attempt::AfterFill { passed: Some(hole) },
        Lack::History if remote.backfill(query.room.clone()).await => Attempt::AfterFill { passed: None },
        Lack::History => return Ok(JsonResponse::new(response)),
    };
    Ok(JsonResponse::new(read(attempt).await?.response))
}

struct Page {
    response: String,
    /// The newest of what it lacks, other than purged messages.
    lack: Option<Lack>,
    /// If it passes purged messages, these and some that follow them.
    purged: Vec<OwnedEventId>,
}

/// What other servers can add to a page.
enum Lack {
    /// The events of the hole at this position.
    Hole(Position),
    /// The history before the timeline.
    History,
}

#[derive(Clone, Copy)]
enum Attempt {
    First,
    /// Other servers were asked. The page ends where more is missing, and tells the client to continue there.
    AfterFill {
        /// A hole that nobody can fill now.
        passed: Option<Position>,
    },
}

fn respond(view: &View<'_>, query: &MessagesQuery, attempt: Attempt) -> Result<Page, ReadError> {
    let room = VisibleRoom::open(view, &query.room)?;
    let end = room.end();
    let (from, to) = match query.direction {
        Direction::Back => (query.from.unwrap_or(end).min(end), query.to.unwrap_or(Position::EARLIEST)),
        Direction::Forward => (query.from.unwrap_or(Position::EARLIEST), query.to.unwrap_or(end).min(end)),
    };
    let matcher = EventMatcher::new(&query.filter);
    let (is_after_fill, holes_from) = match attempt {
        Attempt::First => (false, from),
        Attempt::AfterFill { passed } => (true, passed.map_or(from, |hole| Position(hole.0 - 1))),
    };
    let hole = view.reader.hole_at_or_before(room.row.nid, holes_from)?;
    let hole = hole.filter(|hole| query.direction == Direction::Back && hole.edge > to);
    let stop = hole.as_ref().filter(|_| is_after_fill).map(|hole| hole.edge.min(from));
    let is_backwards = query.direction == Direction::Back;
    let purged = match is_backwards == (from > to) {
        true => view.reader.purged_page(&room.row, (from, to), PURGED_ROWS_MAX)?,
        false => PurgedPage::default(),
    };
    // Paging forwards does not stop at holes.
    let stop = stop.max(purged.end);
    let mut chunk = matcher.read_page(view, &room, query.direction, from, stop.unwrap_or(to), query.limit)?;
    if let Some(stop) = stop.filter(|_| !chunk.more) {
        (chunk.next, chunk.more) = (stop, true);
    }
    let start = query.from.unwrap_or(from).to_token();
    let mut text = format!("{{\"start\":\"{start}\"");
    // At the start of the room there is no next page. At the end there may be one later.
    let may_continue =
        (query.direction == Direction::Forward || query.synapse_pagination) && !chunk.events.is_empty();
    let lacks_history = !chunk.more
        && query.direction == Direction::Back
        && query.to.is_none()
        && view.reader.entered_room(room.row.nid)?.is_some_and(|entered| !entered.missing.is_empty());
    if chunk.more || may_continue || (lacks_history && is_after_fill) {
        text.push_str(&format!(",\"end\":\"{}\"", chunk.next.to_token()));
    }
    text.push_str(",\"chunk\":");
    text.push_str(&access::array(view, &chunk.events)?);
    if query.filter.lazy_load_members {
        let newest = chunk.events.iter().map(|event| event.position).max().unwrap_or(from);
        let members = paginate::members_of(view, &room, &chunk.events, newest)?;
        text.push_str(",\"state\":");
        text.push_str(&access::array(view, &members)?);
    }
    text.push('}');
    let hole =
        hole.filter(|hole| !chunk.more || hole.edge > chunk.next).map(|hole| Lack::Hole(hole.position));
    let has_passed = |at: Position| if is_backwards { at > chunk.next } else { at <= chunk.next };
    let passes_purged = purged.messages.first().is_some_and(|(at, _)| !chunk.more || has_passed(*at));
    let purged = purged.messages.into_iter().filter(|_| passes_purged).map(|(_, id)| id).collect();
    Ok(Page { response: text, lack: hole.or(lacks_history.then_some(Lack::History)), purged })
}
