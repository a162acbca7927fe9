//! Finds matching events in the user's rooms, if they are visible to the user. The index has each form of a message, and only
//! the present one is a match: the latest valid edit, or the original if there is none.

use std::collections::HashMap;

use alphorn_engine::ReadError;
use alphorn_engine::view::{EventHead, View, VisibleEvent};
use alphorn_model::Position;
use alphorn_store::{Membership, SearchTerm};

use super::request::{SearchQuery, Start};
use crate::access::VisibleRoom;

/// The maximum number of rooms to search: joined rooms first, then those that the user left most recently.
const ROOMS_MAX: usize = 1_000;

/// The maximum number of matches to examine for one response.
const EXAMINED_MAX: usize = 1_000;

/// The number of matches to read from the index at once.
const PAGE_SIZE: usize = 100;

/// An entry of the index that the user may find.
struct Match {
    /// The event of the result. For an edit, that is the original.
    event: VisibleEvent,
    /// The edit that has the matching words.
    edit: Option<VisibleEvent>,
}

impl Match {
    /// The event that has the matching words.
    fn form(&self) -> &VisibleEvent {
        self.edit.as_ref().unwrap_or(&self.event)
    }
}

/// A matching event.
pub(super) struct Hit {
    pub(super) event: VisibleEvent,
    pub(super) rank: f64,
    /// The matching words, as written in the event.
    pub(super) words: Vec<String>,
}

/// The results of a search.
pub(super) struct SearchHits {
    pub(super) hits: Vec<Hit>,
    pub(super) rooms: HashMap<i64, VisibleRoom>,
    pub(super) term: SearchTerm,
    /// The total number of results, as far as matches were examined.
    pub(super) count: usize,
    pub(super) next: Option<Start>,
}

pub(super) fn find(view: &View<'_>, query: &SearchQuery) -> Result<SearchHits, ReadError> {
    let rooms = rooms(view, query)?;
    let term = SearchTerm::parse(&query.term);
    let mut found = SearchHits { hits: Vec::new(), rooms, term, count: 0, next: None };
    if query.recent {
        collect_newest(view, query, &mut found)?;
    } else {
        collect_best(view, query, &mut found)?;
    }
    Ok(found)
}

/// Returns the rooms to search. Encrypted rooms are excluded, because the server cannot read them.
fn rooms(view: &View<'_>, query: &SearchQuery) -> Result<HashMap<i64, VisibleRoom>, ReadError> {
    let mut members = view.reader.rooms_of(view.user())?;
    members.retain(|member| {
        member.membership == Membership::Join
            || matches!(member.membership, Membership::Leave | Membership::Ban) && !member.forgotten
    });
    members.sort_by_key(|member| (member.membership != Membership::Join, std::cmp::Reverse(member.position)));
    let mut rooms = HashMap::new();
    for member in members.into_iter().take(ROOMS_MAX) {
        let Some(row) = view.reader.room_by_nid(member.room)? else { continue };
        if !query.filter.matches_room(&row.room_id)
            || view.state_position_at(row.nid, "m.room.encryption", "", Position::END)?.is_some()
        {
            continue;
        }
        let visibility = view.visibility(row.nid)?;
        let Some(last_visible) = visibility.last_visible_position() else { continue };
        rooms.insert(row.nid, VisibleRoom { row, visibility, last_visible });
    }
    Ok(rooms)
}

/// Passes matches before a position to `take`, newest first, until it returns false.
fn scan_matches(
    view: &View<'_>,
    query: &SearchQuery,
    found: &SearchHits,
    mut before: Position,
    mut take: impl FnMut(Match) -> bool,
) -> Result<(Position, bool), ReadError> {
    let rooms: Vec<i64> = found.rooms.keys().copied().collect();
    let mut examined = 0;
    loop {
        let page = view.reader.search(&rooms, &found.term, &query.keys, before, PAGE_SIZE)?;
        let last = page.len() < PAGE_SIZE;
        for position in page {
            examined += 1;
            if let Some(entry) = present_form_at(view, position)?
                && is_visible_hit(view, query, found, &entry.event)?
                && !view.is_erased(entry.form())?
                && !take(entry)
            {
                return Ok((before, true));
            }
            before = position;
        }
        if last {
            return Ok((before, false));
        }
        if examined >= EXAMINED_MAX {
            return Ok((before, true));
        }
    }
}

