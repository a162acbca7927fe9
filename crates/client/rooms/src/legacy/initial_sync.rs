//! `GET /_matrix/client/v3/initialSync` and `GET /_matrix/client/v3/rooms/{roomId}/initialSync`,
//! deprecated. Specification: Client-Server API, "Room Previews".

use alphorn_engine::view::{EventHead, View};
use alphorn_engine::{Engine, ReadError};
use alphorn_http::filter::RoomEventFilter;
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position, RoomId, Seq, SyncToken};
use alphorn_store::{Membership, RoomRow};
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::event_format;
use crate::access::{self, VisibleRoom};
use crate::history::paginate::{Direction, EventMatcher};

/// The default and maximum number of events for each room.
const LIMIT: usize = 10;
const LIMIT_MAX: usize = 100;

/// The maximum number of rooms in a response.
const ROOMS_MAX: usize = 500;

/// The maximum number of members with presence in a response.
const PRESENCE_MAX: usize = 500;

#[derive(Deserialize)]
pub(super) struct Params {
    limit: Option<usize>,
    archived: Option<bool>,
}

pub(super) async fn one_room(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    let engine = app.engine().clone();
    let limit = params.limit.unwrap_or(LIMIT).min(LIMIT_MAX);
    let response = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open(view, &room)?;
        let up_to = view.reader.applied()?;
        let mut response = room_part(view, &room, limit, &token(&engine, up_to))?;
        let is_member = room.visibility.membership_now() == Some(Membership::Join);
        let mut presence = Vec::new();
        let mut receipts = Vec::new();
        if is_member {
            for member in view.reader.members_with_membership(room.row.nid, Membership::Join, PRESENCE_MAX)? {
                if view.ignored()?.contains(&member.user) {
                    continue;
                }
                let presence_now = engine.ephemeral().presence(&member.user).unwrap_or_default();
                presence.push(event_format::presence(&engine, &member.user, &presence_now));
            }
            receipts.extend(event_format::receipts(view, room.row.nid, &room.row.room_id, 0, up_to)?);
        }
        response.insert("presence".to_owned(), json!(presence));
        response.insert("receipts".to_owned(), json!(receipts));
        Ok(response)
    })
    .await?;
    JsonResponse::from_value(&response)
}

pub(super) async fn all_rooms(
    State(app): State<App>,
    client: Client,
    Query(params): Query<Params>,
) -> Result {
    client.require_not_guest()?;
    let engine = app.engine().clone();
    let response = access::read_as(&app, &client, move |view| build_response(view, &engine, &params)).await?;
    JsonResponse::from_value(&response)
}

fn token(engine: &Engine, seq: Seq) -> String {
    let ephemera = engine.ephemeral();
    let token = SyncToken {
        epoch: engine.epochs().current(),
        seq,
        node: ephemera.node_run(),
        ephemeral: ephemera.position(),
        inbox: None,
        sticky: None,
    };
    token.to_string()
}

fn build_response(view: &View<'_>, engine: &Engine, params: &Params) -> Result<Value, ReadError> {
    let limit = params.limit.unwrap_or(LIMIT).min(LIMIT_MAX);
    let up_to = view.reader.applied()?;
    let end = token(engine, up_to);
    let (mut rooms, mut receipts) = (Vec::new(), Vec::new());
    let mut members = view.reader.rooms_of(view.user())?;
    members.sort_by_key(|member| std::cmp::Reverse(member.position));
    members.retain(|member| match member.membership {
        Membership::Join | Membership::Invite => true,
        Membership::Leave | Membership::Ban => params.archived == Some(true) && !member.forgotten,
        Membership::Knock => false,
    });
    for member in members.into_iter().take(ROOMS_MAX) {
        let Some(row) = view.reader.room_by_nid(member.room)? else { continue };
        if member.membership == Membership::Invite {
            rooms.extend(invite(view, &row, member.position)?);
            continue;
        }
        let Ok(id) = RoomId::parse(&row.room_id) else { continue };
        // Users who were never members, for example after declining an invite, cannot read the room.
        let Ok(room) = VisibleRoom::open(view, &id) else { continue };
        rooms.push(Value::Object(room_part(view, &room, limit, &end)?));
        if member.membership == Membership::Join {
            receipts.extend(event_format::receipts(view, row.nid, &row.room_id, 0, up_to)?);
        }
    }
    let mut presence = Vec::new();
    for (user, presence_now) in engine.ephemeral().presence_since(0, PRESENCE_MAX) {
        let is_visible = user == view.user() || view.reader.share_room(view.user(), &user)?;
        if is_visible && !view.ignored()?.contains(&user) {
            presence.push(event_format::presence(engine, &user, &presence_now));
        }
    }
    if !presence.iter().any(|event| event["sender"] == view.user()) {
        let own = engine.ephemeral().presence(view.user()).unwrap_or_default();
        presence.push(event_format::presence(engine, view.user(), &own));
    }
    let account_data: Vec<_> =
        view.reader.account_data_of_room(view.user(), "")?.iter().map(event_format::account_data).collect();
    Ok(json!({
        "end": end, "rooms": rooms, "presence": presence, "receipts": receipts, "account_data": account_data,
    }))
}

/// Returns an invite, or `None` if the user ignores its sender.
fn invite(view: &View<'_>, room: &RoomRow, position: Position) -> Result<Option<Value>, ReadError> {
    let mut room_info = json!({ "room_id": room.room_id, "membership": "invite", "state": [] });
    room_info["messages"] = json!({ "chunk": [], "start": position.to_token(), "end": position.to_token() });
    if let Some(event) = view.own_membership(room.nid, position)? {
        if view.ignored()?.contains(&*EventHead::parse(&event)?.sender) {
            return Ok(None);
        }
        let event = event_format::event(view, &event)?;
        room_info["inviter"] = event["sender"].clone();
        room_info["invite"] = event;
    }
    Ok(Some(room_info))
}

/// Returns the information about a room that both endpoints share.
fn room_part(
    view: &View<'_>,
    room: &VisibleRoom,
    limit: usize,
    end: &str,
) -> Result<Map<String, Value>, ReadError> {
    let filter = RoomEventFilter::default();
    let mut timeline = EventMatcher::new(&filter).read_page(
        view,
        room,
        Direction::Back,
        room.end(),
        Position::START,
        limit,
    )?;
    timeline.events.reverse();
    let state = room.state(view, true)?.into_iter().map(|(_, _, position)| position);
    let state = view.events_at(state)?;
    let account_data = view.reader.account_data_of_room(view.user(), &room.row.room_id)?;
    let account_data: Vec<_> = account_data.iter().map(event_format::account_data).collect();
    let mut response = Map::new();
    response.insert("room_id".to_owned(), json!(room.row.room_id));
    if let Some(membership) = room.visibility.membership_now() {
        response.insert("membership".to_owned(), json!(membership.as_str()));
    }
    response.insert("visibility".to_owned(), json!(if room.row.public { "public" } else { "private" }));
    let chunk = event_format::events(view, &timeline.events)?;
    response.insert(
        "messages".to_owned(),
        json!({ "start": timeline.next.to_token(), "end": end, "chunk": chunk }),
    );
    response.insert("state".to_owned(), json!(event_format::events(view, &state)?));
    response.insert("account_data".to_owned(), json!(account_data));
    Ok(response)
}
