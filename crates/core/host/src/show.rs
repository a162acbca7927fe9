//! Formats results as readable text.

use std::fmt::Display;

use alphorn_model::TimestampMs;
use serde_json::Value;
use time::{Duration, OffsetDateTime};

/// Formats a field.
pub fn text(value: &Value, field: &str) -> String {
    match value.get(field) {
        None | Some(Value::Null) => "-".to_owned(),
        // Users choose some of these texts, such as room names. Control characters in them could change the terminal.
        Some(Value::String(text)) => text.chars().map(|c| if c.is_control() { '?' } else { c }).collect(),
        Some(other) => other.to_string(),
    }
}

/// Formats a number with a noun that has a regular plural: "1 file", "2 files".
pub fn counted(number: impl Display, noun: &str) -> String {
    let number = number.to_string();
    format!("{number} {noun}{}", if number == "1" { "" } else { "s" })
}

/// Returns whether a field is true.
pub fn is(value: &Value, field: &str) -> bool {
    value.get(field).and_then(Value::as_bool).unwrap_or(false)
}

/// Formats a field with a time in milliseconds.
pub fn timestamp(value: &Value, field: &str) -> String {
    let ms = value.get(field).and_then(Value::as_i64);
    let when = ms.and_then(|ms| OffsetDateTime::from_unix_timestamp(ms / 1000).ok());
    when.map_or_else(
        || "-".to_owned(),
        |when| format!("{} {:02}:{:02}Z", when.date(), when.hour(), when.minute()),
    )
}

/// Formats a time for a sentence that people read: "2027-01-14 08:30 UTC".
pub fn readable_time(time: TimestampMs) -> String {
    let when = OffsetDateTime::UNIX_EPOCH.saturating_add(Duration::seconds((time / 1_000).cast_signed()));
    format!("{} {:02}:{:02} UTC", when.date(), when.hour(), when.minute())
}

/// Formats a table. Each column is as wide as its widest cell.
pub fn table<const N: usize>(heads: [&str; N], rows: Vec<[String; N]>) -> String {
    let width = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count());
        cells.chain(heads.get(column).map(|head| head.len())).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..N).map(width).collect();
    let mut page = String::new();
    for row in std::iter::once(heads.map(str::to_owned)).chain(rows) {
        let mut line = String::new();
        for (cell, width) in row.iter().zip(&widths) {
            line.push_str(&format!("{cell:<width$}  "));
        }
        page.push_str(line.trim_end());
        page.push('\n');
    }
    page
}

/// Returns the items of a field with a list.
pub fn items<'a>(result: &'a Value, list: &str) -> impl Iterator<Item = &'a Value> {
    result.get(list).and_then(Value::as_array).into_iter().flatten()
}
