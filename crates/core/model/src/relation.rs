//! Relations between events: the parser of `m.relates_to`, used both to check new events and to index stored ones.
//! Specification: Client-Server API, "Forming relationships between events".

use std::collections::BTreeMap;

use serde_json::{Value, value::RawValue};

/// Maximum length of a relation type or event id, in bytes. Relations with longer ones are ignored.
const BYTES_MAX: usize = 255;

/// A relation to another event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Relation {
    /// `m.annotation`, `m.replace`, `m.thread`, `m.reference`, ...
    pub rel_type: String,
    /// The id of the event that it refers to.
    pub parent: String,
    /// The key of an annotation.
    pub key: Option<String>,
}

impl Relation {
    /// Parses the relation in an event's content (a JSON object). Returns `None` for a plain reply, which is not a
    /// relation, and if a value has the wrong type.
    #[must_use]
    pub fn parse(content: &str) -> Option<Self> {
        // Most events have no relation and need no parsing. If the key is written with escape sequences, there is a
        // backslash.
        if !content.contains("m.relates_to") && !content.contains('\\') {
            return None;
        }
        // Parsed as a map, because the last of several equal keys counts, as in canonical JSON.
        let fields: BTreeMap<String, &RawValue> = serde_json::from_str(content).ok()?;
        let relation: Value = serde_json::from_str(fields.get("m.relates_to")?.get()).ok()?;
        let text = |name: &str| relation.get(name).and_then(Value::as_str).map(str::to_owned);
        let (rel_type, parent) = (text("rel_type")?, text("event_id")?);
        let fits = rel_type.len() <= BYTES_MAX && parent.len() <= BYTES_MAX;
        fits.then(|| Self { rel_type, parent, key: text("key") })
    }

    /// The root of the thread that the event belongs to.
    #[must_use]
    pub fn thread_root(content: &str) -> Option<String> {
        Self::parse(content)
            .filter(|relation| relation.rel_type == "m.thread")
            .map(|relation| relation.parent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(content: &str) -> Option<(String, String)> {
        Relation::parse(content).map(|relation| (relation.rel_type, relation.parent))
    }

    #[test]
    fn keys_with_escape_sequences_are_recognised() {
        let thread = Some(("m.thread".to_owned(), "$a".to_owned()));
        assert_eq!(parse(r#"{"m.relates_to":{"rel_type":"m.thread","event_id":"$a"}}"#), thread);
        assert_eq!(parse(r#"{"m.relates\u005fto":{"rel_type":"m.thread","event_id":"$a"}}"#), thread);
        assert_eq!(
            parse(r#"{"\u006d.relates_to":{"rel\u005ftype":"m.thread","event_id":"\u0024a"}}"#),
            thread
        );
        let twice = r#"{"m.relates_to":{},"m.relates_to":{"rel_type":"m.thread","event_id":"$a"}}"#;
        assert_eq!(parse(twice), thread);
    }

    #[test]
    fn invalid_relations_are_ignored() {
        let long =
            format!(r#"{{"m.relates_to":{{"rel_type":"m.thread","event_id":"{}"}}}}"#, "$".repeat(256));
        for content in [
            "{}",
            r#"{"body":"m.relates_to"}"#,
            r#"{"m.relates_to":null}"#,
            r#"{"m.relates_to":{"m.in_reply_to":{"event_id":"$a"}}}"#,
            r#"{"m.relates_to":{"rel_type":1,"event_id":"$a"}}"#,
            r#"{"m.relates_to":{"rel_type":"m.thread","event_id":["$a"]}}"#,
            r#"["m.relates_to"]"#,
            &long,
        ] {
            assert_eq!(parse(content), None, "{content}");
        }
    }
}
