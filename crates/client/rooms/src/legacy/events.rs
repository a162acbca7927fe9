//! `GET /_matrix/client/v3/events`, deprecated: new events of all joined rooms, or of one room that the user can read.
//! Specification: Client-Server API, "Room Previews".

use std::time::Duration;

use alphorn_engine::view::{View, VisibleEvent};
use alphorn_engine::{Engine, ReadError, Topic};
use alphorn_http::{App, Client, JsonResponse, Query, Result};
use alphorn_model::{OwnedRoomId, Position, Refusal, Seq, SyncToken};
use alphorn_store::Membership;
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::event_format;
use crate::access::{self, VisibleRoom};

/// The maximum duration of a long poll.
const TIMEOUT_MS_MAX: u64 = 120_000;

/// The default and maximum number of events in a response.
const EVENTS_DEFAULT: usize = 100;
const EVENTS_MAX: usize = 500;

/// The maximum number of events in one record.
const EVENTS_PER_RECORD_MAX: usize = alphorn_model::position::FACTS_PER_RECORD_MAX;

#[derive(Deserialize)]
pub(super) struct Params {
    from: Option<String>,
    timeout: Option<u64>,
    room_id: Option<OwnedRoomId>,
    limit: Option<usize>,
}

#[derive(Clone)]
struct EventsQuery {
    from: SyncToken,
    room: Option<OwnedRoomId>,
    limit: usize,
}

struct StreamChunk {
    chunk: Vec<Value>,
    end: SyncToken,
}

pub(super) async fn events(State(app): State<App>, client: Client, Query(params): Query<Params>) -> Result {
    if params.room_id.is_none() {
        client.require_not_guest()?;
    }
    let engine = app.engine();
    let (now, ephemeral) = (engine.notifier().applied(), engine.ephemeral());
    let current = SyncToken {
        epoch: engine.epochs().current(),
        seq: now,
        node: ephemeral.node_run(),
        ephemeral: ephemeral.position(),
        inbox: None,
        sticky: None,
    };
    let from = match params.from.as_deref() {
        None | Some("") if params.room_id.is_none() => {
            SyncToken { seq: app.sync_positions().take(&client).map_or(now, |seq| seq.min(now)), ..current }
        }
        None | Some("" | "END") => current,
        Some(text) => {
            let token = SyncToken::parse(text)
                .map(|token| engine.epochs().translate(token))
                .or_else(|| {
                    Position::from_token(text)
                        .map(|place| SyncToken { seq: place.max(Position::START).seq(), ..current })
                })
                .ok_or_else(|| Refusal::invalid_param("invalid `from` token"))?;
            SyncToken { seq: token.seq.min(now), ..token }
        }
    };
    let deadline = Instant::now() + Duration::from_millis(params.timeout.unwrap_or(0).min(TIMEOUT_MS_MAX));
    let limit = params.limit.unwrap_or(EVENTS_DEFAULT).clamp(1, EVENTS_MAX);
    let query = EventsQuery { from, room: params.room_id, limit };
    let page = wait(&app, &client, query, deadline).await?;
    JsonResponse::from_value(
        &json!({ "start": from.to_string(), "end": page.end.to_string(), "chunk": page.chunk }),
    )
}

async fn wait(
    app: &App,
    client: &Client,
    query: EventsQuery,
    deadline: Instant,
) -> Result<StreamChunk, Refusal> {
    let engine = app.engine();
    loop {
        let keys = {
            let (room, name) = (query.room.clone(), client.user.to_string());
            engine
                .read(move |reader| {
                    let mut keys = vec![Topic::user(&name)];
                    match &room {
                        Some(room) => keys.push(Topic::room(room.as_str())),
                        None => {
                            let ids = reader.room_ids_with_membership(&name, Membership::Join)?;
                            keys.extend(ids.iter().map(|id| Topic::room(id)));
                        }
                    }
                    Ok(keys)
                })
                .await?
        };
        let waiting = engine.notifier().subscribe(keys);
        let (engine_clone, query) = (engine.clone(), query.clone());
        let page = access::read_as(app, client, move |view| read_events(view, &engine_clone, &query)).await?;
        if !page.chunk.is_empty() {
            return Ok(page);
        }
        let in_time = tokio::select! {
            () = waiting.changed() => true,
            () = tokio::time::sleep_until(deadline) => false,
            () = app.shutdown().stopping() => false,
        };
        if !in_time {
            return Ok(page);
        }
    }
}

/// A room, and the position up to which the user receives its events.
struct RoomSpan {
    room: VisibleRoom,
    up_to: Position,
    joined: bool,
    /// Whether the user also receives typing notifications, receipts and presence: in joined rooms, and in a
    /// world-readable room that they follow.
    live: bool,
}

