//! Power levels of an upgraded room and of its replacement. Specification: Client-Server API, "Room Upgrades", server
//! behaviour; room version 12, creators.

use alphorn_domain::{NewRoom, PowerLevels};
use alphorn_model::{OwnedUserId, Refusal};
use serde_json::{Map, Value, json};

use crate::state_content::raw;

type Levels = Map<String, Value>;

fn level(levels: &Levels, key: &str, default: i64) -> i64 {
    levels.get(key).and_then(Value::as_i64).unwrap_or(default)
}

/// Returns the power levels that make the old room read-only for ordinary members, or `None` if it already is.
pub(super) fn read_only(levels: &Levels) -> Option<Levels> {
    let read_only_level = level(levels, "users_default", 0).saturating_add(1).max(50);
    let mut read_only_levels = levels.clone();
    for (key, default) in [("events_default", 0), ("invite", 0)] {
        if level(levels, key, default) < read_only_level {
            read_only_levels.insert(key.to_owned(), json!(read_only_level));
        }
    }
    (read_only_levels != *levels).then_some(read_only_levels)
}

/// Copies the power levels of the old room. If the creator needs a higher level to set up the new room, it is reduced
/// again at the end. Since room version 12, creators have no power level.
pub(super) fn transfer(room: &mut NewRoom, power: &PowerLevels, mut levels: Levels) -> Result<(), Refusal> {
    let privileged =
        room.version.rules().is_some_and(|rules| rules.authorization.explicitly_privilege_room_creators);
    let mut users = match levels.remove("users") {
        Some(Value::Object(users)) => users,
        _ => Map::new(),
    };
    if privileged {
        let additional = room.creation_content.get("additional_creators").and_then(Value::as_array);
        let additional = additional.into_iter().flatten().filter_map(Value::as_str);
        for creator in additional.chain([room.creator.as_str()]) {
            users.remove(creator);
        }
    } else if power.creators_are_privileged {
        // The creators of the old room were above all levels. They receive the highest common level.
        for creator in &power.creators {
            users.insert(creator.to_string(), json!(100));
        }
    }
    levels.insert("users".to_owned(), Value::Object(users.clone()));
    let creator = room.creator.clone();
    let needed = highest_level(&levels).max(100);
    let own = own_level(&users, &levels, &creator);
    if !privileged && own < needed {
        room.final_power_levels = Some(raw(&levels)?);
        users.insert(creator.to_string(), json!(needed));
        levels.insert("users".to_owned(), Value::Object(users));
    }
    room.initial_state.push(("m.room.power_levels".to_owned(), String::new(), raw(&levels)?));
    Ok(())
}

fn own_level(users: &Map<String, Value>, levels: &Levels, user: &OwnedUserId) -> i64 {
    users.get(user.as_str()).and_then(Value::as_i64).unwrap_or_else(|| level(levels, "users_default", 0))
}

/// Returns the highest level that any action requires.
fn highest_level(levels: &Levels) -> i64 {
    let single = ["events_default", "state_default", "ban", "kick", "redact", "invite"]
        .into_iter()
        .map(|key| level(levels, key, 50));
    let events = levels.get("events").and_then(Value::as_object);
    let events = events.into_iter().flat_map(Map::values).filter_map(Value::as_i64);
    single.chain(events).max().unwrap_or(100)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn object(value: Value) -> Levels {
        value.as_object().cloned().unwrap()
    }

    #[test]
    fn the_old_room_becomes_read_only_for_ordinary_users() {
        for (levels, expected) in [
            (json!({}), Some((50, 50))),
            (json!({ "users_default": 80 }), Some((81, 81))),
            (json!({ "events_default": 60, "invite": 0 }), Some((60, 50))),
            (json!({ "events_default": 50, "invite": 100 }), None),
        ] {
            let read_only_levels = read_only(&object(levels.clone()));
            let result = read_only_levels.map(|read_only_levels| {
                (level(&read_only_levels, "events_default", 0), level(&read_only_levels, "invite", 0))
            });
            assert_eq!(result, expected, "{levels}");
        }
    }

    #[test]
    fn the_highest_level_counts_actions_and_events() {
        assert_eq!(highest_level(&object(json!({}))), 50);
        assert_eq!(highest_level(&object(json!({ "ban": 70, "events": { "m.room.name": 120 } }))), 120);
    }
}
