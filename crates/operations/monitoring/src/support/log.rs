//! Log lines for a support bundle. Fields that are not listed here are omitted.

use serde_json::{Map, Value, json};

use super::Filter;

const LEVELS: [&str; 5] = ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"];

/// Fields whose numbers and truth values remain.
const NUMBERS: &[&str] = &[
    "ahead_seconds",
    "applied",
    "behind",
    "bytes",
    "count",
    "deleted",
    "expected",
    "first",
    "found",
    "is_repaired",
    "line",
    "missing",
    "missing_events",
    "node",
    "pid",
    "rank",
    "records",
    "removed",
    "seconds",
    "seq",
    "shard",
    "skew_ms",
    "status",
    "this_node",
    "took_us",
];

/// Fields that the code fills with its own identifiers.
const IDENTIFIERS: [(&str, &str); 7] = [
    ("target", "::"),
    ("route", "/"),
    ("method", " "),
    ("task", " "),
    ("follower", " "),
    ("condition", " "),
    ("thread", " "),
];

/// Fields with sentences.
const SENTENCES: [&str; 7] = ["error", "cause", "failure", "problem", "reason", "refusal", "why"];

/// Fields with names, which become hashes.
const NAMES: &[&str] = &[
    "account",
    "address",
    "aggregate",
    "event",
    "group",
    "hook",
    "issuer",
    "media",
    "name",
    "origin",
    "provider",
    "room",
    "server",
    "server_name",
    "service",
    "site",
    "source",
    "user",
    "webhook",
];

/// Converts a line of the log. Lines that are not JSON, such as those of the service manager, count as one sentence.
#[must_use]
pub fn log_line(line: &str, filter: &Filter) -> Value {
    let Ok(Value::Object(fields)) = serde_json::from_str(line) else {
        let line = line.strip_prefix("error: ").unwrap_or(line);
        return Value::Object(Map::from_iter([("text".to_owned(), filter.sentence(line).into())]));
    };
    let count = fields.len();
    let mut result: Map<_, _> = fields
        .into_iter()
        .filter_map(|(name, value)| field(&name, value, filter).map(|value| (name, value)))
        .collect();
    if result.len() < count {
        result.insert("omitted_fields".to_owned(), (count - result.len()).into());
    }
    Value::Object(result)
}

fn field(name: &str, value: Value, filter: &Filter) -> Option<Value> {
    if name == "spans" {
        return request_span(&value, filter).map(|span| Value::Array(vec![span]));
    }
    let Value::String(text) = value else {
        return (NUMBERS.contains(&name) && (value.is_number() || value.is_boolean())).then_some(value);
    };
    let text = match name {
        "timestamp" => is_timestamp(&text).then_some(text)?,
        "level" => LEVELS.contains(&text.as_str()).then_some(text)?,
        "message" => message(&text, filter),
        _ if SENTENCES.contains(&name) => filter.sentence(&text),
        _ if NAMES.contains(&name) => filter.hash(&text),
        _ => filter.identifier(&text, IDENTIFIERS.iter().find(|(field, _)| *field == name)?.1),
    };
    Some(text.into())
}

/// Returns the span of the request. Those of libraries can contain anything.
fn request_span(spans: &Value, filter: &Filter) -> Option<Value> {
    let span = spans.as_array()?.iter().find(|span| span["name"] == "request")?;
    let mut result = json!({ "name": "request", "id": span["id"].as_u64()? });
    for name in ["method", "route"] {
        if let Some(value) = field(name, span[name].clone(), filter) {
            result[name] = value;
        }
    }
    Some(result)
}

/// Messages are constants, some of them of one word. Only that of a panic has a variable part, which support needs.
fn message(text: &str, filter: &Filter) -> String {
    let location = text.strip_prefix("panicked at ").and_then(|location| location.rsplit_once(':'));
    match location.and_then(|(file, line)| Some((file, line.parse::<u16>().ok()?))) {
        Some((file, line)) => format!("panicked at {}:{line}", filter.identifier(file, " ")),
        None if ["ready", "request", "stopping", "stopped"].contains(&text) => text.to_owned(),
        None => filter.sentence(text),
    }
}

fn is_timestamp(text: &str) -> bool {
    const FORM: &str = "0000-00-00T00:00:00.000000Z";
    let fits = |(found, form): (u8, u8)| if form == b'0' { found.is_ascii_digit() } else { found == form };
    text.len() == FORM.len() && text.bytes().zip(FORM.bytes()).all(fits)
}
