//! `GET /rooms`.

use alphorn_engine::ReadError;
use alphorn_http::{Json, Result};
use alphorn_store::{Reader, RoomMark, RoomRow, words};
use schemars::JsonSchema;
use serde::Deserialize;

use super::show::{RoomState, state_of};
use crate::{
    api::AdminRequest,
    page::{self, Page, SCANNED_MAX, bad_cursor},
};

/// Which rooms to list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum RoomKind {
    /// All.
    #[default]
    Any,
    /// Rooms in the public directory.
    Public,
    /// Closed rooms.
    Closed,
}

/// Filters for rooms, and the requested page.
#[derive(Debug, Deserialize, JsonSchema)]
pub(super) struct RoomsQuery {
    /// A room id, an alias, or the beginning of words of the name or main alias.
    search: Option<String>,
    /// Which rooms to list.
    #[serde(default)]
    kind: RoomKind,
    /// `next` of the previous page.
    from: Option<String>,
    /// Maximum number of entries, from 1 to 200. Default: 50.
    limit: Option<usize>,
}

type Read<T> = std::result::Result<T, ReadError>;

pub(super) async fn list(call: AdminRequest<(), RoomsQuery>) -> Result<Json<Page<RoomState>>> {
    let RoomsQuery { search, kind, from, limit } = call.query;
    let limit = page::limit(limit);
    // Ids and aliases are case-sensitive.
    let exact =
        search.as_deref().map(str::trim).filter(|text| text.starts_with(['!', '#'])).map(str::to_owned);
    let page = match (exact, page::search(search.as_deref())?) {
        (Some(name), _) => call.app.engine().read(move |reader| one(reader, &name)).await?,
        (None, Some(search)) => {
            let from = from.as_deref().map(|from| cursor(from).ok_or_else(bad_cursor)).transpose()?;
            let from = from.unwrap_or_default();
            call.app
                .engine()
                .read(move |reader| named(reader, &search, kind, (&from.0, from.1), limit))
                .await?
        }
        (None, None) => {
            let after = from.map_or(Ok(0), |from| from.parse::<i64>().map_err(|_| bad_cursor()))?;
            call.app.engine().read(move |reader| all(reader, kind, after, limit)).await?
        }
    };
    Ok(Json(page))
}

fn cursor(from: &str) -> Option<(String, i64)> {
    let (word, room) = from.split_once(' ')?;
    Some((word.to_owned(), room.parse().ok()?))
}

fn all(reader: &Reader<'_>, kind: RoomKind, after: i64, limit: usize) -> Read<Page<RoomState>> {
    let rows = match kind {
        RoomKind::Any => reader.rooms_after(after, limit + 1)?,
        RoomKind::Public => reader.rooms_marked(RoomMark::Public, after, limit + 1)?,
        RoomKind::Closed => reader.rooms_marked(RoomMark::Closed, after, limit + 1)?,
    };
    let page = Page::cut(rows, limit, |row| row.nid.to_string());
    let entries = page.entries.into_iter().map(|row| state_of(reader, row));
    Ok(Page { entries: entries.collect::<Read<_>>()?, next: page.next })
}

fn one(reader: &Reader<'_>, name: &str) -> Read<Page<RoomState>> {
    let id = match name.strip_prefix('#') {
        Some(_) => reader.alias(name)?.map(|(room, _)| room),
        None => Some(name.to_owned()),
    };
    let row = id.map(|id| reader.room(&id)).transpose()?.flatten();
    let entries = row.into_iter().map(|row| state_of(reader, row));
    Ok(Page { entries: entries.collect::<Read<_>>()?, next: None })
}

fn named(
    reader: &Reader<'_>,
    search: &str,
    kind: RoomKind,
    after: (&str, i64),
    limit: usize,
) -> Read<Page<RoomState>> {
    let mut page = Page { entries: Vec::new(), next: None };
    let wanted = words(search);
    // The longest word has the fewest matches.
    let Some(longest) = wanted.iter().max_by_key(|word| word.len()) else { return Ok(page) };
    let found = reader.rooms_by_word(longest, after, SCANNED_MAX)?;
    let (examined, mut last) = (found.len(), None);
    for (word, nid) in found {
        if page.entries.len() == limit {
            page.next = last;
            return Ok(page);
        }
        last = Some(format!("{word} {nid}"));
        let Some(row) = reader.room_by_nid(nid)?.filter(|row| matches_kind(row, kind)) else { continue };
        if wanted.len() > 1 {
            let words = reader.words_of_room(nid)?;
            if !wanted.iter().all(|wanted| words.iter().any(|word| word.starts_with(wanted.as_str()))) {
                continue;
            }
        }
        page.entries.push(state_of(reader, row)?);
    }
    page.next = last.filter(|_| examined == SCANNED_MAX);
    Ok(page)
}

const fn matches_kind(row: &RoomRow, kind: RoomKind) -> bool {
    match kind {
        RoomKind::Any => true,
        RoomKind::Public => row.public,
        RoomKind::Closed => row.closed,
    }
}
