//! `GET /_matrix/federation/v1/hierarchy/{roomId}`. Specification: Server-Server API, "Spaces".

use alphorn_engine::ReadError;
use alphorn_http::federation::Origin;
use alphorn_http::{App, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position, ServerName};
use alphorn_store::{Membership, Reader, RoomRow};
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::children::{self, Child};
use super::{current_room, is_visible, summary_of};
use crate::resolve;

/// The maximum number of children that are described. The other server asks for further ones separately.
const SUMMARIES_MAX: usize = 200;

/// Most rooms of a join rule that are examined.
const ALLOWED_ROOMS_MAX: usize = 200;

#[derive(Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    suggested_only: bool,
}

pub(super) async fn hierarchy(
    State(app): State<App>,
    Origin(origin): Origin,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    app.limits().check_caller("query of server")?;
    let engine = app.engine().clone();
    let response = engine.read(move |reader| {
        let row = current_room(reader, &app, room.as_str())?.ok_or_else(resolve::room_not_found)?;
        let mut parent = summary_for(reader, &app, &row, &origin)?.ok_or_else(resolve::room_not_found)?;
        let children = children::of_room(reader, &row, params.suggested_only)?;
        let (mut summaries, mut inaccessible) = (Vec::new(), Vec::new());
        for child in children.iter().take(SUMMARIES_MAX) {
            let Some(row) = current_room(reader, &app, &child.room)? else { continue };
            match summary_for(reader, &app, &row, &origin)? {
                Some(summary) => summaries.push(summary),
                None => inaccessible.push(&child.room),
            }
        }
        parent.insert("children_state".to_owned(), Child::events(&children));
        Ok(json!({ "room": parent, "children": summaries, "inaccessible_children": inaccessible }))
    });
    JsonResponse::from_value(&response.await?)
}

/// Returns the summary of a room if a user of the server could see it.
fn summary_for(
    reader: &Reader<'_>,
    app: &App,
    room: &RoomRow,
    server: &ServerName,
) -> Result<Option<Map<String, Value>>, ReadError> {
    let Some(federation) = app.federation() else { return Ok(None) };
    if !federation.has_room_access(reader, room.nid, server)? {
        return Ok(None);
    }
    let summary = summary_of(reader, room)?;
    if is_visible(reader, room, None)?
        || reader.is_server_in_room(room.nid, server.as_str())?
        || reader.had_member_at(room.nid, server.as_str(), Membership::Invite, Position::END)?
    {
        return Ok(Some(summary));
    }
    let allowed = summary.get("allowed_room_ids").and_then(Value::as_array).into_iter().flatten();
    for allowed in allowed.take(ALLOWED_ROOMS_MAX).filter_map(Value::as_str) {
        if let Some(allowed) = reader.room(allowed)?
            && reader.is_server_in_room(allowed.nid, server.as_str())?
        {
            return Ok(Some(summary.clone()));
        }
    }
    Ok(None)
}
