//! Making a member an administrator of a room, on behalf of a local member who can grant that.

use alphorn_domain::{Decision, Member, NewEvent, RoomState, UserPower};
use alphorn_model::{RawJson, Refusal, UserId};
use serde_json::{Map, Value};

/// Members that are examined to find one who can grant the power level.
const GRANTERS_MAX: usize = 50;

/// The power level of a room's administrators.
const ADMIN_LEVEL: i64 = 100;

/// The `m.room.power_levels` event that makes a member an administrator. `Err` is the decision without such an event.
pub(super) fn power_levels_event(state: &RoomState, user: &UserId) -> Result<NewEvent, Decision> {
    let refuse = |message: &str| Decision::Refuse(Refusal::forbidden(message));
    if !is_joined(state, user)? {
        return Err(refuse("this person is not in the room"));
    }
    let power = state.power_levels().ok_or_else(|| refuse("the room has invalid power levels"))?;
    let required = power.required_level("m.room.power_levels", true);
    let creators = power.creators.iter().filter(|_| power.creators_are_privileged);
    let mut by_level: Vec<_> = power.users.iter().filter(|(_, level)| **level >= required).collect();
    by_level.sort_by_key(|(_, level)| std::cmp::Reverse(**level));
    let granters = creators.chain(by_level.into_iter().map(|(user, _)| user));
    let local_granters = granters.filter(|granter| granter.server_name() == user.server_name());
    for granter in local_granters.take(GRANTERS_MAX) {
        if !is_joined(state, granter)? {
            continue;
        }
        let level = match power.of_user(granter) {
            UserPower::Infinite => power.users.values().copied().max().unwrap_or(0).max(ADMIN_LEVEL),
            UserPower::Level(level) => level,
        };
        if power.of_user(user).reaches(level) {
            let create = state.state("m.room.create", "").map(|create| create.event_id.clone());
            return Err(create.map_or_else(|| refuse("unknown room"), Decision::Existing));
        }
        let content = content_with_level(state, user, level);
        let content = content.ok_or_else(|| refuse("the room has invalid power levels"))?;
        return Ok(NewEvent::new(granter.clone(), "m.room.power_levels", Some(String::new()), content));
    }
    Err(refuse("no local member of the room can grant this power level"))
}

fn is_joined(state: &RoomState, user: &UserId) -> Result<bool, Decision> {
    match state.member(user) {
        Member::Unknown => Err(Decision::Missing(vec![user.to_owned()])),
        member => Ok(member.membership() == Some("join")),
    }
}

/// The content of the room's power levels, with the level of one more user.
fn content_with_level(state: &RoomState, user: &UserId, level: i64) -> Option<RawJson> {
    let mut content: Map<String, Value> = match state.state("m.room.power_levels", "") {
        Some(event) => serde_json::from_str(event.content.get()).ok()?,
        None => Map::new(),
    };
    let users = content.entry("users").or_insert_with(|| Value::Object(Map::new()));
    users.as_object_mut()?.insert(user.to_string(), level.into());
    RawJson::of(&content).ok()
}
