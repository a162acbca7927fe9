//! What may pass between this server and another one, during one read.

use std::collections::HashMap;

use alphorn_domain::server_access::{RESIDENCY, SERVER_ACL, is_allowed_by_acl, residency_labels};
use alphorn_engine::{Engine, ReadError, view::EventHead};
use alphorn_http::federation::Federation;
use alphorn_model::{Position, ServerName, compliance::Invitees};
use alphorn_store::{Membership, Reader, StoredEvent};
use serde_json::Value;

/// Most shared rooms of a user that are examined for one that the server has access to.
const SHARED_ROOMS_MAX: usize = 100;

/// The access of one server to rooms.
pub(crate) struct Access<'a> {
    pub(crate) reader: &'a Reader<'a>,
    pub(crate) server: &'a ServerName,
    federation: &'a (dyn Federation + 'static),
    rooms: HashMap<i64, bool>,
}

impl<'a> Access<'a> {
    pub(crate) fn new(
        reader: &'a Reader<'a>,
        federation: &'a (dyn Federation + 'static),
        server: &'a ServerName,
    ) -> Self {
        Self { reader, server, federation, rooms: HashMap::new() }
    }

    pub(crate) fn has_room(&mut self, room: i64) -> Result<bool, ReadError> {
        if let Some(known) = self.rooms.get(&room) {
            return Ok(*known);
        }
        let has_access = self.federation.has_room_access(self.reader, room, self.server)?;
        self.rooms.insert(room, has_access);
        Ok(has_access)
    }

    /// Returns true if the server has access to a room, and was in it at a position.
    pub(crate) fn was_in_room(&mut self, room: i64, at: Position) -> Result<bool, ReadError> {
        Ok(self.reader.had_member_at(room, self.server.as_str(), Membership::Join, at)?
            && self.has_room(room)?)
    }

    /// Returns true if a user is in a room that the server is in, and has access to.
    pub(crate) fn shares_room(&mut self, user: &str) -> Result<bool, ReadError> {
        let server = self.server.as_str();
        for room in self.reader.rooms_shared_with_server(user, server, Position::END, SHARED_ROOMS_MAX)? {
            if self.has_room(room)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns true if the server follows the keys of a user. It relies on changes while they share a room, also one that
    /// it has no access to. Any server can query these keys.
    pub(crate) fn follows_keys(&self, user: &str) -> Result<bool, ReadError> {
        Ok(!self.reader.rooms_shared_with_server(user, self.server.as_str(), Position::END, 1)?.is_empty())
    }

    /// Returns the numeric id of a room if a user has joined it and the server has access to it.
    pub(crate) fn room_of_member(&mut self, room_id: &str, user: &str) -> Result<Option<i64>, ReadError> {
        let Some(room) = self.reader.room(room_id)?.map(|row| row.nid) else { return Ok(None) };
        let is_member =
            self.reader.member(room, user)?.is_some_and(|member| member.membership == Membership::Join);
        Ok((is_member && self.has_room(room)?).then_some(room))
    }

    /// Returns true if the server may receive an event. An excluded server receives the event that excludes it. After an
    /// ACL it also receives the earlier events, which it needs to accept that one. After a residency it receives no
    /// others, because the data must not be there.
    pub(crate) fn allows_event(&mut self, event: &StoredEvent) -> Result<bool, ReadError> {
        if self.has_room(event.room)? {
            return Ok(true);
        }
        // No event marks the change of a class.
        if self.reader.room_class(event.room)?.is_some_and(|stored| stored.class.invitees == Invitees::Local)
        {
            return Ok(false);
        }
        let labels = self.federation.site(self.server).map_or(&[][..], |site| &site.labels);
        let is_held = |label: &str| labels.iter().any(|held| held == label);
        let acl = self.content_before(event, SERVER_ACL)?;
        let had_access = (acl.is_null() || is_allowed_by_acl(&acl, self.server))
            && residency_labels(&self.content_before(event, RESIDENCY)?).all(is_held);
        let head = EventHead::parse(event)?;
        let is_residency = head.event_type == RESIDENCY && head.state_key.as_deref() == Some("");
        Ok(had_access
            && (is_residency
                || Engine::residency(self.reader, event.room)?.iter().all(|label| is_held(label))))
    }

    fn content_before(&self, event: &StoredEvent, kind: &str) -> Result<Value, ReadError> {
        let Some(state) = self.reader.state_before(event.room, kind, "", event.position)? else {
            return Ok(Value::Null);
        };
        Ok(serde_json::from_str(EventHead::parse(&state)?.content.get()).unwrap_or_default())
    }
}
