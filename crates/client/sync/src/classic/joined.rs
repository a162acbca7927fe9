//! Joined rooms in classic sync.

use std::collections::BTreeMap;

use alphorn_engine::{
    unread::Unread,
    view::{EventHead, UnsignedFields, VisibleEvent},
};
use alphorn_model::{Position, RawJson, sticky};
use alphorn_store::{Member, RoomRow};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    context::ClassicContext,
    json_object::{JsonObject, JsonPart, event_list, put_events, to_part},
    timeline::Timeline,
};
use crate::context::ReadResult;

#[derive(Serialize)]
struct TimelineJson {
    events: Vec<RawJson>,
    limited: bool,
    prev_batch: String,
}

#[derive(Serialize)]
struct CountsJson {
    highlight_count: u64,
    notification_count: u64,
    #[serde(rename = "org.matrix.msc2625.unread_count", skip_serializing_if = "Option::is_none")]
    unread_count: Option<u64>,
}

#[derive(Default, Deserialize)]
struct NameContent {
    name: Option<String>,
}

#[derive(Default, Deserialize)]
struct AliasContent {
    alias: Option<String>,
}

impl ClassicContext<'_> {
    /// Returns the content of a joined room, or `None` if nothing has changed.
    pub(super) fn joined(
        &self,
        room: &RoomRow,
        member: &Member,
        sticky_events: Vec<VisibleEvent>,
    ) -> ReadResult<Option<JsonPart>> {
        // A room that the user joined after the token is returned completely.
        let is_new = member.since > self.after();
        let full_state = is_new || self.full_state();
        let mut body = JsonObject::new();
        if Position(room.head) > self.after() || full_state || !sticky_events.is_empty() {
            self.put_room_events(&mut body, room, sticky_events, is_new, full_state)?;
        }
        put_events(&mut body, "ephemeral", &self.ephemeral_events(room, is_new)?)?;
        let filter = &self.request.filter.room.account_data;
        if filter.matches_room(&room.room_id) {
            put_events(&mut body, "account_data", &self.account_data(&room.room_id, &filter.event)?)?;
        }
        let after = self.since.map_or(0, |token| token.seq);
        if body.is_empty()
            && !self.own_receipt_changed(room.nid, after)?
            && !self.push_preferences_changed(room.nid, member.since, after)?
        {
            return Ok(None);
        }
        self.put_unread_counts(&mut body, room, member)?;
        if !body.contains_key("timeline") {
            self.put_timeline(
                &mut body,
                &Timeline { events: Vec::new(), limited: false, start: self.end() },
            )?;
        }
        for name in [self.request.state_field(), "ephemeral", "account_data"] {
            if !body.contains_key(name) {
                body.insert(name.into(), event_list(&[(); 0])?);
            }
        }
        if !body.contains_key("summary") {
            body.insert("summary".into(), to_part(&json!({}))?);
        }
        Ok(Some(to_part(&body)?))
    }

    /// Adds the timeline, the state, and the sticky events that are not in the timeline.
    fn put_room_events(
        &self,
        body: &mut JsonObject,
        room: &RoomRow,
        mut sticky_events: Vec<VisibleEvent>,
        is_new: bool,
        full_state: bool,
    ) -> ReadResult<()> {
        let after = if is_new { Position::START } else { self.after() };
        let mut timeline = self.timeline(room.nid, &room.room_id, after, self.end())?;
        let rejoined = is_new && self.since.is_some();
        // Everything before the timeline is new to the client, which must request it separately.
        timeline.limited |= rejoined;
        self.put_changes(body, room, &mut timeline)?;
        let members_since = if rejoined {
            // Memberships may have changed while the user was not in the room.
            self.view.visibility(room.nid)?.away_since().map(|away| away.min(self.after()))
        } else {
            Some(self.after())
        };
        let mut state = self.state(room, &timeline, full_state, self.end(), members_since)?;
        sticky_events.retain(|event| timeline.events.iter().all(|sent| sent.position != event.position));
        let has_events = !(timeline.events.is_empty() && state.is_empty() && sticky_events.is_empty());
        if !has_events && !timeline.limited && !full_state {
            return Ok(());
        }
        let mut users = self.put_summary(body, room, &timeline, full_state)?;
        let mut sticky_json = Vec::new();
        for event in &sticky_events {
            // Clients ignore participants of calls whom they do not know as members.
            users.push(EventHead::parse(event)?.sender.into_owned());
            // Without the room id, matrix-js-sdk cannot decrypt the events of this section.
            sticky_json.push(self.view.plain_event(event)?);
        }
        put_events(body, sticky::FIELD, &sticky_json)?;
        self.add_members(&mut state, room, &timeline, users, full_state)?;
        self.put_timeline(body, &timeline)?;
        self.put_state(body, &state)
    }

    pub(super) fn put_timeline(&self, body: &mut JsonObject, timeline: &Timeline) -> ReadResult<()> {
        let events = self.serialize_events(&timeline.events, UnsignedFields::Bundled)?;
        let repeats = self.request.synapse_pagination && self.since.is_none() && !timeline.limited;
        let prev_batch = if repeats { self.end() } else { timeline.start }.to_token();
        let json = TimelineJson { events, limited: timeline.limited, prev_batch };
        body.insert("timeline".into(), to_part(&json)?);
        Ok(())
    }

    pub(super) fn put_state(&self, body: &mut JsonObject, state: &[VisibleEvent]) -> ReadResult<()> {
        let state = self.serialize_events(state, UnsignedFields::Replaced)?;
        body.insert(self.request.state_field().into(), event_list(&state)?);
        Ok(())
    }

    pub(super) fn serialize_events(
        &self,
        events: &[VisibleEvent],
        unsigned: UnsignedFields,
    ) -> ReadResult<Vec<RawJson>> {
        let use_federation_format = self.request.filter.uses_federation_format();
        let serialize = |event| match use_federation_format {
            true => self.view.federation_event(event, unsigned),
            false => self.view.sync_event(event, unsigned),
        };
        events.iter().map(serialize).collect()
    }

    /// Adds heroes and member counts if they may have changed, and returns the heroes. Specification: Client-Server API,
    /// "Syncing", `RoomSummary`.
    fn put_summary(
        &self,
        body: &mut JsonObject,
        room: &RoomRow,
        timeline: &Timeline,
        full_state: bool,
    ) -> ReadResult<Vec<String>> {
        let mut changed = full_state || timeline.limited;
        for event in &timeline.events {
            let shared = self.view.shared_event(event)?;
            changed |= matches!(
                &*shared.summary.event_type,
                "m.room.member" | "m.room.name" | "m.room.canonical_alias"
            );
        }
        let mut heroes = Vec::new();
        if !changed {
            return Ok(heroes);
        }
        let mut summary =
            json!({ "m.joined_member_count": room.joined, "m.invited_member_count": room.invited });
        let name = self.state_content::<NameContent>(room.nid, "m.room.name", "")?.name;
        let alias = self.state_content::<AliasContent>(room.nid, "m.room.canonical_alias", "")?.alias;
        if [name, alias].into_iter().flatten().all(|text| text.is_empty()) {
            heroes = self.heroes(room.nid)?;
            summary["m.heroes"] = json!(heroes);
        }
        body.insert("summary".into(), to_part(&summary)?);
        Ok(heroes)
    }

    fn put_unread_counts(&self, body: &mut JsonObject, room: &RoomRow, member: &Member) -> ReadResult<()> {
        let unread = self.engine.unread().count(self.reader, self.user, room, member.since, self.end())?;
        let by_thread = self.request.filter.room.timeline.unread_thread_notifications;
        let count = if by_thread { unread.main } else { unread.total() };
        let counts_json = |count: Unread| CountsJson {
            highlight_count: count.highlights,
            notification_count: count.notifications,
            unread_count: self.request.has_unread_count.then_some(count.notifications + count.marked),
        };
        body.insert("unread_notifications".into(), to_part(&counts_json(count))?);
        if by_thread && !unread.threads.is_empty() {
            let threads: BTreeMap<_, _> =
                unread.threads.into_iter().map(|(root, count)| (root, counts_json(count))).collect();
            body.insert("unread_thread_notifications".into(), to_part(&threads)?);
        }
        Ok(())
    }
}
