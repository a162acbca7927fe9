//! Presence events in classic sync. Specification: Client-Server API, "Presence".

use std::collections::BTreeMap;

use alphorn_engine::Presence;
use alphorn_store::Membership;

use super::{
    context::ClassicContext,
    json_object::{JsonObject, put_events},
};
use crate::{contacts::ContactChange, context::ReadResult, feed::Changes, presence::SharedPresence};

/// The maximum number of members to examine in a newly joined room.
const MEMBERS_MAX: usize = 200;

/// The maximum number of presence changes to examine for one response, the newest first.
const CHANGES_MAX: usize = 500;

/// The same for a client that syncs without a pause, which shares the work with others.
const SHARED_CHANGES_MAX: usize = 4_000;

/// With more changes on the server than this, it is faster to examine the members of the user's rooms.
const FEW_CHANGES: usize = 32;

/// The maximum number of those members to examine for one response, in the smallest rooms first.
const CONTACTS_MAX: usize = 2_000;

impl ClassicContext<'_> {
    /// Adds the presence of users who share a room with the user, if it changed since the client's token or if they
    /// share a room only since then.
    pub(super) fn put_presence(&self, body: &mut JsonObject) -> ReadResult<()> {
        let user = self.user.as_str();
        let ephemeral = self.engine.ephemeral();
        let rooms = self.presence_rooms()?;
        let shared = self.shared_presence_changes()?;
        let mut changes = if shared.is_some() { BTreeMap::new() } else { self.presence_changes(&rooms)? };
        let own = self.since.is_none().then(|| user.to_owned());
        for other in self.new_room_members(&rooms)?.into_iter().chain(own) {
            if let Some(presence) = ephemeral.presence(&other) {
                changes.insert(other, presence);
            }
        }

        let now_ms = self.engine.now_ms();
        let filter = &self.request.filter.presence;
        let ignored = self.view.ignored()?;
        let is_wanted = |other: &str| filter.matches("m.presence", other) && !ignored.contains(other);

        let mut events = Vec::new();
        for change in shared.iter().flat_map(Changes::newest_first) {
            let is_contact = change.is_in_any(&rooms) || change.user == user;
            if is_contact && !changes.contains_key(&change.user) && is_wanted(&change.user) {
                events.push(change.content.event(&change.user, now_ms)?);
            }
        }
        for (other, presence) in changes.into_iter().filter(|(other, _)| is_wanted(other)) {
            events.push(SharedPresence::new(presence).event(&other, now_ms)?);
        }
        put_events(body, "presence", &events.iter().map(|event| &**event).collect::<Vec<_>>())
    }

    /// Returns the rooms whose members' presence the client wants, sorted.
    fn presence_rooms(&self) -> ReadResult<Vec<i64>> {
        let joined = self.reader.joined_rooms(self.user.as_str())?;
        let Some(members_max) = self.request.filter.presence_members_max else { return Ok(joined) };

        let mut rooms = Vec::new();
        for room in joined {
            if self.reader.room_by_nid(room)?.is_some_and(|row| row.joined <= members_max) {
                rooms.push(room);
            }
        }
        Ok(rooms)
    }

    /// Returns all changes on the server since the client's token, unless that is old or they are too many.
    fn shared_presence_changes(&self) -> ReadResult<Option<Changes<ContactChange<SharedPresence>>>> {
        let Some((feeds, since)) = self.attempt.feeds.zip(self.ephemeral_since()) else { return Ok(None) };
        let ephemeral = self.engine.ephemeral();
        let up_to = ephemeral.last_presence_change().min(self.ephemeral);
        if up_to <= since || ephemeral.has_more_presence_changes(since, SHARED_CHANGES_MAX) {
            return Ok(None);
        }

        let changes = feeds.presence.changes(since, up_to, |after| {
            let mut changes = ephemeral.presence_since(after, usize::MAX);
            changes.retain(|(_, presence)| presence.version <= up_to);
            changes
                .into_iter()
                .map(|(user, presence)| {
                    ContactChange::read(self.reader, user, presence.version, SharedPresence::new(presence))
                })
                .collect()
        });
        changes.map(Some)
    }

    /// Returns the presence that changed since the client's token. Members of rooms that exceed [`CONTACTS_MAX`] are found
    /// only among the newest changes of the server.
    fn presence_changes(&self, rooms: &[i64]) -> ReadResult<BTreeMap<String, Presence>> {
        let (user, since) = (self.user.as_str(), self.ephemeral_since().unwrap_or(0));
        let ephemeral = self.engine.ephemeral();
        let mut changes = BTreeMap::new();
        if ephemeral.has_more_presence_changes(since, FEW_CHANGES) {
            let members_max = self.request.filter.presence_members_max.unwrap_or(u64::MAX);
            let (contacts, is_complete) = self.reader.contacts(user, members_max, CONTACTS_MAX)?;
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
            if other == user
                || changes.contains_key(&other)
                || self.reader.joined_rooms(&other)?.iter().any(|room| rooms.binary_search(room).is_ok())
            {
                changes.insert(other, presence);
            }
        }
        Ok(changes)
    }

    /// Returns users with whom the user shares a room since the client's token.
    fn new_room_members(&self, rooms: &[i64]) -> ReadResult<Vec<String>> {
        let mut users = Vec::new();
        let Some(since) = self.since else { return Ok(users) };
        if self.reader.are_room_members_unchanged(self.user.as_str(), since.seq)? {
            return Ok(users);
        }
        for own in self.reader.rooms_with_membership(self.user.as_str(), Membership::Join)? {
            if rooms.binary_search(&own.room).is_err() {
                continue;
            }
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
