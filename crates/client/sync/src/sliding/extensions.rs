//! The extensions of sliding sync: to-device messages, encryption, account data, receipts, typing notifications.
//! MSC3884, MSC3885, MSC3959, MSC3960, MSC3961.

use std::collections::{BTreeMap, HashMap, HashSet};

use alphorn_model::{RawJson, Seq, SyncToken};
use alphorn_store::{AccountDataRow, DeviceLists, ListedRoom, Membership};
use serde::Serialize;
use serde_json::{Value, json, value::RawValue};

use super::{
    connection::{ConnectionDelta, ExtensionCoverage},
    context::SlidingContext,
    lists::ListedRoomConfig,
    request::{PagedExtension, ScopedExtension},
};
use crate::{
    account_data,
    context::{ReadResult, to_raw},
    receipt_feeds::Receipt,
    to_device,
};

/// The maximum number of receipts to examine in a room that is new to the client.
const RECEIPTS_EXAMINED_MAX: usize = 100;

/// A room in the response.
pub(super) struct RoomInResponse<'a> {
    pub(super) listed: &'a ListedRoomConfig,
    /// Whether the response contains the whole room, not only changes.
    pub(super) is_initial: bool,
    /// The ids of the events in the timeline.
    pub(super) event_ids: Vec<String>,
}

/// The extensions in a response.
#[derive(Default)]
pub(super) struct ExtensionsResult {
    pub(super) json: BTreeMap<String, RawJson>,
    pub(super) has_changes: bool,
}

/// Which data of a room the client already has from an extension.
enum Received {
    Nothing,
    UntilLastResponse,
    /// Up to this record, when the room was in a window for the last time.
    Until(Seq),
}

impl ExtensionsResult {
    pub(super) fn put(&mut self, name: &str, json: &impl Serialize, has_changes: bool) -> ReadResult<()> {
        self.json.insert(name.to_owned(), to_raw(json)?);
        self.has_changes |= has_changes;
        Ok(())
    }
}

