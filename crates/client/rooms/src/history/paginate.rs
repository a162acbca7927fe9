//! Reads a part of a room's timeline, filtered for one user.

use std::collections::BTreeSet;

use alphorn_engine::ReadError;
use alphorn_engine::view::{EventHead, View, VisibleEvent};
use alphorn_http::filter::{NameList, RoomEventFilter};
use alphorn_model::{Position, Refusal};
use serde::Deserialize;

use crate::access::VisibleRoom;

/// The maximum number of events to examine for each returned event, if some are filtered out or not visible.
const SCANNED_FACTOR: usize = 10;

/// The number of events to examine in addition to that.
const SCANNED_BASE: usize = 200;

/// The maximum number of relations to examine for `related_by_senders` and `related_by_rel_types`.
const RELATIONS_MAX: usize = 500;

/// A page ends with the event that exceeds this size; clients request the next page for more.
const PAGE_BYTES_MAX: usize = 4 << 20;

/// The direction of pagination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum Direction {
    /// Towards older events.
    #[serde(rename = "b")]
    Back,
    /// Towards newer events.
    #[serde(rename = "f")]
    Forward,
}

/// Matches events against a filter.
pub(crate) struct EventMatcher<'a> {
    filter: &'a RoomEventFilter,
}

/// A part of a timeline, in the order of pagination.
pub(crate) struct TimelineChunk {
    pub(crate) events: Vec<VisibleEvent>,
    /// Where the next page starts.
    pub(crate) next: Position,
    /// Whether there may be more events.
    pub(crate) more: bool,
}

impl<'a> EventMatcher<'a> {
    pub(crate) const fn new(filter: &'a RoomEventFilter) -> Self {
        Self { filter }
    }

    fn matches(&self, view: &View<'_>, event: &VisibleEvent) -> Result<bool, ReadError> {
        if view.is_ignored(event)? {
            return Ok(false);
        }
        if self.filter.matches_everything() && !self.filters_relations() {
            return Ok(true);
        }
        let is_match = self.filter.matches(&EventHead::parse(event)?);
        Ok(is_match && (!self.filters_relations() || self.is_related(view, event)?))
    }

    const fn filters_relations(&self) -> bool {
        self.filter.related_by_senders.is_some() || self.filter.related_by_rel_types.is_some()
    }

    /// Returns true if one of the users in the filter relates to the event with one of the relation types.
    fn is_related(&self, view: &View<'_>, event: &VisibleEvent) -> Result<bool, ReadError> {
        let (room, id) = (event.room, event.event_id.as_str());
        let relations =
            view.reader.relations_backwards(room, id, Position::EARLIEST, Position::END, RELATIONS_MAX)?;
        let contains =
            |list: &Option<NameList>, name: &str| list.as_ref().is_none_or(|list| list.contains(name));
        for relation in &relations {
            if contains(&self.filter.related_by_senders, &relation.sender)
                && contains(&self.filter.related_by_rel_types, &relation.rel_type)
                && view.is_visible(room, relation.position)?
                && !view.ignored()?.contains(&relation.sender)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Reads up to `limit` matching events between two positions.
    pub(crate) fn read_page(
        &self,
        view: &View<'_>,
        room: &VisibleRoom,
        direction: Direction,
        from: Position,
        to: Position,
        limit: usize,
    ) -> Result<TimelineChunk, ReadError> {
        let mut chunk = TimelineChunk { events: Vec::new(), next: from, more: false };
        if !self.filter.matches_room(&room.row.room_id) {
            return Ok(chunk);
        }
        let (mut examined, mut bytes) = (0, 0);
        loop {
            let size = (limit - chunk.events.len() + 1).max(20);
            let page = match direction {
                Direction::Back => view.reader.timeline_backwards(room.row.nid, to, chunk.next, size)?,
                Direction::Forward => view.reader.timeline_forwards(room.row.nid, chunk.next, to, size)?,
            };
            let last = page.len() < size;
            for event in page {
                if chunk.events.len() == limit || bytes > PAGE_BYTES_MAX {
                    chunk.more = true;
                    return Ok(chunk);
                }
                let event = event?;
                chunk.next = match direction {
                    Direction::Back => Position(event.position.0 - 1),
                    Direction::Forward => event.position,
                };
                examined += 1;
                if let Some(event) = view.visible_event(event)?
                    && self.matches(view, &event)?
                {
                    bytes += event.pdu.get().len();
                    chunk.events.push(event);
                }
            }
            if last {
                return Ok(chunk);
            }
            if examined > limit * SCANNED_FACTOR + SCANNED_BASE {
                chunk.more = true;
                return Ok(chunk);
            }
        }
    }
}

/// Parses the filter of a query parameter.
pub(crate) fn filter(json: Option<&str>) -> Result<RoomEventFilter, Refusal> {
    json.filter(|json| !json.is_empty())
        .map_or_else(|| Ok(RoomEventFilter::default()), RoomEventFilter::parse)
}

/// Returns the member events of the senders of events, as of a position.
pub(crate) fn members_of<'e>(
    view: &View<'_>,
    room: &VisibleRoom,
    events: impl IntoIterator<Item = &'e VisibleEvent>,
    at: Position,
) -> Result<Vec<VisibleEvent>, ReadError> {
    let mut senders = BTreeSet::new();
    for event in events {
        senders.insert(EventHead::parse(event)?.sender.into_owned());
    }
    let mut members = Vec::new();
    for sender in senders {
        members.extend(view.state_event_at(room.row.nid, "m.room.member", &sender, at)?);
    }
    Ok(members)
}
