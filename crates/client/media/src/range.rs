//! Range requests. RFC 9110, section 14. A single range is supported. A request for several ranges returns the whole
//! file, as the RFC allows.

use std::ops::Range;

/// The part of a file that a `Range` header requests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ByteRange {
    /// The whole file.
    Whole,
    Part(Range<u64>),
    /// No part of the file.
    Unsatisfiable,
}

/// Parses a `Range` header for a file of `size` bytes. An invalid header is ignored.
pub(crate) fn parse_range(header: Option<&str>, size: u64) -> ByteRange {
    let spec = header.and_then(|header| header.trim().split_once('='));
    let Some((_, spec)) = spec.filter(|(unit, _)| unit.trim().eq_ignore_ascii_case("bytes")) else {
        return ByteRange::Whole;
    };
    if spec.contains(',') {
        return ByteRange::Whole;
    }
    let Some((first, last)) = spec.trim().split_once('-') else { return ByteRange::Whole };
    match (number(first), number(last)) {
        // The last N bytes.
        (Number::None, Number::Some(0)) => ByteRange::Unsatisfiable,
        (Number::None, Number::Some(_)) if size == 0 => ByteRange::Unsatisfiable,
        (Number::None, Number::Some(length)) => ByteRange::Part(size.saturating_sub(length)..size),
        (Number::Some(first), Number::Some(last)) if last < first => ByteRange::Whole,
        (Number::Some(first), Number::None | Number::Some(_)) if first >= size => ByteRange::Unsatisfiable,
        (Number::Some(first), Number::None) => ByteRange::Part(first..size),
        (Number::Some(first), Number::Some(last)) => ByteRange::Part(first..last.saturating_add(1).min(size)),
        _ => ByteRange::Whole,
    }
}

enum Number {
    None,
    Some(u64),
    Wrong,
}

fn number(text: &str) -> Number {
    match text.trim() {
        "" => Number::None,
        // `parse` would accept a sign.
        text if text.bytes().all(|byte| byte.is_ascii_digit()) => {
            // Numbers that are too large have the same effect as the largest one.
            Number::Some(text.parse().unwrap_or(u64::MAX))
        }
        _ => Number::Wrong,
    }
}

#[cfg(test)]
mod tests;
