//! The timeline of a room in sliding sync. MSC4186, "Changes to `timeline_limit`".

use alphorn_engine::view::VisibleEvent;
use alphorn_model::Position;

use super::context::SlidingContext;
use crate::context::ReadResult;

/// The maximum number of events to examine in one room, if some are not visible to the user.
const EXAMINED_MAX: usize = 1_000;

/// A part of a room's timeline, oldest event first.
pub(super) struct Timeline {
    pub(super) events: Vec<VisibleEvent>,
    /// Whether there are earlier events that the client has not received.
    pub(super) limited: bool,
    /// The position before the first event.
    pub(super) start: Position,
}

/// The part of a timeline to return.
pub(super) struct Window {
    pub(super) room: i64,
    /// The last position that the client has received.
    pub(super) after: Position,
    pub(super) end: Position,
    pub(super) limit: usize,
}

impl SlidingContext<'_> {
    /// Returns the newest events in a window that are visible to the user.
    pub(super) fn timeline(&self, window: &Window) -> ReadResult<Timeline> {
        let mut timeline = Timeline { events: Vec::new(), limited: false, start: window.end };
        if window.limit == 0 {
            return Ok(timeline);
        }
        let hole = self.reader.hole_end_in(window.room, window.after, window.end)?;
        let after = hole.unwrap_or(window.after);
        let (mut before, mut examined) = (window.end, 0);
        'pages: loop {
            let page_size = window.limit + 1;
            let page = self.reader.timeline_backwards(window.room, after, before, page_size)?;
            let is_last_page = page.len() < page_size;
            for event in page {
                let event = event?;
                before = Position(event.position.0 - 1);
                examined += 1;
                let Some(event) = self.view.visible_event(event)? else { continue };
                if self.view.is_ignored(&event)? {
                    continue;
                }
                if timeline.events.len() >= window.limit {
                    timeline.limited = true;
                    break 'pages;
                }
                timeline.start = before;
                timeline.events.push(event);
            }
            if is_last_page || examined > EXAMINED_MAX {
                // If too many events were examined, the client must request the others.
                timeline.limited = !is_last_page;
                break;
            }
        }
        timeline.limited |=
            hole.is_some() || (after == Position::START && self.reader.has_earlier_history(window.room)?);
        timeline.events.reverse();
        Ok(timeline)
    }
}
