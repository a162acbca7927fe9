//! Copies a user's settings for a room to its replacement. Specification: Client-Server API, "Room Upgrades", server
//! behaviour (when a user joins the new room).

use alphorn_engine::{ReadError, push::TIMED_MUTE};
use alphorn_http::App;
use alphorn_model::fact::{AccountFact, Fact};
use alphorn_model::{Aggregate, OwnedRoomId, OwnedUserId, RawJson, Refusal, RoomId};
use alphorn_store::{Reader, RoomRow};
use serde_json::{Map, Value};

use crate::state_content;
use crate::state_content::raw;

/// Returns the room that this one replaces, if its tombstone confirms that.
pub(crate) fn predecessor(reader: &Reader<'_>, room: &RoomRow) -> Result<Option<OwnedRoomId>, ReadError> {
    let create = state_content::content(reader, room, "m.room.create", "")?.unwrap_or_default();
    let predecessor_id = create
        .get("predecessor")
        .and_then(|predecessor_id| predecessor_id.get("room_id"))
        .and_then(Value::as_str);
    let Some(old) = predecessor_id.and_then(|predecessor_id| RoomId::parse(predecessor_id).ok()) else {
        return Ok(None);
    };
    let Some(row) = reader.room(old.as_str())? else { return Ok(None) };
    let tombstone = state_content::text(reader, &row, "m.room.tombstone", "replacement_room")?;
    Ok((tombstone.as_deref() == Some(room.room_id.as_str())).then_some(old))
}

/// Copies push rules, tags, a timed mute and the direct chat flag. Existing settings of the new room are preserved.
pub(crate) async fn inherit(
    app: &App,
    user: &OwnedUserId,
    old: &OwnedRoomId,
    new: &OwnedRoomId,
) -> Result<(), Refusal> {
    let (name, old, new) = (user.to_string(), old.clone(), new.clone());
    app.engine()
        .decide(Aggregate::User(name.clone()), move |reader| {
            let mut facts = Vec::new();
            let mut set = |room: Option<&OwnedRoomId>, kind: &str, content: RawJson| {
                let (room, kind) = (room.cloned(), kind.to_owned());
                facts.push(Fact::Account(AccountFact::AccountDataSet { room, kind, content }));
            };
            if let Some(rules) =
                changed(reader, &name, "m.push_rules", |rules| copy_rules(rules, &old, &new))?
            {
                set(None, "m.push_rules", rules);
            }
            if let Some(direct) =
                changed(reader, &name, "m.direct", |direct| copy_direct(direct, &old, &new))?
            {
                set(None, "m.direct", direct);
            }
            for kind in ["m.tag", TIMED_MUTE] {
                if reader.account_datum(&name, new.as_str(), kind)?.is_none()
                    && let Some(content) = reader.account_datum(&name, old.as_str(), kind)?
                {
                    set(Some(&new), kind, content);
                }
            }
            Ok((facts, ()))
        })
        .await
}

fn changed(
    reader: &Reader<'_>,
    user: &str,
    kind: &str,
    change: impl Fn(&mut Map<String, Value>) -> bool,
) -> Result<Option<RawJson>, ReadError> {
    let Some(stored) = reader.account_datum(user, "", kind)? else { return Ok(None) };
    let Ok(mut content) = serde_json::from_str(stored.get()) else { return Ok(None) };
    Ok(if change(&mut content) { Some(raw(&content)?) } else { None })
}

/// Copies rules that contain the id of the old room, in their rule id or in a condition.
fn copy_rules(content: &mut Map<String, Value>, old: &RoomId, new: &RoomId) -> bool {
    let mut copied = false;
    let Some(Value::Object(kinds)) = content.get_mut("global") else { return false };
    for rules in kinds.values_mut().filter_map(Value::as_array_mut) {
        let copies: Vec<Value> = rules
            .iter()
            .filter(|rule| refers_to(rule, old))
            .map(|rule| rule_for_new_room(rule, old, new))
            .collect();
        for copy in copies {
            if !rules.iter().any(|rule| rule["rule_id"] == copy["rule_id"]) {
                rules.insert(0, copy);
                copied = true;
            }
        }
    }
    copied
}

fn refers_to(rule: &Value, room: &RoomId) -> bool {
    let conditions = rule["conditions"].as_array();
    rule["rule_id"] == room.as_str()
        || conditions.into_iter().flatten().any(|condition| {
            condition["kind"] == "event_match"
                && condition["key"] == "room_id"
                && condition["pattern"] == room.as_str()
        })
}

fn rule_for_new_room(rule: &Value, old: &RoomId, new: &RoomId) -> Value {
    let mut copy = rule.clone();
    if let Some(id) = rule["rule_id"].as_str() {
        let id = if id.contains(old.as_str()) {
            id.replace(old.as_str(), new.as_str())
        } else {
            format!("{id}_{new}")
        };
        copy["rule_id"] = Value::String(id);
    }
    if let Some(conditions) = copy.get_mut("conditions").and_then(Value::as_array_mut) {
        for condition in conditions.iter_mut().filter(|condition| condition["pattern"] == old.as_str()) {
            condition["pattern"] = Value::String(new.to_string());
        }
    }
    copy
}

fn copy_direct(content: &mut Map<String, Value>, old: &RoomId, new: &RoomId) -> bool {
    let mut copied = false;
    for rooms in content.values_mut().filter_map(Value::as_array_mut) {
        let has = |room: &RoomId| rooms.iter().any(|one| one == room.as_str());
        if has(old) && !has(new) {
            rooms.push(Value::String(new.to_string()));
            copied = true;
        }
    }
    copied
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn object(value: Value) -> Map<String, Value> {
        value.as_object().cloned().unwrap()
    }

    #[test]
    fn rules_of_the_old_room_are_copied_once() {
        let (old, new) = (RoomId::parse("!old:x").unwrap(), RoomId::parse("!new:x").unwrap());
        let mute = json!({ "kind": "event_match", "key": "room_id", "pattern": "!old:x" });
        let mut content = object(json!({ "global": {
            "room": [{ "rule_id": "!old:x", "actions": ["notify"] }],
            "override": [{ "rule_id": "mine", "conditions": [mute], "actions": [] }],
            "content": [{ "rule_id": "word", "pattern": "!old:x" }],
        }}));
        assert!(copy_rules(&mut content, &old, &new));
        let global = &content["global"];
        assert_eq!(global["room"][0]["rule_id"], "!new:x");
        assert_eq!(global["override"][0]["conditions"][0]["pattern"], "!new:x");
        assert_eq!(global["override"][1]["conditions"][0]["pattern"], "!old:x");
        assert_eq!(global["content"].as_array().unwrap().len(), 1);
        assert!(!copy_rules(&mut content, &old, &new), "the copies already exist");
    }

    #[test]
    fn direct_chats_stay_direct() {
        let (old, new) = (RoomId::parse("!old:x").unwrap(), RoomId::parse("!new:x").unwrap());
        let mut content = object(json!({ "@a:x": ["!old:x"], "@b:x": ["!other:x"], "@c:x": 5 }));
        assert!(copy_direct(&mut content, &old, &new));
        assert_eq!(content["@a:x"], json!(["!old:x", "!new:x"]));
        assert_eq!(content["@b:x"], json!(["!other:x"]));
        assert!(!copy_direct(&mut content, &old, &new));
    }
}
