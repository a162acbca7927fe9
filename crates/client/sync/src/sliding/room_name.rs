//! Room name, avatar and heroes in sliding sync. MSC4186, "Currently or previously joined rooms".

use alphorn_store::ListedRoom;
use serde::Deserialize;

use super::{
    context::SlidingContext,
    progress::RoomProgress,
    required_state::MEMBER,
    room_json::{Hero, RoomJson},
    state::RoomStateChanges,
};
use crate::context::ReadResult;

#[derive(Default, Deserialize)]
struct NameContent {
    name: Option<String>,
}

#[derive(Default, Deserialize)]
struct AvatarContent {
    url: Option<String>,
}

#[derive(Default, Deserialize)]
struct MemberContent {
    displayname: Option<String>,
    avatar_url: Option<String>,
}

impl SlidingContext<'_> {
    /// Adds name, avatar, heroes, and whether the room is a direct chat, if they changed.
    pub(super) fn put_name_and_avatar(
        &self,
        json: &mut RoomJson,
        room: &ListedRoom,
        state: &RoomStateChanges,
        progress: RoomProgress<'_>,
    ) -> ReadResult<()> {
        let is_initial = progress.is_initial;
        let may_have_changed = is_initial || state.members_changed || state.name_changed;
        let name = if may_have_changed { self.room_name(room.nid)? } else { None };
        if may_have_changed && name.is_none() {
            json.heroes = Some(self.heroes_with_profiles(room.nid)?);
        }
        if state.name_changed || (is_initial && name.is_some()) {
            json.name = Some(name);
        }
        if is_initial || state.avatar_changed {
            let avatar = self.state_content::<AvatarContent>(room.nid, "m.room.avatar", "")?.url;
            if state.avatar_changed || avatar.is_some() {
                json.avatar = Some(avatar);
            }
        }
        let direct_rooms = self.direct_rooms()?;
        let is_dm = direct_rooms.contains(&room.room_id);
        if (is_initial && is_dm) || (!is_initial && direct_rooms.seq > progress.after.seq()) {
            json.is_dm = Some(is_dm);
        }
        Ok(())
    }

    fn room_name(&self, room: i64) -> ReadResult<Option<String>> {
        let name = self.state_content::<NameContent>(room, "m.room.name", "")?.name;
        Ok(name.filter(|name| !name.is_empty()))
    }

    fn heroes_with_profiles(&self, room: i64) -> ReadResult<Vec<Hero>> {
        let with_profile = |user_id: String| {
            let MemberContent { displayname, avatar_url } = self.state_content(room, MEMBER, &user_id)?;
            Ok(Hero { user_id, displayname, avatar_url })
        };
        self.heroes(room)?.into_iter().map(with_profile).collect()
    }
}
