//! `GET /rooms/{room_id}` and its members, and the information that lists show about a room.

use alphorn_engine::ReadError;
use alphorn_http::{Json, Result};
use alphorn_model::{Position, Refusal};
use alphorn_store::{Member, Membership, Purge, Reader, RoomRow};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    api::AdminRequest,
    page::{self, Page, bad_cursor},
};

/// The maximum number of events to count.
const EVENTS_COUNTED_MAX: u64 = 10_000;

/// The maximum number of events awaiting deletion to count.
const PURGE_COUNTED_MAX: usize = 10_000;

/// The maximum number of users with an individual power level to return.
const POWER_LEVELS_MAX: usize = 100;

/// A room, as in lists.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Room")]
pub(super) struct RoomState {
    /// The id.
    room_id: String,
    /// The name.
    name: Option<String>,
    /// The main alias.
    canonical_alias: Option<String>,
    /// The room version.
    version: String,
    /// The number of joined members.
    joined: u64,
    /// The number of invited users.
    invited: u64,
    /// Whether the room is in the public directory.
    public: bool,
    /// Whether the room is encrypted.
    encrypted: bool,
    /// Whether the room is closed.
    closed: bool,
    /// The progress of a purge.
    purge: PurgeState,
    /// Whether the room is a space.
    space: bool,
    /// The time of creation, in milliseconds since the Unix epoch.
    created_at_ms: u64,
}

/// The progress of purging a room.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum PurgeState {
    /// The room is not being purged.
    None,
    /// The purge is running.
    UnderWay,
    /// The purge is complete. Only the existence of the room and its history of memberships and power levels remain.
    Done,
}

impl From<Purge> for PurgeState {
    fn from(purge: Purge) -> Self {
        match purge {
            Purge::None => Self::None,
            Purge::UnderWay => Self::UnderWay,
            Purge::Done => Self::Done,
        }
    }
}

/// All information about a room.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct RoomDetails {
    /// The information shown in lists.
    room: RoomState,
    /// The topic.
    topic: Option<String>,
    /// The `mxc:` URI of the avatar.
    avatar_url: Option<String>,
    /// The user id of the creator.
    creator: Option<String>,
    /// The join rule: `public`, `invite`, and so on.
    join_rule: Option<String>,
    /// The history visibility: `shared`, `joined`, and so on.
    history_visibility: Option<String>,
    /// The encryption algorithm, or null if the room is not encrypted.
    encryption: Option<String>,
    /// The aliases on this server.
    aliases: Vec<String>,
    /// The number of events, counted up to 10,000.
    events: u64,
    /// The number of events that a running purge has not processed yet, counted up to 10,000, or null if no purge is
    /// running.
    purge_left: Option<u64>,
    /// The lifetime of messages that the room sets, in milliseconds, or null if it sets none.
    message_lifetime_ms: Option<u64>,
    /// Up to 100 users with an individual power level, highest first.
    powerful: Vec<PowerLevelEntry>,
}

/// A user with an individual power level.
#[derive(Debug, Serialize, JsonSchema)]
struct PowerLevelEntry {
    /// The user id.
    user_id: String,
    /// The power level.
    level: i64,
}

/// A member of a room.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct RoomMember {
    /// The user id.
    user_id: String,
    /// The display name in this room.
    display_name: Option<String>,
    /// The power level, or null for creators of the room, who are above all levels.
    power_level: Option<i64>,
}

/// Returns the content of a current state event.
fn content(reader: &Reader<'_>, room: i64, kind: &str) -> std::result::Result<Value, ReadError> {
    let Some(event) = reader.state_event(room, kind, "")? else { return Ok(Value::Null) };
    let mut event: Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
    Ok(event.get_mut("content").map(Value::take).unwrap_or_default())
}

fn text(content: &Value, key: &str) -> Option<String> {
    content.get(key).and_then(Value::as_str).map(str::to_owned)
}

/// Returns the name of a room.
pub(crate) fn room_name(reader: &Reader<'_>, room: i64) -> std::result::Result<Option<String>, ReadError> {
    Ok(text(&content(reader, room, "m.room.name")?, "name"))
}

/// Returns the information that lists show about a room.
pub(super) fn state_of(reader: &Reader<'_>, row: RoomRow) -> std::result::Result<RoomState, ReadError> {
    let create = content(reader, row.nid, "m.room.create")?;
    Ok(RoomState {
        name: room_name(reader, row.nid)?,
        canonical_alias: text(&content(reader, row.nid, "m.room.canonical_alias")?, "alias"),
        encrypted: reader.state_position(row.nid, "m.room.encryption", "")?.is_some(),
        space: create.get("type").and_then(Value::as_str) == Some("m.space"),
        room_id: row.room_id,
        version: row.version,
        joined: row.joined,
        invited: row.invited,
        public: row.public,
        closed: row.closed,
        purge: row.purge.into(),
        created_at_ms: row.created_at,
    })
}

/// Returns the room with an id.
pub(super) fn find(reader: &Reader<'_>, room: &str) -> std::result::Result<RoomRow, ReadError> {
    Ok(reader.room(room)?.ok_or_else(|| Refusal::not_found("room not found"))?)
}

pub(super) async fn show(call: AdminRequest<String>) -> Result<Json<RoomDetails>> {
    let room = call.path;
    Ok(Json(call.app.engine().read(move |reader| details(reader, &room)).await?))
}

