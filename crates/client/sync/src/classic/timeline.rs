//! The timeline of a room in classic sync.

use alphorn_engine::view::{EventHead, VisibleEvent};
use alphorn_model::Position;
use alphorn_store::StoredEvent;

use super::context::ClassicContext;
use crate::context::ReadResult;

/// The number of events in a timeline if the filter sets no limit.
const LIMIT_DEFAULT: u64 = 10;

/// The maximum number of events to examine for each returned event, if some are filtered out or not visible.
const EXAMINED_FACTOR: usize = 10;

/// The maximum size of all timelines in a response in bytes. Clients request further events with `/messages`.
const BYTES_MAX: usize = 4 << 20;

/// A part of a room's timeline, oldest event first.
pub(super) struct Timeline {
    pub(super) events: Vec<VisibleEvent>,
    /// Whether there are more events between the client's token and the first event.
    pub(super) limited: bool,
    /// The position before the first event. Without events, the end of the timeline.
    pub(super) start: Position,
}

impl ClassicContext<'_> {
    /// Returns the newest events in `(after, end]` that are visible to the user and match the filter.
    pub(super) fn timeline(
        &self,
        room: i64,
        room_id: &str,
        after: Position,
        end: Position,
    ) -> ReadResult<Timeline> {
        let filter = &self.request.filter.room.timeline;
        let limit = self.timeline_limit(room, after, filter.limit(LIMIT_DEFAULT))?;
        let mut timeline = Timeline { events: Vec::new(), limited: false, start: end };
        if !filter.matches_room(room_id) {
            return Ok(timeline);
        }
        let hole = self.reader.hole_end_in(room, after, end)?;
        timeline.limited = hole.is_some();
        let after = hole.unwrap_or(after);
        let mut examined = 0;
        let mut before = end;
        'pages: while before > after {
            let page_size = limit + 1;
            let page = self.reader.timeline_backwards(room, after, before, page_size)?;
            let is_last_page = page.len() < page_size;
            for event in page {
                let event = event?;
                before = Position(event.position.0 - 1);
                examined += 1;
                let Some(event) = self.timeline_event(event, end)? else { continue };
                let is_full = self.timeline_bytes.get() > BYTES_MAX && !timeline.events.is_empty();
                if timeline.events.len() >= limit || is_full {
                    timeline.limited = true;
                    break 'pages;
                }
                timeline.start = before;
                self.timeline_bytes.update(|bytes| bytes + event.pdu.get().len());
                timeline.events.push(event);
            }
            if is_last_page {
                break;
            }
            if examined > limit * EXAMINED_FACTOR + 100 {
                timeline.limited = true;
                break;
            }
        }
        if !timeline.limited && timeline.events.is_empty() {
            timeline.start = end;
        }
        timeline.limited |= after == Position::START && self.reader.has_earlier_history(room)?;
        timeline.events.reverse();
        Ok(timeline)
    }

    /// Returns an event of a timeline that ends at `end`, if it is visible to the user and matches the filter.
    fn timeline_event(&self, event: StoredEvent, end: Position) -> ReadResult<Option<VisibleEvent>> {
        let filter = &self.request.filter.room.timeline;
        if self.view.is_ignored(&event)?
            || !(filter.matches_everything() || filter.matches(&EventHead::parse(&event)?))
        {
            return Ok(None);
        }
        if self.view.is_visible(event.room, event.position)? {
            return self.view.visible_event(event);
        }
        // State events that are current at the end of the timeline are included even if they are not visible by
        // themselves. Otherwise the client would keep outdated state.
        let head = EventHead::parse(&event)?;
        let Some(state_key) = head.state_key.as_deref() else { return Ok(None) };
        let current = self.view.state_event_at(event.room, &head.event_type, state_key, end)?;
        Ok(current.filter(|current| current.position == event.position))
    }
}
