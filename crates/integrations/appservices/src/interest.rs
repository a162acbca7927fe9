//! Decides which users and rooms concern a service. Specification: Application Service API, "Registration".

use std::collections::HashMap;

use alphorn_http::Namespaces as _;
use alphorn_model::Position;
use alphorn_store::{Membership, Reader, Result, RoomRow};

use crate::service::Service;

/// Members that are read at once. Usually the first one matches.
const MEMBERS_PAGE: usize = 32;

/// The interest of a service in one snapshot. Questions must follow the order of the log.
pub(crate) struct Interest<'a> {
    reader: &'a Reader<'a>,
    service: &'a Service,
    /// A member that belongs to the service, by room.
    members: HashMap<i64, Option<String>>,
}

impl<'a> Interest<'a> {
    pub(crate) fn new(reader: &'a Reader<'a>, service: &'a Service) -> Self {
        Self { reader, service, members: HashMap::new() }
    }

    /// Returns true if a user belongs to the service, or can be created by it.
    pub(crate) fn has_user(&self, user: &str) -> Result<bool> {
        if !user.starts_with('@') || !self.service.namespaces.contains(user) {
            return Ok(false);
        }
        if self.service.is_from_file() {
            return Ok(true);
        }
        Ok(match self.reader.account(user)? {
            Some(account) => account.appservice.as_deref() == Some(self.service.id()),
            // A service cannot have made a user without an account join.
            None => self.reader.rooms_with_membership(user, Membership::Join)?.is_empty(),
        })
    }

    /// Must be called when the membership of one of the service's users changes.
    pub(crate) fn forget_room(&mut self, room: i64) {
        self.members.remove(&room);
    }

    /// Returns a user of the service who is joined to a room at a position.
    pub(crate) fn member(&mut self, room: i64, at: Position) -> Result<Option<String>> {
        if let Some(member) = self.members.get(&room) {
            return Ok(member.clone());
        }
        let member = self.find_member(room, at)?;
        self.members.insert(room, member.clone());
        Ok(member)
    }

    fn find_member(&self, room: i64, at: Position) -> Result<Option<String>> {
        let previous_seq = at.seq().saturating_sub(1);
        for prefix in &self.service.namespaces.user_prefixes {
            let mut after = Some(String::new());
            while let Some(last) = after {
                let users = self.reader.recent_members_with_prefix(
                    room,
                    prefix,
                    &last,
                    previous_seq,
                    MEMBERS_PAGE,
                )?;
                after = users.get(MEMBERS_PAGE - 1).cloned();
                for user in users {
                    if self.has_user(&user)?
                        && self.reader.membership_at(room, &user, at)? == Some(Membership::Join)
                    {
                        return Ok(Some(user));
                    }
                }
            }
        }
        Ok(None)
    }

    /// Returns true if the id or an alias of a room is in a namespace. That suffices only for services from files.
    pub(crate) fn names_room(&self, room: &RoomRow) -> Result<bool> {
        let namespaces = &self.service.namespaces;
        if !self.service.is_from_file() {
            return Ok(false);
        }
        Ok(namespaces.contains(&room.room_id)
            || namespaces.has_aliases()
                && self.reader.aliases_of(&room.room_id)?.iter().any(|alias| namespaces.contains(alias)))
    }

    /// Returns true if the service receives what happens in a room at a position.
    pub(crate) fn has_room(&mut self, room: &RoomRow, at: Position) -> Result<bool> {
        Ok(self.member(room.nid, at)?.is_some() || self.names_room(room)?)
    }

    /// Returns true if a user belongs to the service, or is in one of its rooms.
    pub(crate) fn knows_user(&mut self, user: &str, at: Position) -> Result<bool> {
        if self.has_user(user)? {
            return Ok(true);
        }
        for joined in self.reader.rooms_with_membership(user, Membership::Join)? {
            if let Some(room) = self.reader.room_by_nid(joined.room)?
                && self.has_room(&room, at)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
