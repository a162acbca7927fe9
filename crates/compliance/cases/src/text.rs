//! Times, and text of strangers, as people read them.

use alphorn_model::TimestampMs;

fn format(time_ms: TimestampMs, pattern: &str) -> String {
    let time = i64::try_from(time_ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    time.map_or_else(|| time_ms.to_string(), |time| time.strftime(pattern).to_string())
}

/// Formats a time, such as `2027-01-14 14:02:11Z`.
#[must_use]
pub fn utc_time(time_ms: TimestampMs) -> String {
    format(time_ms, "%Y-%m-%d %H:%M:%SZ")
}

pub(crate) fn utc_day(time_ms: TimestampMs) -> String {
    format(time_ms, "%Y-%m-%d")
}

/// Returns true for characters that control a terminal, break a line or change the order of other characters.
fn is_disruptive(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Writes characters that could disguise a text as escape sequences, including line breaks.
#[must_use]
pub fn one_line(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for character in text.chars() {
        if is_disruptive(character) {
            line.extend(character.escape_default());
        } else {
            line.push(character);
        }
    }
    line
}
