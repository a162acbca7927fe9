//! Lists and subscriptions: sorts the user's rooms, applies filters, and selects the rooms in the windows. MSC4186,
//! "Lists", "Subscriptions", "Combining room configs".

use std::{cmp::Reverse, collections::HashMap, sync::Arc};

use alphorn_model::Position;
use alphorn_store::{ListedRoom, Membership};

use super::{
    context::SlidingContext, list_filter::ListFilter, request::RoomConfig, required_state::RequiredState,
};
use crate::context::ReadResult;

/// A room in a window or subscription.
pub(super) struct ListedRoomConfig {
    pub(super) room: ListedRoom,
    pub(super) config: Arc<RoomConfig>,
    /// The indexes of the lists whose windows contain the room.
    pub(super) lists: Vec<usize>,
    pub(super) subscribed: bool,
}

/// The result of all lists and subscriptions.
#[derive(Default)]
pub(super) struct ListedRooms {
    /// The number of rooms that match each list's filter, in the order of the lists.
    pub(super) counts: Vec<usize>,
    /// The rooms to return, the most recently active first.
    pub(super) rooms: Vec<ListedRoomConfig>,
    /// The joined rooms of all lists and subscriptions that may have sticky events, also outside the windows.
    pub(super) with_sticky_events: Vec<ListedRoom>,
}

impl SlidingContext<'_> {
    /// Applies the lists and subscriptions of the request.
    pub(super) fn listed_rooms(&self) -> ReadResult<ListedRooms> {
        if !self.request.includes_rooms() {
            return Ok(ListedRooms::default());
        }
        let mut rooms = Vec::new();
        for room in self.reader.room_list(self.user.as_str())? {
            if !self.is_ignored_invite(room.nid, room.membership, room.position)? {
                rooms.push(room);
            }
        }
        rooms.sort_by_key(|room| Reverse((last_activity(room), room.nid)));
        let mut windows: Vec<Vec<usize>> = rooms.iter().map(|_| Vec::new()).collect();
        let is_listed: Vec<bool> = rooms.iter().map(|room| self.is_listed(room)).collect();
        let mut counts = Vec::new();
        let mut with_sticky_events = HashMap::new();
        let mut note_sticky = |room: &ListedRoom| {
            if room.membership == Membership::Join && room.sticky_until > self.view.now_ms() {
                with_sticky_events.entry(room.nid).or_insert_with(|| room.clone());
            }
        };
        for (index, list) in self.request.lists.iter().enumerate() {
            let filter = ListFilter::new(self, &list.filters)?;
            let mut count = 0;
            for ((room, is_listed), lists) in rooms.iter().zip(&is_listed).zip(&mut windows) {
                if *is_listed && filter.matches(room)? {
                    if list.contains(count) {
                        lists.push(index);
                    }
                    count += 1;
                    note_sticky(room);
                }
            }
            counts.push(count);
        }
        let rooms = self.with_configs(rooms, windows);
        for listed in &rooms {
            note_sticky(&listed.room);
        }
        Ok(ListedRooms { counts, rooms, with_sticky_events: with_sticky_events.into_values().collect() })
    }

    /// Returns true if lists can contain a room.
    fn is_listed(&self, room: &ListedRoom) -> bool {
        match room.membership {
            Membership::Join | Membership::Invite | Membership::Knock => true,
            // A room from which the user was removed remains in the list. One that the user left is returned once.
            Membership::Leave | Membership::Ban => {
                (room.put_out && !room.forgotten) || self.must_announce_leaving(room)
            }
        }
    }

    /// Returns true if the client has received the room, but not that the user left it.
    fn must_announce_leaving(&self, room: &ListedRoom) -> bool {
        let received_until = self.connection.received_until(room.nid);
        received_until.is_some_and(|seq| room.position > Position::end_of(seq))
    }

    /// Combines each room with its configuration. Rooms without a window or subscription are removed.
    fn with_configs(&self, rooms: Vec<ListedRoom>, windows: Vec<Vec<usize>>) -> Vec<ListedRoomConfig> {
        let subscriptions: HashMap<&str, usize> = self
            .request
            .subscriptions
            .iter()
            .enumerate()
            .map(|(index, (id, _))| (id.as_str(), index))
            .collect();
        let mut configs = CombinedConfigs { context: self, configs: HashMap::new() };
        let mut listed = Vec::new();
        for (room, lists) in rooms.into_iter().zip(windows) {
            let has_left = matches!(room.membership, Membership::Leave | Membership::Ban);
            let is_readable = !(has_left && room.forgotten) || self.must_announce_leaving(&room);
            let subscription = subscriptions.get(room.room_id.as_str()).copied().filter(|_| is_readable);
            if lists.is_empty() && subscription.is_none() {
                continue;
            }
            let config = configs.get(&lists, subscription);
            listed.push(ListedRoomConfig { room, config, lists, subscribed: subscription.is_some() });
        }
        listed
    }
}

/// Returns the last event in a room that affects its place in lists. In rooms that the user has not joined, only their
/// own membership does.
fn last_activity(room: &ListedRoom) -> Position {
    if room.membership == Membership::Join { room.head } else { room.position }
}

/// Combined configurations. Rooms in the same windows share one.
struct CombinedConfigs<'a> {
    context: &'a SlidingContext<'a>,
    configs: HashMap<(Vec<usize>, Option<usize>), Arc<RoomConfig>>,
}

impl CombinedConfigs<'_> {
    fn get(&mut self, lists: &[usize], subscription: Option<usize>) -> Arc<RoomConfig> {
        let key = (lists.to_vec(), subscription);
        if let Some(config) = self.configs.get(&key) {
            return Arc::clone(config);
        }
        let request = self.context.request;
        let lists = lists.iter().filter_map(|index| request.lists.get(*index)).map(|list| &list.config);
        let subscription =
            subscription.and_then(|index| request.subscriptions.get(index)).map(|(_, config)| config);
        let (mut timeline_limit, mut required_state) = (0, RequiredState::default());
        for config in lists.chain(subscription) {
            timeline_limit = timeline_limit.max(config.timeline_limit);
            required_state.merge(&config.required_state);
        }
        // Equal required states share one object, so that changes are found by comparing pointers.
        let new = self.configs.values().map(|config| &config.required_state);
        let mut known = self.context.connection.required_states.iter().chain(new);
        let known = known.find(|known| ***known == required_state).cloned();
        let required_state = known.unwrap_or_else(|| Arc::new(required_state));
        let config = Arc::new(RoomConfig { timeline_limit, required_state });
        self.configs.insert(key, Arc::clone(&config));
        config
    }
}
