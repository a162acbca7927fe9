//! Sentences for the events that are not messages. `events.jsonl` has their whole content.

use serde_json::Value;

use crate::message::Message;

pub(super) const SETTINGS: &str = "Changed settings of the room.";

const SETTING_TYPES: [&str; 9] = [
    "m.room.avatar",
    "m.room.canonical_alias",
    "m.room.encryption",
    "m.room.guest_access",
    "m.room.history_visibility",
    "m.room.join_rules",
    "m.room.power_levels",
    "m.room.retention",
    "m.space.parent",
];

/// Returns what the sender did, and the texts that they chose.
pub(super) fn describe(message: &Message) -> (String, Vec<String>) {
    let (content, kind) = (message.visible_content(), message.event_type.as_str());
    let texts =
        |names: &[&str]| names.iter().filter_map(|name| content[name].as_str()).map(str::to_owned).collect();
    let (note, texts) = match (kind, &message.state_key) {
        ("m.room.member", Some(user)) => {
            return (membership(message, user), texts(&["displayname", "reason"]));
        }
        ("m.room.create", Some(_)) => ("Created the room.", Vec::new()),
        ("m.room.name", Some(_)) => ("Named the room.", texts(&["name"])),
        ("m.room.topic", Some(_)) => ("Set the topic.", texts(&["topic"])),
        ("m.room.pinned_events", Some(_)) => ("Changed the pinned messages.", Vec::new()),
        (_, Some(_)) if SETTING_TYPES.contains(&kind) => (SETTINGS, Vec::new()),
        (_, Some(_)) if kind.ends_with(".call.member") => {
            let has_left = content.as_object().is_none_or(serde_json::Map::is_empty);
            (if has_left { "Left the call." } else { "Was in a call." }, Vec::new())
        }
        ("m.reaction", None) if let Some(key) = &message.reaction => {
            ("Reacted to a message.", vec![key.clone()])
        }
        _ => {
            let mut lines = Vec::new();
            add_fields("", content, &mut lines);
            let note = match kind {
                _ if kind.ends_with(".poll.start") => "Started a poll.".to_owned(),
                _ if kind.ends_with(".poll.response") => "Voted in a poll.".to_owned(),
                _ if kind.ends_with(".poll.end") => "Ended a poll.".to_owned(),
                _ if message.state_key.is_some() => format!("Changed the setting {kind:?}."),
                _ => format!("Sent an event of the type {kind:?}."),
            };
            return (note, lines);
        }
    };
    (note.to_owned(), texts)
}

fn membership(message: &Message, user: &str) -> String {
    match message.content["membership"].as_str().unwrap_or_default() {
        "join" => "Joined, or changed their name or picture.".to_owned(),
        "invite" => format!("Invited {user}."),
        "ban" => format!("Banned {user}."),
        "knock" => "Asked to join.".to_owned(),
        _ if user == message.sender => "Left.".to_owned(),
        _ => format!("Removed {user}, or lifted their ban."),
    }
}

/// The parser of JSON limits the depth.
fn add_fields(name: &str, value: &Value, lines: &mut Vec<String>) {
    let label = name.rsplit('.').next().unwrap_or(name);
    match value {
        Value::Object(fields) => fields.iter().for_each(|(name, value)| add_fields(name, value, lines)),
        Value::Array(items) => items.iter().for_each(|item| add_fields(name, item, lines)),
        Value::Null => {}
        Value::String(text) => lines.push(format!("{label:.40}: {text}")),
        other => lines.push(format!("{label:.40}: {other}")),
    }
}
