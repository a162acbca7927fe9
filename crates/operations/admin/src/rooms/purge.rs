//! `POST /rooms/{room_id}/purge_media`.

use alphorn_engine::ReadError;
use alphorn_http::{Json, Result};
use alphorn_model::Position;
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{change::parse_room_id, show::find};
use crate::{
    api::{AdminRequest, Empty},
    media,
    page::bad_cursor,
};

/// The maximum number of events to examine in one request.
const EVENTS_MAX: usize = 500;

/// The maximum number of `mxc:` URIs to use from one event.
const URIS_MAX: usize = 16;

/// Where to continue.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Purge {
    /// `next` of the previous response.
    #[serde(default)]
    from: Option<String>,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

/// The result of deleting files.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PurgeResult {
    /// The number of files.
    deleted: usize,
    /// The `from` of the next request, or null if the whole room was examined.
    next: Option<String>,
}

pub(super) async fn purge(call: AdminRequest<String, Empty, Purge>) -> Result<Json<PurgeResult>> {
    let (room, admin) = (parse_room_id(&call.path)?, call.admin(&call.body.reason)?);
    let action = admin.action("rooms.purge_media").on_target(room.as_str());
    let from = call.body.from.as_deref().map(|from| from.parse::<i64>().map_err(|_| bad_cursor()));
    let up_to = Position(from.transpose()?.unwrap_or(i64::MAX));
    let server = call.app.engine().server_name().to_string();
    let (ids, next) =
        call.app.engine().read(move |reader| referenced_media(reader, room.as_str(), &server, up_to)).await?;
    let mut deleted = 0;
    for id in ids {
        if media::remove(&admin, &call.services, &id, action.clone().with("media", id.as_str())).await? {
            deleted += 1;
        }
    }
    Ok(Json(PurgeResult { deleted, next: next.map(|next| next.0.to_string()) }))
}

/// Returns the ids of local files that events refer to, if the sender of the event uploaded them, and where to
/// continue.
fn referenced_media(
    reader: &Reader<'_>,
    room: &str,
    server: &str,
    up_to: Position,
) -> std::result::Result<(Vec<String>, Option<Position>), ReadError> {
    let row = find(reader, room)?;
    reader.require_intact_messages();
    let events = reader.timeline_backwards(row.nid, Position(0), up_to, EVENTS_MAX)?;
    let next = events.last_position().filter(|_| events.len() == EVENTS_MAX).map(|last| Position(last.0 - 1));
    let mut ids = Vec::new();
    for event in events {
        let Ok(event) = serde_json::from_str::<Value>(event?.pdu.get()) else { continue };
        // Avatars of rooms and users are not attachments.
        let kind = event.get("type").and_then(Value::as_str).unwrap_or_default();
        if kind.starts_with("m.room.") && kind != "m.room.message" {
            continue;
        }
        let sender = event.get("sender").and_then(Value::as_str).unwrap_or_default();
        let mut found = Vec::new();
        media_ids(event.get("content").unwrap_or(&Value::Null), &format!("mxc://{server}/"), &mut found);
        for id in found {
            let own = reader.media_row(&id)?.is_some_and(|file| file.user == sender && file.object.is_some());
            if own && !ids.contains(&id) {
                ids.push(id);
            }
        }
    }
    Ok((ids, next))
}

/// Collects the media ids of all `mxc:` URIs of this server in a content.
fn media_ids(value: &Value, prefix: &str, found: &mut Vec<String>) {
    match value {
        Value::String(text) if found.len() < URIS_MAX => {
            found.extend(text.strip_prefix(prefix).filter(|id| !id.is_empty()).map(str::to_owned));
        }
        Value::Array(items) => items.iter().for_each(|item| media_ids(item, prefix, found)),
        Value::Object(fields) => fields.values().for_each(|field| media_ids(field, prefix, found)),
        _ => {}
    }
}
