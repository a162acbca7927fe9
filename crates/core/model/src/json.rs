//! Validation of untrusted JSON, and a type for JSON that has passed it.
//!
//! `serde_json` accepts text as a [`RawValue`] that it cannot parse as a [`Value`] later: nested deeper
//! than 127 levels, numbers beyond the range of `f64`, unpaired surrogates, and objects with its own private key, whose
//! value it parses as JSON again. [`parse`] refuses such text in requests. [`RawJson`] cannot contain it: records of
//! old versions that have it are repaired when they are read.

mod scan;

use std::{borrow::Cow, fmt, ops::Deref};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};
use serde_json::value::{RawValue, Value, to_raw_value};

use crate::{ErrorCode, Refusal};
use scan::Flaws;

/// Maximum nesting of objects and arrays in untrusted JSON.
pub const DEPTH_MAX: usize = 85;

/// Maximum nesting in [`RawJson`]: untrusted JSON with a few objects around it. The rest of the 127 levels that JSON
/// parsers usually allow is reserved for events, sync responses and records of the log.
pub const RAW_DEPTH_MAX: usize = 100;

/// Maximum number of values in one untrusted JSON document. A parsed value takes many times the memory of its text.
pub const VALUES_MAX: usize = 400_000;

/// A reason why syntactically valid JSON cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Flaw {
    /// Objects and arrays are nested too deeply.
    #[error("objects and arrays are nested deeper than {DEPTH_MAX} levels")]
    Depth,
    /// A number that no 64-bit floating-point number can hold.
    #[error("a number is out of range")]
    Number,
    /// An escape sequence for an unpaired surrogate, which is not a character.
    #[error("a string contains an unpaired surrogate")]
    Surrogate,
    /// A key that `serde_json` uses internally.
    #[error("a key is reserved")]
    ReservedKey,
    /// Too many values.
    #[error("the document has more than {VALUES_MAX} values")]
    Values,
}

/// Checks untrusted JSON. It does not check the syntax, because every parser does.
///
/// # Errors
/// The first flaw that it finds.
pub fn check(text: &[u8]) -> Result<(), Flaw> {
    let mut flaws = Flaws::new(text, DEPTH_MAX);
    match flaws.next() {
        Some(located) => Err(located.flaw),
        None if flaws.values() > VALUES_MAX => Err(Flaw::Values),
        None => Ok(()),
    }
}

/// Parses untrusted JSON: request bodies, query parameters and responses of other services.
///
/// # Errors
/// `M_NOT_JSON` for invalid syntax; `M_BAD_JSON` for wrong types or a [`Flaw`]; `M_MISSING_PARAM` for a missing field;
/// `M_TOO_LARGE` for too many values.
pub fn parse<T: DeserializeOwned>(text: &[u8]) -> Result<T, Refusal> {
    let flaw = check(text);
    if flaw == Err(Flaw::Values) {
        return Err(Refusal::new(ErrorCode::TooLarge, Flaw::Values.to_string()));
    }
    // Invalid syntax is reported first, whatever other flaws the text has.
    if let Err(flaw) = flaw {
        let grammar = serde_json::from_slice::<&RawValue>(text);
        return Err(grammar.map_or_else(|error| refusal(&error), |_| Refusal::bad_json(flaw.to_string())));
    }
    serde_json::from_slice(text).map_err(|error| refusal(&error))
}

/// Returns the text, number or boolean at a JSON pointer, or `None` if there is none or the text is blank.
#[must_use]
pub fn text_at(value: &Value, pointer: &str) -> Option<String> {
    text_of(value.pointer(pointer).filter(|_| !pointer.is_empty())?)
}

/// Returns a string that is not blank, a number or a boolean as text.
#[must_use]
pub fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if !text.trim().is_empty() => Some(text.clone()),
        scalar @ (Value::Number(_) | Value::Bool(_)) => Some(scalar.to_string()),
        _ => None,
    }
}

/// Returns the items of a field, if it is an array.
pub fn items<'a>(value: &'a Value, field: &'static str) -> impl Iterator<Item = &'a Value> {
    value[field].as_array().into_iter().flatten()
}

fn refusal(error: &serde_json::Error) -> Refusal {
    let message = error.to_string();
    let code = match error.classify() {
        serde_json::error::Category::Data if message.starts_with("missing field") => ErrorCode::MissingParam,
        serde_json::error::Category::Data => ErrorCode::BadJson,
        _ => ErrorCode::NotJson,
    };
    Refusal::new(code, message)
}

/// Replaces all flaws: values that are nested deeper than `depth_max` and numbers out of range become `null`, and
/// unpaired surrogates become replacement characters.
#[must_use]
pub fn repair(text: &str, depth_max: usize) -> Cow<'_, str> {
    let mut repaired = String::new();
    let mut copied = 0;
    for located in Flaws::new(text.as_bytes(), depth_max) {
        repaired.push_str(text.get(copied..located.start).unwrap_or_default());
        repaired.push_str(match located.flaw {
            Flaw::Surrogate => "\\ufffd",
            Flaw::ReservedKey => "\"reserved\"",
            Flaw::Depth | Flaw::Number | Flaw::Values => "null",
        });
        copied = located.end;
    }
    if copied == 0 {
        return Cow::Borrowed(text);
    }
    repaired.push_str(text.get(copied..).unwrap_or_default());
    Cow::Owned(repaired)
}

/// JSON that is stored as the text that was received. It can always be parsed as a [`Value`] and serialised
/// again, even a few levels deeper in another value, because flaws are repaired when a `RawJson` is created.
#[derive(Debug, Clone)]
pub struct RawJson(Box<RawValue>);

impl RawJson {
    /// Serialises a value.
    ///
    /// # Errors
    /// When the value cannot be represented as JSON, such as a map whose keys are not strings.
    pub fn of(value: &(impl Serialize + ?Sized)) -> Result<Self, serde_json::Error> {
        to_raw_value(value).map(Self::from)
    }

    /// Parses a text.
    ///
    /// # Errors
    /// When the text is not valid JSON.
    pub fn from_text(text: String) -> Result<Self, serde_json::Error> {
        RawValue::from_string(text).map(Self::from)
    }
}

impl Default for RawJson {
    fn default() -> Self {
        Self(RawValue::NULL.to_owned())
    }
}

impl From<Box<RawValue>> for RawJson {
    fn from(raw: Box<RawValue>) -> Self {
        let repaired = match repair(raw.get(), RAW_DEPTH_MAX) {
            Cow::Borrowed(_) => return Self(raw),
            Cow::Owned(text) => RawValue::from_string(text),
        };
        // The repaired text has valid syntax.
        Self(repaired.unwrap_or_else(|_| RawValue::NULL.to_owned()))
    }
}

impl Deref for RawJson {
    type Target = RawValue;

    fn deref(&self) -> &RawValue {
        &self.0
    }
}

impl fmt::Display for RawJson {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.get())
    }
}

impl AsRef<RawValue> for RawJson {
    fn as_ref(&self) -> &RawValue {
        &self.0
    }
}

impl Serialize for RawJson {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for RawJson {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Box::<RawValue>::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests;
