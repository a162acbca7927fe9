//! `io.alphorn.changes`: the redactions and edits that a limited timeline skips. A device that stores messages would otherwise
//! keep deleted and outdated ones. `docs/reference/api.md` describes it.

use std::collections::BTreeMap;

use alphorn_engine::view::{EventHead, UnsignedFields, VisibleEvent};
use alphorn_model::{Position, RawJson};
use alphorn_store::{Changes, Membership, RoomRow};
use serde::Serialize;

use super::{
    context::ClassicContext,
    json_object::{JsonObject, to_part},
    timeline::Timeline,
};
use crate::context::ReadResult;

/// Most events of one room.
const EVENTS_MAX: usize = 500;

/// Most bytes of these events in all rooms of a response.
const BYTES_MAX: usize = 8 << 20;

#[derive(Serialize)]
struct ChangesJson {
    events: Vec<RawJson>,
    limited: bool,
}

/// The changes that a client receives.
struct Selection {
    events: BTreeMap<Position, VisibleEvent>,
    limited: bool,
}

impl ClassicContext<'_> {
    /// Adds the changes that a timeline skips, if the filter asks for them. A change behind the client's token makes the
    /// timeline limited, because that does not show it.
    pub(super) fn put_changes(
        &self,
        body: &mut JsonObject,
        room: &RoomRow,
        timeline: &mut Timeline,
    ) -> ReadResult<()> {
        let filter = &self.request.filter.room.timeline;
        if !filter.changes || self.since.is_none() || !filter.matches_room(&room.room_id) {
            return Ok(());
        }

        let mut changes = self.reader.changes_behind(room, self.after())?;
        if timeline.limited {
            self.reader.add_changes_in(&mut changes, room.nid, self.after(), timeline.start)?;
        }
        if changes.is_empty() {
            return Ok(());
        }

        let mut selection = Selection { events: BTreeMap::new(), limited: changes.is_incomplete };
        self.select_redactions(&mut selection, room.nid, &changes)?;
        self.select_edits(&mut selection, room.nid, &changes)?;
        if selection.events.is_empty() && !selection.limited {
            return Ok(());
        }

        timeline.limited = true;
        let events: Vec<_> = selection.events.into_values().collect();
        let events = self.serialize_events(&events, UnsignedFields::Plain)?;
        let json = ChangesJson { events, limited: selection.limited };
        body.insert("io.alphorn.changes".into(), to_part(&json)?);
        Ok(())
    }

    fn select_redactions(&self, selection: &mut Selection, room: i64, changes: &Changes) -> ReadResult<()> {
        for position in &changes.redactions {
            let Some(event) = self.reader.event_at(*position)? else { continue };
            if !EventHead::parse(&event)?.is_redaction() {
                continue;
            }

            let Some(event) = self.view.visible_event(event)? else {
                // The user was away for a while, and the device can have the message from before that.
                let membership = self.view.visibility(room)?.membership(self.after());
                selection.limited |= membership == Some(Membership::Join);
                continue;
            };
            if !self.select(selection, event) {
                break;
            }
        }
        Ok(())
    }

    /// Selects the latest valid edit of each message, if that is among the changes.
    fn select_edits(&self, selection: &mut Selection, room: i64, changes: &Changes) -> ReadResult<()> {
        for (edited, positions) in &changes.edits {
            let Some(message) = self.reader.event(edited)?.filter(|event| event.room == room) else {
                continue;
            };
            let Some(message) = self.view.visible_event(message)? else { continue };

            if let Some(edit) = self.view.replacement(&message)?
                && positions.contains(&edit.position)
                && !self.select(selection, edit)
            {
                break;
            }
        }
        Ok(())
    }

    /// Adds an event. Returns false if it exceeds a limit.
    fn select(&self, selection: &mut Selection, event: VisibleEvent) -> bool {
        let bytes = self.changes_bytes.get() + event.pdu.get().len();
        if selection.events.len() == EVENTS_MAX || bytes > BYTES_MAX {
            selection.limited = true;
            return false;
        }

        self.changes_bytes.set(bytes);
        selection.events.insert(event.position, event);
        true
    }
}
