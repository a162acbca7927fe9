//! Checks the lines and numbers of forms, and fills the blanks of texts.

use std::ops::RangeInclusive;

use crate::Refusal;

/// Refuses a number outside a range.
pub fn check_range<T>(what: &str, value: T, range: RangeInclusive<T>) -> Result<(), Refusal>
where
    T: PartialOrd + std::fmt::Display,
{
    if range.contains(&value) {
        return Ok(());
    }
    Err(Refusal::invalid_param(format!(
        "{what} must be {} to {}, but is {value}",
        range.start(),
        range.end()
    )))
}

/// Refuses a text that has the wrong length, or is not one line.
pub fn check_line(what: &str, text: &str, length: RangeInclusive<usize>) -> Result<(), Refusal> {
    if text.contains(char::is_control) {
        return Err(Refusal::invalid_param(format!("{what} contains control characters")));
    }
    let what = format!("the length of {what}");
    check_range(&what, text.trim().chars().count(), length.clone())?;
    check_range(&what, text.chars().count(), length)
}

/// Replaces each `{name}` for which `value` returns a text. The inserted texts are not searched for blanks.
pub fn fill_blanks(pattern: &str, mut value: impl FnMut(&str) -> Option<String>) -> String {
    let mut parts = pattern.split('{');
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let blank = part.split_once('}').filter(|(name, _)| !name.is_empty());
        match blank.and_then(|(name, rest)| Some((value(name)?, rest))) {
            Some((text, rest)) => filled.extend([text.as_str(), rest]),
            None => filled.extend(["{", part]),
        }
    }
    filled
}
