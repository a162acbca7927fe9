//! The properties of an event for push rules, by path. Their number and size are limited, because prepared events are
//! cached.

use std::collections::BTreeMap;

use js_int::Int;
use ruma_common::push::ScalarJsonValue;
use serde_json::{Map, Value, value::RawValue};

/// Maximum number of properties.
const PROPERTIES_MAX: usize = 500;

/// Maximum length of a path, in bytes.
const PATH_BYTES_MAX: usize = 255;

/// Maximum length of a text, in bytes. Keywords are found only at the beginning of very long messages.
const TEXT_BYTES_MAX: usize = 16_384;

/// The property that is matched by whole words.
pub(super) const BODY: &str = "content.body";

/// A property that is not an object.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Property {
    /// A string, an integer, a boolean or null.
    Scalar(ScalarJsonValue),
    /// The scalar values of an array.
    List(Vec<ScalarJsonValue>),
}

/// An event in the client format, prepared for the rules of many users.
#[derive(Debug, Clone, Default)]
pub struct PushEvent {
    properties: BTreeMap<String, Property>,
    /// The body of a message in lowercase.
    pub(super) body: String,
    /// Whether the event has `m.mentions`. Rules that search the text for mentions then do not apply.
    pub(super) has_mentions: bool,
}

impl PushEvent {
    /// Prepares an event. An event that cannot be parsed has no properties.
    #[must_use]
    pub fn new(client_event: &RawValue) -> Self {
        let Ok(Value::Object(fields)) = serde_json::from_str(client_event.get()) else {
            return Self::default();
        };
        let mut event = Self::default();
        // Top-level values such as the sender come first, so that a large content cannot displace them.
        let (objects, others): (Vec<_>, Vec<_>) = fields.iter().partition(|(_, value)| value.is_object());
        for (key, value) in others.into_iter().chain(objects) {
            event.add(escape_key(key), value);
        }
        if let Some(content) = fields.get("content") {
            event.has_mentions = content.get("m.mentions").is_some();
            event.body =
                content.get("body").and_then(Value::as_str).map(truncate).unwrap_or_default().to_lowercase();
        }
        event
    }

    fn add(&mut self, path: String, value: &Value) {
        if path.len() > PATH_BYTES_MAX || self.properties.len() >= PROPERTIES_MAX {
            return;
        }
        let property = match value {
            Value::Object(fields) => return self.add_all(&path, fields),
            Value::Array(items) => {
                Property::List(items.iter().take(PROPERTIES_MAX).filter_map(scalar).collect())
            }
            other => match scalar(other) {
                Some(scalar) => Property::Scalar(scalar),
                None => return,
            },
        };
        self.properties.insert(path, property);
    }

    fn add_all(&mut self, path: &str, fields: &Map<String, Value>) {
        for (key, value) in fields {
            self.add(format!("{path}.{}", escape_key(key)), value);
        }
    }

    pub(super) fn get(&self, path: &str) -> Option<&Property> {
        self.properties.get(path)
    }

    pub(super) fn text(&self, path: &str) -> Option<&str> {
        match self.get(path)? {
            Property::Scalar(scalar) => scalar.as_str(),
            Property::List(_) => None,
        }
    }
}

/// Dots and backslashes in keys are escaped. Specification: appendices, "Dot-separated property paths".
fn escape_key(key: &str) -> String {
    key.replace('\\', r"\\").replace('.', r"\.")
}

fn scalar(value: &Value) -> Option<ScalarJsonValue> {
    Some(match value {
        Value::Null => ScalarJsonValue::Null,
        Value::Bool(boolean) => ScalarJsonValue::Bool(*boolean),
        Value::Number(number) => ScalarJsonValue::Integer(Int::try_from(number.as_i64()?).ok()?),
        Value::String(text) => ScalarJsonValue::String(truncate(text).to_owned()),
        Value::Array(_) | Value::Object(_) => return None,
    })
}

fn truncate(text: &str) -> &str {
    text.get(..text.floor_char_boundary(TEXT_BYTES_MAX)).unwrap_or_default()
}