fn details(reader: &Reader<'_>, room: &str) -> std::result::Result<RoomDetails, ReadError> {
    let row = find(reader, room)?;
    let nid = row.nid;
    let read = |kind: &str, key: &str| Ok::<_, ReadError>(text(&content(reader, nid, kind)?, key));
    let create = reader.state_event(nid, "m.room.create", "")?;
    let create: Value =
        create.and_then(|event| serde_json::from_str(event.pdu.get()).ok()).unwrap_or_default();
    Ok(RoomDetails {
        topic: read("m.room.topic", "topic")?,
        avatar_url: read("m.room.avatar", "url")?,
        creator: text(&create, "sender"),
        join_rule: read("m.room.join_rules", "join_rule")?,
        history_visibility: read("m.room.history_visibility", "history_visibility")?,
        encryption: read("m.room.encryption", "algorithm")?,
        aliases: reader.aliases_of(room)?,
        events: reader.events_count(nid, EVENTS_COUNTED_MAX)?,
        purge_left: match row.purge {
            Purge::UnderWay => Some(reader.purge_left(nid, PURGE_COUNTED_MAX)?),
            Purge::None | Purge::Done => None,
        },
        message_lifetime_ms: row.lifetime,
        powerful: powerful(&content(reader, nid, "m.room.power_levels")?),
        room: state_of(reader, row)?,
    })
}

fn powerful(levels: &Value) -> Vec<PowerLevelEntry> {
    let users = levels.get("users").and_then(Value::as_object).into_iter().flatten();
    let level = |(user, level): (&String, &Value)| {
        Some(PowerLevelEntry { user_id: user.clone(), level: level.as_i64()? })
    };
    let mut found: Vec<_> = users.filter_map(level).collect();
    found.sort_by(|a, b| b.level.cmp(&a.level).then_with(|| a.user_id.cmp(&b.user_id)));
    found.truncate(POWER_LEVELS_MAX);
    found
}

/// A membership in a room.
#[derive(Debug, Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum MembershipFilter {
    /// Joined.
    #[default]
    Join,
    /// Invited.
    Invite,
    /// Asked to join.
    Knock,
    /// Banned.
    Ban,
}

/// Filters for members, and the requested page.
#[derive(Debug, Deserialize, JsonSchema)]
pub(super) struct MembersQuery {
    /// The membership. Default: joined members.
    #[serde(default)]
    membership: MembershipFilter,
    /// `next` of the previous page.
    from: Option<String>,
    /// Maximum number of entries, from 1 to 200. Default: 50.
    limit: Option<usize>,
}

pub(super) async fn members(call: AdminRequest<String, MembersQuery>) -> Result<Json<Page<RoomMember>>> {
    let MembersQuery { membership, from, limit } = call.query;
    let after = from.map_or(Ok(0), |from| from.parse::<i64>().map_err(|_| bad_cursor()))?;
    let (room, limit) = (call.path, page::limit(limit));
    let membership = match membership {
        MembershipFilter::Join => Membership::Join,
        MembershipFilter::Invite => Membership::Invite,
        MembershipFilter::Knock => Membership::Knock,
        MembershipFilter::Ban => Membership::Ban,
    };
    let page = call.app.engine().read(move |reader| {
        let row = find(reader, &room)?;
        let found = reader.members_after(row.nid, membership, Position(after), limit + 1)?;
        let page = Page::cut(found, limit, |member| member.position.0.to_string());
        let levels = Levels::of(reader, row.nid, &row.version)?;
        let entries = page.entries.into_iter().map(|member| member_of(reader, &levels, member));
        Ok(Page { entries: entries.collect::<std::result::Result<_, ReadError>>()?, next: page.next })
    });
    Ok(Json(page.await?))
}

/// The power levels of a room.
struct Levels {
    content: Value,
    /// The creators, who are above all levels. Specification: room version 12.
    creators: Vec<String>,
}

impl Levels {
    fn of(reader: &Reader<'_>, nid: i64, version: &str) -> std::result::Result<Self, ReadError> {
        let mut creators = Vec::new();
        if version.parse::<u32>().is_ok_and(|version| version >= 12)
            && let Some(event) = reader.state_event(nid, "m.room.create", "")?
        {
            let event: Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
            let further = event.pointer("/content/additional_creators").and_then(Value::as_array);
            let all = event.get("sender").into_iter().chain(further.into_iter().flatten());
            creators.extend(all.filter_map(Value::as_str).map(str::to_owned));
        }
        Ok(Self { content: content(reader, nid, "m.room.power_levels")?, creators })
    }

    fn of_user(&self, user: &str) -> Option<i64> {
        if self.creators.iter().any(|creator| creator == user) {
            return None;
        }
        let own = self.content.get("users").and_then(|users| users.get(user)).and_then(Value::as_i64);
        Some(own.or_else(|| self.content.get("users_default").and_then(Value::as_i64)).unwrap_or(0))
    }
}

fn member_of(
    reader: &Reader<'_>,
    levels: &Levels,
    member: Member,
) -> std::result::Result<RoomMember, ReadError> {
    let event = reader.event_at(member.position)?;
    let event: Value = event.and_then(|event| serde_json::from_str(event.pdu.get()).ok()).unwrap_or_default();
    Ok(RoomMember {
        display_name: event.get("content").and_then(|content| text(content, "displayname")),
        power_level: levels.of_user(&member.user),
        user_id: member.user,
    })
}
