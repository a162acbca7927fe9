//! Space hierarchies and room summaries. Specification: Client-Server API, "Spaces", "Room summaries".

mod children;
mod hierarchy;
mod hierarchy_for_server;
mod remote;
mod summary;

use alphorn_engine::{ReadError, is_allowed_by_rooms};
use alphorn_http::App;
use alphorn_store::{Membership, Reader, RoomRow};
use axum::Router;
use axum::routing::get;
use serde_json::{Map, Value, json};

use crate::{state_content, summary::summary};

pub(crate) use remote::RemoteSpaces;

pub(crate) fn routes_federation() -> Router<App> {
    Router::new().route("/hierarchy/{room_id}", get(hierarchy_for_server::hierarchy))
}

pub(crate) fn routes_v1() -> Router<App> {
    Router::new()
        .route("/rooms/{room_id}/hierarchy", get(hierarchy::hierarchy))
        .route("/room_summary/{room_id_or_alias}", get(summary::summary))
}

/// Unstable paths that clients used before summaries were part of the specification.
pub(crate) fn routes_unstable() -> Router<App> {
    Router::new()
        .route("/im.nheko.summary/summary/{room_id_or_alias}", get(summary::summary))
        .route("/im.nheko.summary/rooms/{room_id_or_alias}/summary", get(summary::summary))
}

/// Returns a room whose state is up to date on this server: it is in the room, or no server is.
fn current_room(reader: &Reader<'_>, app: &App, room: &str) -> Result<Option<RoomRow>, ReadError> {
    let Some(row) = reader.room(room)? else { return Ok(None) };
    let is_current = app.federation().is_none()
        || reader.is_server_in_room(row.nid, app.engine().server_name().as_str())?
        || reader.room_servers(row.nid)?.is_empty()
            && reader.state_position(row.nid, "m.room.create", "")?.is_some();
    Ok(is_current.then_some(row))
}

/// Returns true if a user, or somebody who is not signed in (`None`), can see the summary of a room.
fn is_visible(reader: &Reader<'_>, room: &RoomRow, user: Option<&str>) -> Result<bool, ReadError> {
    let rule = state_content::text(reader, room, "m.room.join_rules", "join_rule")?;
    if matches!(rule.as_deref(), Some("public" | "knock" | "knock_restricted"))
        || state_content::world_readable(reader, room)?
    {
        return Ok(true);
    }
    let Some(user) = user else { return Ok(false) };
    let member = reader.member(room.nid, user)?.map(|member| member.membership);
    // Banned users cannot join, even if they are members of an allowed room.
    Ok(matches!(member, Some(Membership::Join | Membership::Invite))
        || member != Some(Membership::Ban) && is_allowed_by_rooms(reader, room.nid, user)?)
}

/// Returns the summary of a room with the additional fields of room summaries and spaces.
fn summary_of(reader: &Reader<'_>, room: &RoomRow) -> Result<Map<String, Value>, ReadError> {
    let mut summary = summary(reader, room)?;
    summary.insert("room_version".to_owned(), json!(room.version));
    if let Some(algorithm) = state_content::text(reader, room, "m.room.encryption", "algorithm")? {
        summary.insert("encryption".to_owned(), json!(algorithm));
    }
    let rules = state_content::content(reader, room, "m.room.join_rules", "")?.unwrap_or_default();
    if matches!(rules.get("join_rule").and_then(Value::as_str), Some("restricted" | "knock_restricted")) {
        let allow = rules.get("allow").and_then(Value::as_array);
        let rooms: Vec<_> = allow.into_iter().flatten().filter_map(|allow| allow.get("room_id")).collect();
        summary.insert("allowed_room_ids".to_owned(), json!(rooms));
    }
    Ok(summary)
}
