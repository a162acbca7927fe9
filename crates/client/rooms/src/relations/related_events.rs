//! `GET /_matrix/client/v1/rooms/{roomId}/relations/{eventId}[/{relType}[/{eventType}]]`.
//! Specification: Client-Server API, "Forming relationships between events".

use std::collections::{BTreeMap, BTreeSet, HashSet};

use alphorn_engine::ReadError;
use alphorn_engine::view::{View, VisibleEvent};
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position};
use alphorn_store::Relation;
use axum::extract::State;
use serde::Deserialize;

use crate::access::{self, VisibleRoom};
use crate::history::paginate::Direction;

/// The default and maximum number of events in a response.
const LIMIT: usize = 50;
const LIMIT_MAX: usize = 500;

/// The maximum depth of recursive relations.
const DEPTH_MAX: u32 = 3;

/// The maximum number of relations to examine for one response.
const EXAMINED_MAX: usize = 5_000;

#[derive(Deserialize)]
pub(super) struct Params {
    from: Option<String>,
    to: Option<String>,
    limit: Option<usize>,
    dir: Option<Direction>,
    recurse: Option<bool>,
}

struct RelationsQuery {
    parent: String,
    rel_type: Option<String>,
    event_type: Option<String>,
    direction: Direction,
    from: Option<Position>,
    to: Option<Position>,
    limit: usize,
    recurse: bool,
}

pub(super) async fn all(
    State(app): State<App>,
    client: Client,
    Path((room, parent)): Path<(OwnedRoomId, String)>,
    Query(params): Query<Params>,
) -> Result {
    get(&app, &client, room, parent, None, None, params).await
}

pub(super) async fn of_type(
    State(app): State<App>,
    client: Client,
    Path((room, parent, rel_type)): Path<(OwnedRoomId, String, String)>,
    Query(params): Query<Params>,
) -> Result {
    get(&app, &client, room, parent, Some(rel_type), None, params).await
}

pub(super) async fn of_types(
    State(app): State<App>,
    client: Client,
    Path((room, parent, rel_type, event_type)): Path<(OwnedRoomId, String, String, String)>,
    Query(params): Query<Params>,
) -> Result {
    get(&app, &client, room, parent, Some(rel_type), Some(event_type), params).await
}

async fn get(
    app: &App,
    client: &Client,
    room: OwnedRoomId,
    parent: String,
    rel_type: Option<String>,
    event_type: Option<String>,
    params: Params,
) -> Result {
    client.require_not_guest()?;
    let token = |text: Option<String>| {
        text.filter(|text| !text.is_empty()).map(|text| access::position(&text)).transpose()
    };
    let query = RelationsQuery {
        parent,
        rel_type,
        event_type,
        direction: params.dir.unwrap_or(Direction::Back),
        from: token(params.from)?,
        to: token(params.to)?,
        limit: params.limit.unwrap_or(LIMIT).clamp(1, LIMIT_MAX),
        recurse: params.recurse.unwrap_or(false),
    };
    access::wait_for_token(app, query.from).await?;

    let response = access::read_as(app, client, move |view| {
        let room = VisibleRoom::open(view, &room).map_err(|error| match error {
            ReadError::Refused(_) => access::event_not_found().into(),
            failed @ ReadError::Store(_) => failed,
        })?;
        room.event(view, &query.parent)?;
        respond(view, &room, &query)
    })
    .await?;
    Ok(JsonResponse::new(response))
}

