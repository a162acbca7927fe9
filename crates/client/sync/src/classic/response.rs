//! Builds the response of a classic sync from one snapshot of the store.

use std::collections::BTreeMap;

use alphorn_http::filter::EventFilter;
use alphorn_model::{Position, SyncToken, sticky::StickyCursor};
use alphorn_store::{Member, Membership, RoomRow};
use serde_json::{Value, json};

use super::{
    context::ClassicContext,
    json_object::{JsonObject, JsonPart, put_events, to_part},
};
use crate::{
    account_data,
    context::ReadResult,
    long_poll::PollResponse,
    sticky::{self, StickyPage, StickyRoom},
    to_device,
};

impl ClassicContext<'_> {
    pub(super) fn respond(&self) -> ReadResult<PollResponse<(String, SyncToken)>> {
        let mut body = JsonObject::new();
        // If there are more messages than fit, the others are in the next response. Rooms do not wait for them:
        // otherwise a user could delay events in rooms by sending many messages to a device.
        let messages = self.to_device_messages(self.since, to_device::MESSAGES_MAX)?;
        let included = self.included_rooms()?;
        let mut sticky = self.sticky_events(&included)?;
        let rooms = self.rooms(included, &mut sticky)?;
        put_events(&mut body, "account_data", &self.account_data("", &self.request.filter.account_data)?)?;
        put_events(&mut body, "to_device", &messages.events)?;
        if self.request.presence {
            self.put_presence(&mut body)?;
        }
        if let Some(device_lists) = self.device_lists()? {
            body.insert("device_lists".into(), device_lists);
        }
        let is_empty = body.is_empty() && rooms.is_empty() && sticky.next.is_none();
        self.put_key_counts(&mut body)?;
        if !rooms.is_empty() {
            body.insert("rooms".into(), to_part(&rooms)?);
        }
        let token = SyncToken {
            epoch: self.engine.epochs().current(),
            seq: self.applied,
            node: self.engine.ephemeral().node_run(),
            ephemeral: self.ephemeral,
            inbox: Some(messages.up_to).filter(|inbox| *inbox < self.applied),
            sticky: sticky.next,
        };
        body.insert("next_batch".into(), to_part(&token.to_string())?);
        let response = Box::<str>::from(to_part(&body)?).into_string();
        let sent_members = self.sent_members.borrow();
        if !sent_members.is_empty() {
            let device = (self.user.to_string(), self.device.to_owned());
            self.request.caches.sent_members.record(device, &sent_members, self.applied);
        }
        Ok(PollResponse { response: (response, token), is_empty })
    }

    /// Returns the rooms that may have changed and that the filter includes.
    fn included_rooms(&self) -> ReadResult<Vec<(RoomRow, Member)>> {
        let filter = &self.request.filter.room;
        let mut included = Vec::new();
        for member in self.reader.rooms_of(self.user.as_str())? {
            let is_new = member.position > self.after();
            if member.membership != Membership::Join && !is_new && !self.full_state() {
                continue;
            }
            let Some(row) = self.reader.room_by_nid(member.room)? else { continue };
            let is_included = filter.rooms.as_ref().is_none_or(|rooms| rooms.contains(&row.room_id));
            if is_included && !filter.not_rooms.contains(&row.room_id) {
                included.push((row, member));
            }
        }
        Ok(included)
    }

    fn sticky_events(&self, rooms: &[(RoomRow, Member)]) -> ReadResult<StickyPage> {
        let received = self.since.map_or(StickyCursor::START, |token| token.sticky_cursor());
        let now = self.view.now_ms();
        let rooms = rooms
            .iter()
            .filter(|(row, member)| member.membership == Membership::Join && row.sticky_until > now)
            .map(|(row, member)| StickyRoom {
                nid: row.nid,
                head: Position(row.head),
                joined: member.since,
                received,
            });
        self.sticky_page(rooms, sticky::EVENTS_MAX)
    }

    /// Returns the rooms that have changed, by section and id.
    fn rooms(
        &self,
        rooms: Vec<(RoomRow, Member)>,
        sticky: &mut StickyPage,
    ) -> ReadResult<BTreeMap<&'static str, JsonObject>> {
        let mut sections: BTreeMap<&'static str, JsonObject> = BTreeMap::new();
        for (row, member) in rooms {
            let (section, content) = match member.membership {
                Membership::Join => ("join", self.joined(&row, &member, sticky.take(row.nid))?),
                Membership::Invite => ("invite", self.invited(&row, &member)?),
                Membership::Knock => ("knock", Some(self.knocked(&row, &member)?)),
                Membership::Leave | Membership::Ban => ("leave", self.left(&row, &member)?),
            };
            if let Some(content) = content {
                sections.entry(section).or_default().insert(row.room_id.into(), content);
            }
        }
        if self.request.peeking {
            let peeked = self.peeked_rooms()?;
            sections.extend((!peeked.is_empty()).then_some(("peek", peeked)));
        }
        Ok(sections)
    }

    /// Returns the account data that the client does not have yet: of a room or, with an empty id, global.
    pub(super) fn account_data(&self, room_id: &str, filter: &EventFilter) -> ReadResult<Vec<Value>> {
        let (user, after) = (self.user.as_str(), self.data_since());
        if after > 0 && self.reader.is_account_data_unchanged(user, after)? {
            return Ok(Vec::new());
        }
        let entries = if after > 0 && room_id.is_empty() {
            self.reader.account_data_changes(user, after, self.applied)?
        } else {
            self.reader.account_data_of_room(user, room_id)?
        };
        let mut events: Vec<Value> = entries
            .into_iter()
            .filter(|entry| entry.room == room_id && entry.seq > after && filter.matches(&entry.kind, user))
            .map(account_data::event)
            .collect();
        if room_id.is_empty()
            && after == 0
            && filter.matches("m.push_rules", user)
            && self.reader.account_datum_seq(user, "", "m.push_rules")? == 0
        {
            events.push(self.push_rules_event()?);
        }
        Ok(events)
    }

    /// Returns the typing notification and receipts of a room. With `all`, the client has none yet.
    pub(super) fn ephemeral_events(&self, room: &RoomRow, all: bool) -> ReadResult<Vec<JsonPart>> {
        let filter = &self.request.filter.room.ephemeral;
        if !filter.matches_room(&room.room_id) {
            return Ok(Vec::new());
        }
        let mut events = Vec::new();
        if filter.event.matches("m.receipt", "") {
            let receipts = self.receipts_after(room.nid, if all { 0 } else { self.data_since() })?;
            events.extend(receipts);
        }
        if filter.event.matches("m.typing", "") {
            // A client without a position of this node may still show somebody as typing, so it gets empty lists, too.
            let since = self.ephemeral_since().filter(|_| !all).unwrap_or(0);
            let typing = self.typing(&room.room_id, Some(since))?;
            events.extend(
                typing
                    .map(|content| to_part(&json!({ "type": "m.typing", "content": content })))
                    .transpose()?,
            );
        }
        Ok(events)
    }

    fn device_lists(&self) -> ReadResult<Option<JsonPart>> {
        // The client relies on hearing of every change since its last sync.
        if self.request.from_synapse {
            let changed = self.reader.users_in_shared_rooms(self.user.as_str())?;
            return Ok(Some(to_part(&json!({ "changed": changed, "left": [] }))?));
        }
        let Some(since) = self.since else { return Ok(None) };
        let mut changes = self.device_list_changes(since.seq)?;
        if self.saw_lost_records {
            changes.changed.extend(self.reader.users_in_shared_rooms(self.user.as_str())?);
            changes.changed.sort_unstable();
            changes.changed.dedup();
        }
        // Empty lists are left out, as clients know it from Synapse.
        let mut lists = BTreeMap::from([("changed", changes.changed), ("left", changes.left)]);
        lists.retain(|_, users| !users.is_empty());
        (!lists.is_empty()).then(|| to_part(&lists)).transpose()
    }

    /// Adds the remaining keys of the device, which are part of every response.
    fn put_key_counts(&self, body: &mut JsonObject) -> ReadResult<()> {
        let counts = self.key_counts()?;
        body.insert("device_one_time_keys_count".into(), to_part(&counts.one_time)?);
        for name in
            ["device_unused_fallback_key_types", "org.matrix.msc2732.device_unused_fallback_key_types"]
        {
            body.insert(name.into(), to_part(&counts.unused_fallback)?);
        }
        Ok(())
    }
}
