//! An event as a reader sees it. Senders choose its content freely, so nothing in it is an error.

use alphorn_archive_keys::terms::Haystack;
use alphorn_model::{TimestampMs, json};
use serde_json::Value;

use crate::attachment::Attachment;

pub(crate) const ENCRYPTED: &str = "m.room.encrypted";

/// A longer time between the sending of an event and its arrival is pointed out.
pub(crate) const DELAY_MS_MAX: TimestampMs = 10 * 60_000;

/// Parses what some clients would show, even if a strict parser refuses it.
pub(crate) fn parse_leniently(text: &str) -> Value {
    serde_json::from_str(&json::repair(text, json::RAW_DEPTH_MAX)).unwrap_or_default()
}

/// What an event does to an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    Edit,
    Deletion,
}

pub(crate) struct Message {
    pub(crate) sender: String,
    /// According to the sender's server.
    pub(crate) sent_ms: Option<TimestampMs>,
    pub(crate) event_type: String,
    pub(crate) state_key: Option<String>,
    /// With the id of the earlier event.
    pub(crate) change: Option<(Change, String)>,
    /// The emoji or text of a reaction, which is never encrypted.
    pub(crate) reaction: Option<String>,
    /// The decrypted content, if there is any.
    pub(crate) content: Value,
}

impl Message {
    pub(crate) fn new(pdu: &str, plaintext: Option<&str>) -> Self {
        let (outer, inner) = (parse_leniently(pdu), plaintext.map(parse_leniently));
        let (event, relation) = (inner.as_ref().unwrap_or(&outer), &outer["content"]["m.relates_to"]);
        let text = |value: &Value| value.as_str().map(str::to_owned);
        // Servers and clients take both kinds of changes only from the unencrypted part.
        let change = if outer["type"] == "m.room.redaction" {
            text(&outer["redacts"])
                .or_else(|| text(&outer["content"]["redacts"]))
                .map(|id| (Change::Deletion, id))
        } else if relation["rel_type"] == "m.replace" {
            text(&relation["event_id"]).map(|id| (Change::Edit, id))
        } else {
            None
        };
        Self {
            sender: text(&outer["sender"]).unwrap_or_default(),
            sent_ms: outer["origin_server_ts"].as_u64(),
            event_type: text(&event["type"]).unwrap_or_default(),
            state_key: text(&outer["state_key"]),
            change,
            reaction: text(&relation["key"]),
            content: event["content"].clone(),
        }
    }

    /// The content that clients show: for an edit, the new one.
    pub(crate) fn visible_content(&self) -> &Value {
        let is_edit = matches!(self.change, Some((Change::Edit, _)));
        self.content.get("m.new_content").filter(|new| is_edit && new.is_object()).unwrap_or(&self.content)
    }

    pub(crate) fn attachment(&self, server: &str) -> Option<Attachment> {
        Attachment::of(self.visible_content(), server)
    }

    /// What supervision examines, and in addition the people and addresses that the event names.
    pub(crate) fn haystack(&self) -> Haystack {
        let mut haystack =
            if self.event_type == ENCRYPTED { Haystack::default() } else { Haystack::of(&self.content) };
        [&self.sender, &self.searchable_text()]
            .into_iter()
            .chain(&self.state_key)
            .chain(&self.reaction)
            .for_each(|text| haystack.add(text));
        haystack
    }

    /// All texts of the content, except for keys and other technical fields.
    pub(crate) fn searchable_text(&self) -> String {
        const SKIPPED: &[&str] = &["file", "format", "m.relates_to", "msgtype", "thumbnail_file"];
        let mut texts = Vec::new();
        let mut pending = if self.event_type == ENCRYPTED { Vec::new() } else { vec![&self.content] };
        while let Some(value) = pending.pop() {
            match value {
                Value::String(text) => texts.push(text.as_str()),
                Value::Array(items) => pending.extend(items.iter().rev()),
                Value::Object(fields) => {
                    let fields = fields.iter().rev().filter(|(name, _)| !SKIPPED.contains(&name.as_str()));
                    pending.extend(fields.map(|(_, value)| value));
                }
                _ => {}
            }
        }
        texts.join(" ")
    }
}
