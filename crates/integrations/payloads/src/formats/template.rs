//! JSON in other formats: listing its fields, and filling a template with them.

use alphorn_model::{Refusal, json::text_at, text::shorten};
use serde_json::Value;

use crate::text::Text;

const FIELDS_MAX: usize = 40;
const POINTER_BYTES_MAX: usize = 100;
const EXAMPLE_CHARS_MAX: usize = 60;
const VALUE_CHARS_MAX: usize = 2_000;

/// Returns the first fields as JSON pointers with shortened values. Of arrays, only the first item is listed.
pub(super) fn fields(body: &Value) -> Vec<(String, String)> {
    let mut fields = Vec::new();
    collect(body, "", &mut fields);
    fields
}

fn collect(value: &Value, pointer: &str, fields: &mut Vec<(String, String)>) {
    if fields.len() == FIELDS_MAX || pointer.len() > POINTER_BYTES_MAX || pointer.contains(char::is_control) {
        return;
    }
    let example = |text: &str| shorten(text, EXAMPLE_CHARS_MAX).replace(char::is_control, " ");
    match value {
        Value::Object(object) => {
            for (key, value) in object {
                collect(value, &format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1")), fields);
            }
        }
        Value::Array(array) => {
            array.iter().take(1).for_each(|first| collect(first, &format!("{pointer}/0"), fields));
        }
        _ if pointer.is_empty() || value.is_null() => {}
        Value::String(text) => fields.push((pointer.to_owned(), example(text))),
        scalar => fields.push((pointer.to_owned(), scalar.to_string())),
    }
}

/// Returns the message for JSON that has no template yet.
#[must_use]
pub fn show_fields(fields: &[(String, String)]) -> Text {
    let line = |(pointer, value): &(String, String)| format!("{}: {value}", pointer.trim_start_matches('/'));
    Text::lines(fields.iter().map(|field| line(field).into()))
}

/// Replaces placeholders such as `{/event/name}`. Values are never interpreted as markup.
pub(super) fn fill(template: &str, body: &Value) -> Result<Text, Refusal> {
    let (mut text, mut rest, mut is_found) = (Text::default(), template, !template.contains("{/"));
    while let Some((before, after)) = rest.split_once("{/")
        && let Some((pointer, after)) = after.split_once('}')
    {
        let value = text_at(body, &format!("/{pointer}"));
        is_found |= value.is_some();
        text = text.then(before).then(shorten(&value.unwrap_or_default(), VALUE_CHARS_MAX));
        rest = after;
    }
    if is_found {
        Ok(text.then(rest))
    } else {
        Err(Refusal::bad_json("the request has none of the template's fields"))
    }
}
