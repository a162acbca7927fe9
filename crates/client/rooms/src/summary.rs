//! Public summary of a room, as used by the directory, spaces and room summaries. Specification: Client-Server API,
//! "Published room directory", "Spaces", "Room summaries".

use alphorn_engine::ReadError;
use alphorn_model::{OwnedRoomId, RawJson};
use alphorn_store::{Reader, RoomRow};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::state_content;

/// Returns the fields that all of these responses share.
pub(crate) fn summary(reader: &Reader<'_>, room: &RoomRow) -> Result<Map<String, Value>, ReadError> {
    let mut summary = Map::new();
    summary.insert("room_id".to_owned(), json!(room.room_id));
    summary.insert("num_joined_members".to_owned(), json!(room.joined));
    let mut put = |field: &str, text: Option<String>| {
        if let Some(text) = text {
            summary.insert(field.to_owned(), Value::String(text));
        }
    };
    put("name", state_content::text(reader, room, "m.room.name", "name")?);
    put("topic", state_content::text(reader, room, "m.room.topic", "topic")?);
    put("avatar_url", state_content::text(reader, room, "m.room.avatar", "url")?);
    put("canonical_alias", state_content::text(reader, room, "m.room.canonical_alias", "alias")?);
    put("room_type", state_content::text(reader, room, "m.room.create", "type")?);
    let rule = state_content::text(reader, room, "m.room.join_rules", "join_rule")?;
    put("join_rule", Some(rule.unwrap_or_else(|| "invite".to_owned())));
    let guests = state_content::text(reader, room, "m.room.guest_access", "guest_access")?;
    summary.insert("guest_can_join".to_owned(), json!(guests.as_deref() == Some("can_join")));
    summary.insert("world_readable".to_owned(), json!(state_content::world_readable(reader, room)?));
    Ok(summary)
}

/// The summary of a room as another server states it. Only the specified fields are passed on to clients.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RemoteSummary {
    pub(crate) room_id: OwnedRoomId,
    #[serde(default)]
    num_joined_members: u32,
    #[serde(default)]
    pub(crate) world_readable: bool,
    #[serde(default)]
    guest_can_join: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    topic: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    avatar_url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    canonical_alias: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) room_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) join_rule: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) allowed_room_ids: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    room_version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    encryption: Option<String>,
}

impl RemoteSummary {
    /// Parses at most `limit` summaries. Invalid ones are left out.
    pub(crate) fn parse_list(list: &[RawJson], limit: usize) -> Vec<Self> {
        list.iter().take(limit).filter_map(|room| serde_json::from_str(room.get()).ok()).collect()
    }
}