impl SlidingContext<'_> {
    /// Builds all enabled extensions.
    pub(super) fn extensions(
        &self,
        rooms: &[RoomInResponse<'_>],
        sticky_rooms: &[ListedRoom],
        delta: &mut ConnectionDelta,
    ) -> ReadResult<ExtensionsResult> {
        let enabled = &self.request.extensions;
        let mut result = ExtensionsResult::default();
        if let Some(extension) = &enabled.to_device {
            self.put_to_device(&mut result, extension)?;
        }
        if enabled.e2ee.is_some() {
            self.put_e2ee(&mut result)?;
        }
        if let Some(scope) = &enabled.account_data {
            let rooms = self.in_scope(rooms, scope);
            self.put_account_data(&mut result, &rooms)?;
            delta.account_data = self.coverage(&self.connection.account_data, scope, &rooms);
        }
        if let Some(scope) = &enabled.receipts {
            let rooms = self.in_scope(rooms, scope);
            let receipts = self.receipts(&rooms)?;
            result.put("receipts", &BTreeMap::from([("rooms", &receipts)]), !receipts.is_empty())?;
            delta.receipts = self.coverage(&self.connection.receipts, scope, &rooms);
        }
        if let Some(scope) = &enabled.typing {
            let rooms = self.in_scope(rooms, scope);
            let typing = self.typing_in_rooms(&rooms)?;
            result.put("typing", &json!({ "rooms": typing }), !typing.is_empty())?;
            delta.typing = self.coverage(&self.connection.typing, scope, &rooms);
        }
        if let Some(extension) = &enabled.sticky_events {
            self.put_sticky_events(&mut result, extension, sticky_rooms, rooms)?;
        }
        Ok(result)
    }

    /// Translates the token of an extension. One of another epoch, or one that is ahead of a restored store, does not show
    /// what the client has received. That is rather sent twice than not at all.
    pub(super) fn known_token(&self, token: Option<SyncToken>) -> Option<SyncToken> {
        let token = self.engine.epochs().translate(token?);
        (token.epoch == self.engine.epochs().current() && token.seq <= self.applied).then_some(token)
    }

    fn put_to_device(&self, result: &mut ExtensionsResult, extension: &PagedExtension) -> ReadResult<()> {
        let limit = extension.limit(to_device::MESSAGES_MAX);
        let since = self.known_token(self.request.to_device_since);
        let batch = self.to_device_messages(since, limit)?;
        // The token contains only a record, so it survives connections and restarts.
        let token =
            SyncToken { epoch: self.engine.epochs().current(), seq: batch.up_to, ..SyncToken::default() };
        let has_changes = !batch.events.is_empty();
        let json = json!({ "next_batch": token.to_string(), "events": batch.events });
        result.put("to_device", &json, has_changes)
    }

    fn put_e2ee(&self, result: &mut ExtensionsResult) -> ReadResult<()> {
        let counts = self.key_counts()?;
        let mut json = json!({
            "device_one_time_keys_count": counts.one_time,
            "device_unused_fallback_key_types": counts.unused_fallback,
        });
        let lists =
            if self.is_new { DeviceLists::default() } else { self.device_list_changes(self.connection.seq)? };
        let has_changes = lists != DeviceLists::default();
        if has_changes {
            json["device_lists"] = json!({ "changed": lists.changed, "left": lists.left });
        }
        result.put("e2ee", &json, has_changes)
    }

    fn put_account_data(
        &self,
        result: &mut ExtensionsResult,
        rooms: &[&RoomInResponse<'_>],
    ) -> ReadResult<()> {
        let user = self.user.as_str();
        let changes = if self.is_new {
            Vec::new()
        } else {
            self.reader.account_data_changes(user, self.connection.seq, self.applied)?
        };
        let (global, changes): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(|entry| entry.room.is_empty());
        let global = if self.connection.account_data == ExtensionCoverage::Nothing {
            self.all_global_account_data()?
        } else {
            events(global)
        };
        let mut changed: HashMap<String, Vec<AccountDataRow>> = HashMap::new();
        for entry in changes {
            changed.entry(entry.room.clone()).or_default().push(entry);
        }
        let mut by_room = BTreeMap::new();
        for room in rooms {
            let id = &room.listed.room.room_id;
            let entries = match self.received(&self.connection.account_data, room) {
                Received::UntilLastResponse => changed.remove(id).unwrap_or_default(),
                Received::Nothing => self.reader.account_data_of_room(user, id)?,
                Received::Until(seq) => {
                    let mut entries = self.reader.account_data_of_room(user, id)?;
                    entries.retain(|entry| entry.seq > seq);
                    entries
                }
            };
            if !entries.is_empty() {
                by_room.insert(id.clone(), events(entries));
            }
        }
        let has_changes = !global.is_empty() || !by_room.is_empty();
        result.put("account_data", &json!({ "global": global, "rooms": by_room }), has_changes)
    }

    fn all_global_account_data(&self) -> ReadResult<Vec<Value>> {
        let entries = self.reader.account_data_of_room(self.user.as_str(), "")?;
        let has_push_rules = entries.iter().any(|entry| entry.kind == "m.push_rules");
        let mut events = events(entries);
        if !has_push_rules {
            events.push(self.push_rules_event()?);
        }
        Ok(events)
    }

    fn receipts(&self, rooms: &[&RoomInResponse<'_>]) -> ReadResult<BTreeMap<String, Box<RawValue>>> {
        let mut by_room = BTreeMap::new();
        for room in rooms.iter().filter(|room| room.listed.room.membership == Membership::Join) {
            let ListedRoomConfig { room: row, .. } = room.listed;
            let event = match self.received(&self.connection.receipts, room) {
                Received::Nothing => self.first_receipts(room)?,
                Received::UntilLastResponse => self.receipts_after(row.nid, self.connection.seq)?,
                Received::Until(seq) => self.receipts_after(row.nid, seq)?,
            };
            by_room.extend(event.map(|event| (row.room_id.clone(), event)));
        }
        Ok(by_room)
    }

    /// Returns the receipts of a room that is new to the client: those for events in the timeline, and the user's own.
    fn first_receipts(&self, room: &RoomInResponse<'_>) -> ReadResult<Option<Box<RawValue>>> {
        let (nid, user) = (room.listed.room.nid, self.user.as_str());
        let mut receipts = self.reader.receipt_changes(nid, 0, self.applied, RECEIPTS_EXAMINED_MAX)?;
        receipts.retain(|receipt| receipt.user != user && room.event_ids.contains(&receipt.event_id));
        receipts.extend(self.reader.receipts_of(nid, user)?);
        self.receipt_event(receipts.into_iter().map(Receipt::new).collect::<Vec<_>>().iter())
    }

    fn typing_in_rooms(&self, rooms: &[&RoomInResponse<'_>]) -> ReadResult<BTreeMap<String, Value>> {
        let mut by_room = BTreeMap::new();
        for room in rooms.iter().filter(|room| room.listed.room.membership == Membership::Join) {
            let since = match self.received(&self.connection.typing, room) {
                Received::Nothing => None,
                Received::UntilLastResponse => Some(self.connection.ephemeral),
                // Past notifications are not stored, so the current one is returned.
                Received::Until(_) => Some(0),
            };
            let room_id = &room.listed.room.room_id;
            if let Some(content) = self.typing(room_id, since)? {
                by_room.insert(room_id.clone(), json!({ "type": "m.typing", "content": content }));
            }
        }
        Ok(by_room)
    }

    /// Returns the rooms that an extension includes.
    fn in_scope<'a, 'b>(
        &self,
        rooms: &'a [RoomInResponse<'b>],
        scope: &ScopedExtension,
    ) -> Vec<&'a RoomInResponse<'b>> {
        let includes_all = scope.includes_all();
        let includes_list = |index: &usize| {
            self.request.lists.get(*index).is_some_and(|list| scope.includes_list(&list.name))
        };
        let includes = |listed: &ListedRoomConfig| {
            listed.lists.iter().any(includes_list)
                || (listed.subscribed && scope.includes_room(&listed.room.room_id))
        };
        rooms.iter().filter(|room| includes_all || includes(room.listed)).collect()
    }

    /// Returns which data of a room the client already has from an extension.
    fn received(&self, coverage: &ExtensionCoverage, room: &RoomInResponse<'_>) -> Received {
        let nid = room.listed.room.nid;
        let sent = self.connection.rooms.get(&nid).filter(|_| !room.is_initial && coverage.contains(nid));
        match sent {
            None => Received::Nothing,
            Some(sent) => sent.sent_until.map_or(Received::UntilLastResponse, Received::Until),
        }
    }

    /// Returns the rooms that an extension has covered after this response.
    fn coverage(
        &self,
        previous: &ExtensionCoverage,
        scope: &ScopedExtension,
        returned: &[&RoomInResponse<'_>],
    ) -> ExtensionCoverage {
        let is_first = *previous == ExtensionCoverage::Nothing && self.connection.rooms.is_empty();
        if scope.includes_all() && (is_first || *previous == ExtensionCoverage::Everything) {
            return ExtensionCoverage::Everything;
        }
        // Rooms outside all windows remain as they were. Of those in a window, the rooms in scope are covered.
        let mut rooms: HashSet<i64> = match previous {
            ExtensionCoverage::Nothing => HashSet::new(),
            ExtensionCoverage::Everything => self.connection.rooms.keys().copied().collect(),
            ExtensionCoverage::Rooms(rooms) => rooms.clone(),
        };
        rooms.retain(|room| self.connection.rooms.get(room).is_some_and(|sent| sent.sent_until.is_some()));
        rooms.extend(returned.iter().map(|room| room.listed.room.nid));
        ExtensionCoverage::Rooms(rooms)
    }
}

fn events(entries: Vec<AccountDataRow>) -> Vec<Value> {
    entries.into_iter().map(account_data::event).collect()
}
