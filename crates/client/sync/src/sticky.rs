//! The sticky events in a response of either sync endpoint. Specification: MSC4354, "Sync API changes".

use std::collections::HashMap;

use alphorn_engine::view::VisibleEvent;
use alphorn_model::{Position, sticky::StickyCursor};

use crate::context::{ReadResult, SyncContext};

/// The maximum number of sticky events in a response.
pub(crate) const EVENTS_MAX: usize = 100;

/// The maximum size of the sticky events in a response in bytes. The largest possible event fits.
const BYTES_MAX: usize = 256 << 10;

/// A joined room that may have sticky events.
pub(crate) struct StickyRoom {
    pub(crate) nid: i64,
    /// The position of the latest fact in the room.
    pub(crate) head: Position,
    /// The position at which the user joined.
    pub(crate) joined: Position,
    /// The place up to which the client has received the sticky events.
    pub(crate) received: StickyCursor,
}

/// The sticky events for one response.
#[derive(Default)]
pub(crate) struct StickyPage {
    by_room: HashMap<i64, Vec<VisibleEvent>>,
    /// Where the next response continues; `None` if no events remain.
    pub(crate) next: Option<StickyCursor>,
}

impl StickyPage {
    /// Removes and returns the events of a room, oldest first.
    pub(crate) fn take(&mut self, room: i64) -> Vec<VisibleEvent> {
        self.by_room.remove(&room).unwrap_or_default()
    }
}

impl SyncContext<'_> {
    /// Returns the first sticky events that the client has not received, at most `limit`.
    pub(crate) fn sticky_page(
        &self,
        rooms: impl Iterator<Item = StickyRoom>,
        limit: usize,
    ) -> ReadResult<StickyPage> {
        let mut waiting = Vec::new();
        for room in rooms {
            let after = room.received.position_in_room(room.joined);
            if room.head > after {
                let rows = self.reader.sticky_events(room.nid, after, self.view.now_ms(), limit + 1)?;
                waiting.extend(
                    rows.iter().map(|row| (StickyCursor::of(row.position, room.joined), row.size_bytes)),
                );
                waiting.sort();
                waiting.truncate(limit + 1);
            }
        }
        let mut page = StickyPage::default();
        let (mut last, mut total_bytes) = (None, 0);
        for (index, (cursor, size_bytes)) in waiting.into_iter().enumerate() {
            total_bytes += size_bytes;
            if index == limit || total_bytes > BYTES_MAX {
                page.next = last;
                break;
            }
            last = Some(cursor);
            if let Some(event) = self.sticky_event(cursor.event)? {
                page.by_room.entry(event.room).or_default().push(event);
            }
        }
        Ok(page)
    }

    fn sticky_event(&self, position: Position) -> ReadResult<Option<VisibleEvent>> {
        let Some(event) = self.reader.event_at(position)? else { return Ok(None) };
        // Erased events lack the field that makes them sticky, and clients rely on it.
        if self.view.is_ignored(&event)? || self.view.is_erased(&event)? {
            return Ok(None);
        }
        self.view.visible_event(event)
    }
}