fn respond(view: &View<'_>, room: &VisibleRoom, query: &RelationsQuery) -> Result<String, ReadError> {
    let end = room.end();
    let (after, up_to) = match query.direction {
        Direction::Back => (query.to.unwrap_or(Position::EARLIEST), query.from.unwrap_or(end).min(end)),
        Direction::Forward => (query.from.unwrap_or(Position::EARLIEST), query.to.unwrap_or(end).min(end)),
    };
    let mut events: Vec<VisibleEvent> = Vec::new();
    let mut next = None;
    let (relations, depth) = if query.recurse { recursive_relations(view, room, query)? } else { (None, 0) };
    let mut next_position = if query.direction == Direction::Back { up_to } else { after };
    let mut examined = 0;
    'pages: loop {
        let page = match &relations {
            Some(relations) => relations_between(relations, query.direction, after, up_to),
            None => direct_relations(view, room, query, next_position, after, up_to)?,
        };
        let last = relations.is_some() || page.len() <= query.limit;
        for relation in page {
            if events.len() == query.limit || examined >= EXAMINED_MAX {
                next = Some(next_position);
                break 'pages;
            }
            examined += 1;
            next_position = match query.direction {
                Direction::Back => Position(relation.position.0 - 1),
                Direction::Forward => relation.position,
            };
            if query.matches(&relation) {
                events.extend(related_event(view, room, &relation)?);
            }
        }
        if last {
            break;
        }
    }
    let mut text = format!("{{\"chunk\":{}", access::array(view, &events)?);
    if let Some(next) = next {
        text.push_str(&format!(",\"next_batch\":\"{}\"", next.to_token()));
    }
    if let Some(from) = query.from {
        text.push_str(&format!(",\"prev_batch\":\"{}\"", from.to_token()));
    }
    if query.recurse {
        text.push_str(&format!(",\"recursion_depth\":{depth}"));
    }
    text.push('}');
    Ok(text)
}

/// Returns the event of a relation, or `None` if it is not visible to the user or hidden by their settings.
fn related_event(
    view: &View<'_>,
    room: &VisibleRoom,
    relation: &Relation,
) -> Result<Option<VisibleEvent>, ReadError> {
    let event = view.reader.event_at(relation.position)?.filter(|event| event.room == room.row.nid);
    let Some(event) = event.map(|event| view.visible_event(event)).transpose()?.flatten() else {
        return Ok(None);
    };
    Ok(if view.is_ignored(&event)? { None } else { Some(event) })
}

/// Returns the next page of direct relations.
fn direct_relations(
    view: &View<'_>,
    room: &VisibleRoom,
    query: &RelationsQuery,
    next_position: Position,
    after: Position,
    up_to: Position,
) -> Result<Vec<Relation>, ReadError> {
    let (room, parent, size) = (room.row.nid, &query.parent, query.limit + 1);
    Ok(match query.direction {
        Direction::Back => view.reader.relations_backwards(room, parent, after, next_position, size)?,
        Direction::Forward => view.reader.relations_forwards(room, parent, next_position, up_to, size)?,
    })
}

/// Returns all visible relations, direct and indirect, in timeline order, and their depth.
fn recursive_relations(
    view: &View<'_>,
    room: &VisibleRoom,
    query: &RelationsQuery,
) -> Result<(Option<BTreeMap<Position, Relation>>, u32), ReadError> {
    let mut found = BTreeMap::new();
    let mut seen = HashSet::from([query.parent.clone()]);
    let mut parents = BTreeSet::from([query.parent.clone()]);
    let mut depth = 0;
    while depth < DEPTH_MAX && !parents.is_empty() {
        let mut children = BTreeSet::new();
        for parent in &parents {
            let left = EXAMINED_MAX.saturating_sub(found.len());
            let (nid, end) = (room.row.nid, room.end());
            for relation in view.reader.relations_backwards(nid, parent, Position::EARLIEST, end, left)? {
                let Some(event) = related_event(view, room, &relation)? else { continue };
                if seen.insert(event.event_id.to_string()) {
                    children.insert(event.event_id.to_string());
                }
                found.insert(relation.position, relation);
            }
        }
        depth += u32::from(!children.is_empty());
        if children.is_empty() {
            break;
        }
        parents = children;
    }
    Ok((Some(found), depth))
}

fn relations_between(
    relations: &BTreeMap<Position, Relation>,
    direction: Direction,
    after: Position,
    up_to: Position,
) -> Vec<Relation> {
    if after >= up_to {
        return Vec::new();
    }
    let range = relations.range((std::ops::Bound::Excluded(after), std::ops::Bound::Included(up_to)));
    let mut page: Vec<_> = range.map(|(_, relation)| relation.clone()).collect();
    if direction == Direction::Back {
        page.reverse();
    }
    page
}

impl RelationsQuery {
    fn matches(&self, relation: &Relation) -> bool {
        self.rel_type.as_ref().is_none_or(|rel_type| *rel_type == relation.rel_type)
            && self.event_type.as_ref().is_none_or(|event_type| *event_type == relation.kind)
    }
}
