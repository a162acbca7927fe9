//! Reads fields of JSON from other systems, which omit what is empty and add fields with every version.

use serde_json::Value;

/// Returns a string, or an empty one for any other value.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the entries of an array, or none for any other value.
pub(crate) fn each(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Returns the first text that is not empty.
pub(crate) fn first<'a>(values: &[&'a Value]) -> &'a str {
    values.iter().map(|value| text(value)).find(|text| !text.is_empty()).unwrap_or_default()
}