/// Returns the match for an entry of the index, if that is what the user sees of its message.
fn present_form_at(view: &View<'_>, position: Position) -> Result<Option<Match>, ReadError> {
    let Some(mut event) = view.reader.event_at(position)? else { return Ok(None) };
    if let Some(edited) = EventHead::parse(&event)?.edited_event() {
        let Some(original) = view.reader.event(&edited)? else { return Ok(None) };
        event = original;
    }

    let Some(event) = view.visible_event(event)? else { return Ok(None) };
    let entry = Match { edit: view.replacement(&event)?, event };
    Ok((entry.form().position == position).then_some(entry))
}

fn is_visible_hit(
    view: &View<'_>,
    query: &SearchQuery,
    found: &SearchHits,
    event: &VisibleEvent,
) -> Result<bool, ReadError> {
    Ok(found.rooms.contains_key(&event.room)
        && !view.is_ignored(event)?
        && !view.is_erased(event)?
        && query.filter.matches(&EventHead::parse(event)?))
}

fn collect_newest(view: &View<'_>, query: &SearchQuery, found: &mut SearchHits) -> Result<(), ReadError> {
    let (before, total) = match query.start {
        Some(Start::Before(position, count)) => (position, Some(count)),
        _ => (Position::END, None),
    };
    let (mut events, mut count) = (Vec::new(), 0);
    let (end, more) = scan_matches(view, query, found, before, |event| {
        count += 1;
        if events.len() < query.limit {
            events.push(event);
        }
        // Only the first page counts all results.
        total.is_none() || events.len() < query.limit
    })?;
    found.count = total.unwrap_or(count);
    // A full page has a next one, even if that is empty: clients that were written for Synapse expect it.
    let edge = events.last().filter(|_| events.len() == query.limit).map(|last| last.form().position);
    found.next = edge.or(more.then_some(end)).map(|edge| Start::Before(edge, found.count));
    rank(events, found)?;
    Ok(())
}

fn collect_best(view: &View<'_>, query: &SearchQuery, found: &mut SearchHits) -> Result<(), ReadError> {
    let skip = match query.start {
        Some(Start::After(count)) => count,
        _ => 0,
    };
    let mut events = Vec::new();
    scan_matches(view, query, found, Position::END, |event| {
        events.push(event);
        events.len() < EXAMINED_MAX
    })?;
    rank(events, found)?;
    found
        .hits
        .sort_by(|a, b| b.rank.total_cmp(&a.rank).then_with(|| b.event.position.cmp(&a.event.position)));
    found.count = found.hits.len();
    let next = skip.saturating_add(query.limit);
    found.next = (next < found.count).then_some(Start::After(next));
    found.hits = std::mem::take(&mut found.hits).into_iter().skip(skip).take(query.limit).collect();
    Ok(())
}

/// Ranks each event by the proportion of matching words. Weighting words by their rarity would require counting them in
/// other users' rooms.
fn rank(matches: Vec<Match>, found: &mut SearchHits) -> Result<(), ReadError> {
    for entry in matches {
        let content: serde_json::Value =
            serde_json::from_str(EventHead::parse(entry.form())?.content.get()).unwrap_or_default();
        let content = if entry.edit.is_some() { &content["m.new_content"] } else { &content };
        let text =
            ["body", "name", "topic"].iter().find_map(|key| content.get(key)?.as_str()).unwrap_or_default();
        let (matching, all) = found.term.matches(text);
        let (share, all) = (u32::try_from(matching.len()), u32::try_from(all.max(1)));
        let rank = f64::from(share.unwrap_or(u32::MAX)) / f64::from(all.unwrap_or(u32::MAX)).sqrt();
        found.hits.push(Hit { event: entry.event, rank, words: matching });
    }
    Ok(())
}
