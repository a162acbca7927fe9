//! Finds words and phrases in the content of an event.

use alphorn_model::text::{fold, is_in_word};
use serde_json::Value;

/// Fields whose values are no text that people read.
const TECHNICAL_FIELDS: [&str; 9] =
    ["msgtype", "format", "url", "file", "info", "kind", "m.mentions", "rel_type", "event_id"];

/// Returns the words of a text without case and accents, separated by single spaces.
fn normalise(text: &str) -> String {
    let folded = fold(text);
    let words: Vec<&str> =
        folded.split(|character: char| !is_in_word(character)).filter(|word| !word.is_empty()).collect();
    words.join(" ")
}

/// Returns what to look for in the result of [`searchable`], or `None` if a phrase has no word. An asterisk at its start or
/// end stands for the rest of a word.
pub(super) fn pattern(phrase: &str) -> Option<String> {
    let boundary = |is_open: bool| if is_open { "" } else { " " };
    let words = Some(normalise(phrase)).filter(|words| !words.is_empty())?;
    Some([boundary(phrase.starts_with('*')), words.as_str(), boundary(phrase.ends_with('*'))].concat())
}

/// Removes the tags of HTML, so that they do not split a word.
fn without_tags(html: &str) -> String {
    let mut parts = html.split('<');
    let first = parts.next().unwrap_or_default();
    [first].into_iter().chain(parts.map(|part| part.split_once('>').map_or(part, |(_, text)| text))).collect()
}

/// The parser of JSON limits the depth.
fn add_texts(field: &str, value: &Value, result: &mut String) {
    match value {
        Value::String(_) | Value::Object(_) if TECHNICAL_FIELDS.contains(&field) => {}
        Value::String(text) => {
            result.extend([" ", normalise(text).as_str(), " \n"]);
            // Not everything between angle brackets is a tag, so both forms are searched.
            if field == "formatted_body" {
                result.extend([" ", normalise(&without_tags(text)).as_str(), " \n"]);
            }
        }
        Value::Array(values) => values.iter().for_each(|value| add_texts(field, value, result)),
        Value::Object(fields) => fields.iter().for_each(|(field, value)| add_texts(field, value, result)),
        _ => {}
    }
}

/// Returns the words of all texts in the content of an event, including the new content of an edit.
pub(super) fn searchable(content: &Value) -> String {
    let mut result = String::new();
    add_texts("", content, &mut result);
    result
}