fn room_spans(view: &View<'_>, query: &EventsQuery, up_to: Seq) -> Result<Vec<RoomSpan>, ReadError> {
    let (after, end) = (Position::end_of(query.from.seq), Position::end_of(up_to));
    if let Some(id) = &query.room {
        let room = VisibleRoom::open(view, id)?;
        let joined = room.visibility.membership_now() == Some(Membership::Join);
        let (up_to, live) = (room.last_visible.min(end), joined || room.visibility.world_readable());
        return Ok(vec![RoomSpan { room, up_to, joined, live }]);
    }
    let mut spans = Vec::new();
    for member in view.reader.rooms_of(view.user())? {
        let joined = member.membership == Membership::Join;
        if !joined && member.position <= after {
            continue;
        }
        let Some(row) = view.reader.room_by_nid(member.room)? else { continue };
        let visibility = view.visibility(row.nid)?;
        let last_visible = if joined { Position::END } else { member.position };
        let room = VisibleRoom { row, visibility, last_visible };
        spans.push(RoomSpan { room, up_to: last_visible.min(end), joined, live: joined });
    }
    Ok(spans)
}

fn read_events(view: &View<'_>, engine: &Engine, query: &EventsQuery) -> Result<StreamChunk, ReadError> {
    let applied = view.reader.applied()?;
    let after = Position::end_of(query.from.seq);
    let spans = room_spans(view, query, applied)?;
    let read = |up_to: Position, limit: usize| -> Result<Vec<VisibleEvent>, ReadError> {
        let mut events = Vec::new();
        for span in spans.iter().filter(|span| Position(span.room.row.head) > after) {
            let page =
                view.reader.timeline_forwards(span.room.row.nid, after, span.up_to.min(up_to), limit)?;
            for event in page {
                let event = event?;
                // Users always receive the event that removed them from the room.
                let visible = if !span.joined && event.position == span.up_to {
                    view.own_membership(event.room, event.position)?
                } else {
                    view.visible_event(event)?
                };
                if let Some(visible) = visible
                    && !view.is_ignored(&visible)?
                {
                    events.push(visible);
                }
            }
        }
        events.sort_by_key(|event| event.position);
        Ok(events)
    };
    let mut events = read(Position::END, query.limit + 1)?;
    let mut end = applied;
    if let Some(last) = events.get(query.limit.saturating_sub(1)).filter(|_| events.len() > query.limit) {
        // A token contains a record number, so responses contain complete records.
        end = last.position.seq();
        events = read(Position::end_of(end), query.limit + EVENTS_PER_RECORD_MAX)?;
    }
    let mut chunk = event_format::events(view, &events)?;
    let ephemeral = engine.ephemeral();
    let position = ephemeral.position();
    add_other_updates(view, engine, query, &spans, end, &mut chunk)?;
    let end = SyncToken {
        epoch: engine.epochs().current(),
        seq: end,
        node: ephemeral.node_run(),
        ephemeral: position,
        inbox: None,
        sticky: None,
    };
    Ok(StreamChunk { chunk, end })
}

/// Adds what is not part of a timeline: receipts, typing notifications, presence, account data.
fn add_other_updates(
    view: &View<'_>,
    engine: &Engine,
    query: &EventsQuery,
    spans: &[RoomSpan],
    up_to: Seq,
    chunk: &mut Vec<Value>,
) -> Result<(), ReadError> {
    let ephemeral = engine.ephemeral();
    let since = if query.from.node == ephemeral.node_run() { query.from.ephemeral } else { 0 };
    for span in spans.iter().filter(|span| span.live) {
        let row = &span.room.row;
        chunk.extend(event_format::receipts(view, row.nid, &row.room_id, query.from.seq, up_to)?);
        if let Some((mut users, version)) = ephemeral.typing(&row.room_id)
            && version > since
        {
            let ignored = view.ignored()?;
            users.retain(|user| !ignored.contains(user.as_str()));
            chunk.push(
                json!({ "type": "m.typing", "room_id": row.room_id, "content": { "user_ids": users } }),
            );
        }
    }
    for (user, presence) in ephemeral.presence_since(since, EVENTS_DEFAULT) {
        if may_see_presence(view, query, spans, &user)? {
            chunk.push(event_format::presence(engine, &user, &presence));
        }
    }
    if query.room.is_some() {
        return Ok(());
    }
    for datum in view.reader.account_data_changes(view.user(), query.from.seq, up_to)? {
        let mut event = event_format::account_data(&datum);
        if !datum.room.is_empty() {
            event["room_id"] = json!(datum.room);
        }
        chunk.push(event);
    }
    Ok(())
}

/// Returns true if the user receives somebody's presence: that of members of the requested room or, if none was
/// requested, of all users with whom they share one.
fn may_see_presence(
    view: &View<'_>,
    query: &EventsQuery,
    spans: &[RoomSpan],
    user: &str,
) -> Result<bool, ReadError> {
    if view.ignored()?.contains(user) {
        return Ok(false);
    }
    if query.room.is_none() {
        return Ok(user == view.user() || view.reader.share_room(view.user(), user)?);
    }
    for span in spans.iter().filter(|span| span.live) {
        let member = view.reader.member(span.room.row.nid, user)?;
        if member.is_some_and(|member| member.membership == Membership::Join) {
            return Ok(true);
        }
    }
    Ok(false)
}
