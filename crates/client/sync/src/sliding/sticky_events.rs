//! The extension for sticky events. MSC4480.

use std::collections::BTreeMap;

use alphorn_engine::view::UnsignedFields;
use alphorn_model::{RawJson, SyncToken, sticky::StickyCursor};
use alphorn_store::ListedRoom;
use serde::Serialize;

use super::{
    context::SlidingContext,
    extensions::{ExtensionsResult, RoomInResponse},
    request::PagedExtension,
};
use crate::{
    context::ReadResult,
    sticky::{self, StickyRoom},
};

#[derive(Serialize)]
struct ExtensionJson<'a> {
    next_batch: String,
    rooms: BTreeMap<&'a str, EventsJson>,
}

#[derive(Serialize)]
struct EventsJson {
    events: Vec<RawJson>,
}

impl SlidingContext<'_> {
    /// Adds the sticky events of `rooms`, except for those in the timelines of the `returned` rooms.
    pub(super) fn put_sticky_events(
        &self,
        result: &mut ExtensionsResult,
        extension: &PagedExtension,
        rooms: &[ListedRoom],
        returned: &[RoomInResponse<'_>],
    ) -> ReadResult<()> {
        let since = self.known_token(self.request.sticky_since);
        let cursor = since.map_or(StickyCursor::START, |token| token.sticky_cursor());
        let in_response = |nid: i64| returned.iter().find(|room| room.listed.room.nid == nid);
        let sticky_rooms = rooms.iter().map(|room| {
            // The token may not have covered a room that enters a window, and clients discard events of unknown rooms.
            let was_hidden =
                self.connection.rooms.get(&room.nid).is_none_or(|sent| sent.sent_until.is_some());
            let enters = was_hidden && in_response(room.nid).is_some();
            let received = if enters { StickyCursor::START } else { cursor };
            StickyRoom { nid: room.nid, head: room.head, joined: room.since, received }
        });
        let mut page = self.sticky_page(sticky_rooms, extension.limit(sticky::EVENTS_MAX))?;
        let mut by_room = BTreeMap::new();
        for room in rooms {
            let mut events = Vec::new();
            for event in page.take(room.nid) {
                let id = event.event_id.to_string();
                if in_response(room.nid).is_none_or(|room| !room.event_ids.contains(&id)) {
                    events.push(self.view.sync_event(&event, UnsignedFields::Plain)?);
                }
            }
            if !events.is_empty() {
                by_room.insert(room.room_id.as_str(), EventsJson { events });
            }
        }
        let epoch = self.engine.epochs().current();
        let token = SyncToken { epoch, seq: self.applied, sticky: page.next, ..SyncToken::default() };
        let has_changes = !by_room.is_empty() || page.next.is_some();
        let json = ExtensionJson { next_batch: token.to_string(), rooms: by_room };
        result.put("org.matrix.msc4354.sticky_events", &json, has_changes)
    }
}
