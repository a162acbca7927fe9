//! The filter of a list. MSC4186, "`SlidingRoomFilter`".

use std::collections::{HashMap, HashSet};

use alphorn_engine::view::VisiblePosition;
use alphorn_model::Position;
use alphorn_store::{ListedRoom, Membership};
use serde::{Deserialize, de::IgnoredAny};

use super::{context::SlidingContext, request::Filters};
use crate::context::ReadResult;

/// The filter of a list.
pub(super) struct ListFilter<'a> {
    context: &'a SlidingContext<'a>,
    filters: &'a Filters,
    /// The rooms in the spaces that the filter contains.
    rooms_in_spaces: Option<HashSet<String>>,
}

impl<'a> ListFilter<'a> {
    pub(super) fn new(context: &'a SlidingContext<'a>, filters: &'a Filters) -> ReadResult<Self> {
        let rooms_in_spaces = match &filters.spaces {
            Some(spaces) => Some(context.rooms_in_spaces(spaces)?),
            None => None,
        };
        Ok(Self { context, filters, rooms_in_spaces })
    }

    /// Returns true if a room meets all conditions.
    pub(super) fn matches(&self, room: &ListedRoom) -> ReadResult<bool> {
        let (context, filters) = (self.context, self.filters);
        if filters.is_invite.is_some_and(|expected| expected != (room.membership == Membership::Invite)) {
            return Ok(false);
        }
        if self.rooms_in_spaces.as_ref().is_some_and(|rooms| !rooms.contains(&room.room_id)) {
            return Ok(false);
        }
        if let Some(expected) = filters.is_dm
            && context.direct_rooms()?.contains(&room.room_id) != expected
        {
            return Ok(false);
        }
        if let Some(expected) = filters.is_encrypted {
            let encryption = context.reader.state_position(room.nid, "m.room.encryption", "")?;
            if encryption.is_some() != expected {
                return Ok(false);
            }
        }
        Ok(self.matches_type(room)? && self.matches_tags(room)?)
    }

    fn matches_type(&self, room: &ListedRoom) -> ReadResult<bool> {
        let (included, excluded) = (&self.filters.room_types, &self.filters.not_room_types);
        if included.is_none() && excluded.is_none() {
            return Ok(true);
        }
        let room_type = self.context.connections.room_types().get(self.context.reader, room.nid)?;
        let contains =
            |types: &Vec<Option<String>>| types.iter().any(|name| name.as_deref() == room_type.as_deref());
        Ok(included.as_ref().is_none_or(contains) && !excluded.as_ref().is_some_and(contains))
    }

    fn matches_tags(&self, room: &ListedRoom) -> ReadResult<bool> {
        #[derive(Default, Deserialize)]
        struct Content {
            #[serde(default)]
            tags: HashMap<String, IgnoredAny>,
        }
        let (included, excluded) = (&self.filters.tags, &self.filters.not_tags);
        if included.is_none() && excluded.is_none() {
            return Ok(true);
        }
        let context = self.context;
        let stored = context.reader.account_datum(context.user.as_str(), &room.room_id, "m.tag")?;
        let content: Content =
            stored.and_then(|content| serde_json::from_str(content.get()).ok()).unwrap_or_default();
        let contains = |names: &Vec<String>| names.iter().any(|name| content.tags.contains_key(name));
        Ok(included.as_ref().is_none_or(contains) && !excluded.as_ref().is_some_and(contains))
    }
}

impl SlidingContext<'_> {
    /// Returns the ids of the children of spaces. Spaces that the user has not joined are ignored.
    fn rooms_in_spaces(&self, spaces: &[String]) -> ReadResult<HashSet<String>> {
        let mut children = HashSet::new();
        for space in spaces {
            let Some(space) = self.reader.room(space)? else { continue };
            let member = self.reader.member(space.nid, self.user.as_str())?;
            if member.is_none_or(|member| member.membership != Membership::Join) {
                continue;
            }
            for (child, position) in self.view.state_of_at(space.nid, "m.space.child", Position::END)? {
                if !children.contains(&child) && self.is_child(position)? {
                    children.insert(child);
                }
            }
        }
        Ok(children)
    }

    /// Returns true if an `m.space.child` event adds a child. Without `via`, it removes the child.
    fn is_child(&self, position: VisiblePosition) -> ReadResult<bool> {
        #[derive(Deserialize)]
        struct Content {
            via: Vec<IgnoredAny>,
        }
        let Some(event) = self.view.events_at([position])?.pop() else { return Ok(false) };
        let content = self.view.content(&event)?;
        Ok(serde_json::from_str::<Content>(content.get()).is_ok_and(|content| !content.via.is_empty()))
    }
}
