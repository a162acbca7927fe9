//! Presence events in classic sync. Specification: Client-Server API, "Presence".

use std::collections::BTreeMap;

use alphorn_engine::{Presence, PresenceState};
use alphorn_store::Membership;
use serde_json::{Value, json};

use super::context::ClassicContext;
use crate::context::ReadResult;

/// The maximum number of members to examine in a newly joined room.
const MEMBERS_MAX: usize = 200;

/// The maximum number of presence changes to examine for one response, the newest first.
const CHANGES_MAX: usize = 500;

/// With more changes on the server than this, it is faster to examine the members of the user's rooms.
const FEW_CHANGES: usize = 32;

/// The maximum number of those members to examine for one response, in the smallest rooms first.
const CONTACTS_MAX: usize = 2_000;

impl ClassicContext<'_> {
    /// Returns the presence of users who share a room with the user, if it changed since the client's token or if they
    /// share a room only since then.
    pub(super) fn presence_events(&self) -> ReadResult<Vec<Value>> {
        let user = self.user.as_str();
        let ephemeral = self.engine.ephemeral();
        let mut changes = self.presence_changes()?;
        let own = self.since.is_none().then(|| user.to_owned());
        for other in self.new_room_members()?.into_iter().chain(own) {
            if let Some(presence) = ephemeral.presence(&other) {
                changes.insert(other, presence);
            }
        }
        let filter = &self.request.filter.presence;
        let ignored = self.view.ignored()?;
        changes.retain(|other, _| filter.matches("m.presence", other) && !ignored.contains(other));
        let now_ms = self.engine.now_ms();
        Ok(changes.into_iter().map(|(other, presence)| event(&other, presence, now_ms)).collect())
    }

    /// Returns the presence that changed since the client's token. Members of rooms that exceed [`CONTACTS_MAX`] are found
    /// only among the newest changes of the server.
    fn presence_changes(&self) -> ReadResult<BTreeMap<String, Presence>> {
        let (user, since) = (self.user.as_str(), self.ephemeral_since().unwrap_or(0));
        let ephemeral = self.engine.ephemeral();
        let mut changes = BTreeMap::new();
        if ephemeral.has_more_presence_changes(since, FEW_CHANGES) {
            let (contacts, is_complete) = self.reader.contacts(user, CONTACTS_MAX)?;
            for other in contacts.into_iter().chain([user.to_owned()]) {
                if let Some(presence) = ephemeral.changed_presence(&other, since) {
                    changes.insert(other, presence);
                }
            }
            if is_complete {
                return Ok(changes);
            }
        }
        for (other, presence) in ephemeral.presence_since(since, CHANGES_MAX) {
            if other == user || changes.contains_key(&other) || self.reader.share_room(user, &other)? {
                changes.insert(other, presence);
            }
        }
        Ok(changes)
    }

    /// Returns users with whom the user shares a room since the client's token.
    fn new_room_members(&self) -> ReadResult<Vec<String>> {
        let mut users = Vec::new();
        let Some(since) = self.since else { return Ok(users) };
        if self.reader.are_room_members_unchanged(self.user.as_str(), since.seq)? {
            return Ok(users);
        }
        for own in self.reader.rooms_with_membership(self.user.as_str(), Membership::Join)? {
            if own.since > self.after() {
                let members = self.reader.members_with_membership(own.room, Membership::Join, MEMBERS_MAX)?;
                users.extend(members.into_iter().map(|member| member.user));
            } else {
                let changes = self.reader.membership_changes(own.room, self.after(), self.end())?;
                users.extend(changes.into_iter().filter(|(_, joined)| *joined).map(|(user, _)| user));
            }
        }
        Ok(users)
    }
}

fn event(user: &str, presence: Presence, now_ms: u64) -> Value {
    let mut content = json!({
        "presence": presence.state.as_str(),
        "currently_active": presence.state == PresenceState::Online,
    });
    if presence.last_active_ms > 0 {
        content["last_active_ago"] = now_ms.saturating_sub(presence.last_active_ms).into();
    }
    if let Some(message) = presence.status_msg {
        content["status_msg"] = message.into();
    }
    json!({ "type": "m.presence", "sender": user, "content": content })
}
