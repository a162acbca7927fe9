//! `GET /groups`, a group with its rooms, and its members.

use alphorn_engine::ReadError;
use alphorn_http::{App, Json, Result};
use alphorn_model::{Refusal, text::fold};
use alphorn_store::{Group, Reader, SearchTerm};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::AdminRequest,
    page::{self, Page, Paging, SCANNED_MAX},
    people::{PersonState, state_of},
    rooms::room_name,
};

/// The maximum number of pending people to count for each room.
const PENDING_COUNTED_MAX: usize = 10_000;

/// A group of people.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Group")]
pub(super) struct GroupState {
    /// The id.
    group_id: String,
    /// The name.
    name: String,
    /// The number of members.
    members: u64,
    /// The time of creation, in milliseconds since the Unix epoch.
    created_at_ms: u64,
}

impl From<Group> for GroupState {
    fn from(group: Group) -> Self {
        let Group { id, name, members, created_at } = group;
        Self { group_id: id, name, members, created_at_ms: created_at }
    }
}

/// A group with its rooms.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct GroupDetails {
    /// The information shown in lists.
    group: GroupState,
    /// The rooms of the group.
    rooms: Vec<GroupRoom>,
}

/// A room of a group.
#[derive(Debug, Serialize, JsonSchema)]
struct GroupRoom {
    /// The room id.
    room_id: String,
    /// The name of the room.
    name: Option<String>,
    /// The number of people in the room, including those who do not belong to the group.
    joined: u64,
    /// The number of people who still have to join or leave the room because a group changed, counted up to 10,000.
    pending: u64,
    /// Whether the room is closed, so that nobody can join it.
    closed: bool,
}

/// Filters for groups, and the requested page.
#[derive(Debug, Deserialize, JsonSchema)]
pub(super) struct GroupsQuery {
    /// The beginning of the name, or of words in it.
    search: Option<String>,
    /// `next` of the previous page.
    from: Option<String>,
    /// Maximum number of entries, from 1 to 200. Default: 50.
    limit: Option<usize>,
}

pub(super) async fn list(call: AdminRequest<(), GroupsQuery>) -> Result<Json<Page<GroupState>>> {
    let GroupsQuery { search, from, limit } = call.query;
    let (search, from) = (page::search(search.as_deref())?.unwrap_or_default(), from.unwrap_or_default());
    let limit = page::limit(limit);
    let groups = call.app.engine().read(move |reader| matching(reader, &search, &from, limit + 1));
    let page = Page::cut(groups.await?, limit, |group| group.id.clone());
    Ok(Json(Page { entries: page.entries.into_iter().map(Into::into).collect(), next: page.next }))
}

/// Returns the matching groups after `from`, in the order of their names: at least `limit`, if there are that many. Beyond those that
/// are examined, only the index finds them, by the beginning of the name.
fn matching(
    reader: &Reader<'_>,
    search: &str,
    from: &str,
    limit: usize,
) -> std::result::Result<Vec<Group>, ReadError> {
    let term = SearchTerm::parse(search);
    let prefix = fold(search);

    let mut groups = reader.groups_after("", from, if term.is_empty() { 0 } else { SCANNED_MAX })?;
    let further = reader.groups_after(search, groups.last().map_or(from, |last| &last.id), limit)?;

    groups.retain(|group| fold(&group.name).starts_with(&prefix) || term.is_in(&group.name));
    groups.extend(further);
    Ok(groups)
}

/// The work that follows from changes of groups.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PendingChanges {
    /// The number of people who still have to join or leave a room, counted once for each room and up to 10,000.
    pending: u64,
}

pub(super) async fn pending(call: AdminRequest) -> Result<Json<PendingChanges>> {
    let read = |reader: &Reader<'_>| Ok(reader.all_group_room_changes_left(PENDING_COUNTED_MAX)?);
    Ok(Json(PendingChanges { pending: call.app.engine().read(read).await? }))
}

pub(super) async fn show(call: AdminRequest<String>) -> Result<Json<GroupDetails>> {
    find(&call.app, call.path).await
}

/// Returns the current state of a group.
pub(super) async fn find(app: &App, group: String) -> Result<Json<GroupDetails>> {
    let found = app.engine().read(move |reader| {
        let rooms = reader.group_rooms(&group)?.into_iter().map(|room| group_room(reader, room));
        let rooms = rooms.collect::<std::result::Result<Vec<_>, ReadError>>()?;
        Ok(GroupDetails { group: find_group(reader, &group)?.into(), rooms })
    });
    Ok(Json(found.await?))
}

fn find_group(reader: &Reader<'_>, group: &str) -> std::result::Result<Group, ReadError> {
    Ok(reader.group(group)?.ok_or_else(|| Refusal::not_found("group not found"))?)
}

fn group_room(reader: &Reader<'_>, room_id: String) -> std::result::Result<GroupRoom, ReadError> {
    let row = reader.room(&room_id)?;
    let name = row.as_ref().map(|row| room_name(reader, row.nid)).transpose()?.flatten();
    Ok(GroupRoom {
        name,
        joined: row.as_ref().map_or(0, |row| row.joined),
        pending: reader.group_room_changes_left(&room_id, PENDING_COUNTED_MAX)?,
        closed: row.is_none_or(|row| row.closed),
        room_id,
    })
}

pub(super) async fn members(call: AdminRequest<String, Paging>) -> Result<Json<Page<PersonState>>> {
    let (limit, from) = (page::limit(call.query.limit), call.query.from.unwrap_or_default());
    let (group, now) = (call.path, call.app.engine().now_ms());
    let page = call.app.engine().read(move |reader| {
        find_group(reader, &group)?;
        let page = Page::cut(reader.group_members(&group, &from, limit + 1)?, limit, Clone::clone);
        let mut entries = Vec::new();
        for user in page.entries {
            entries.push(match reader.account(&user)? {
                Some(account) => state_of(reader, account, now)?,
                None => PersonState::of_other_site(reader, user)?,
            });
        }
        Ok(Page { entries, next: page.next })
    });
    Ok(Json(page.await?))
}
