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

impl ClassicContext<'_> {
    /// Returns the presence of users who share a room with the user, if it changed since the client's token or if they
    /// share a room only since then.
    pub(super) fn presence_events(&self) -> ReadResult<Vec<Value>> {
        let user = self.user.as_str();
        let ephemeral = self.engine.ephemeral();
        let mut changes = BTreeMap::new();
        for (other, presence) in ephemeral.presence_since(self.ephemeral_since().unwrap_or(0), CHANGES_MAX) {
            if other == user || self.reader.share_room(user, &other)? {
                changes.insert(other, presence);
            }
        }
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
