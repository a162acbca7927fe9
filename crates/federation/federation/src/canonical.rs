//! Canonical JSON for the signatures of requests. Specification: appendices, "Canonical JSON".
//!
//! Unlike the canonical form of events, it accepts fractions, large numbers and deep nesting. Otherwise one invalid event
//! would make a whole transaction unverifiable, and its origin would repeat it without end. The text is rewritten in one
//! pass, without recursion and without a tree of values.

use std::ops::Range;

use serde::de::IgnoredAny;

/// Deeper than anything that fits into an event.
const DEPTH_MAX: usize = 40_000;

/// Sorting an object moves all that it contains. This limits how often the bytes of a text are moved on average.
const MOVES_PER_BYTE_MAX: usize = 8;
const MOVED_BYTES_EXTRA: usize = 32 << 20;

/// How numbers are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbers {
    /// As they are, because the origin signed them so.
    Unchanged,
    /// In the form that does not change if the destination parses them and writes them again, as Synapse does.
    Stable,
}

/// Why a text has no canonical form.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CanonicalError {
    /// The syntax is invalid.
    #[error("the body is not valid JSON")]
    Syntax,
    /// The work would exceed the limits.
    #[error("the body is nested too deeply")]
    Depth,
}

/// Returns the canonical form of a JSON text. Of several members with the same key, the last one remains.
///
/// # Errors
/// [`CanonicalError`].
pub fn canonicalise(text: &[u8], numbers: Numbers) -> Result<Vec<u8>, CanonicalError> {
    let mut rest = std::str::from_utf8(text).map_err(|_| CanonicalError::Syntax)?;
    serde_json::from_str::<IgnoredAny>(rest).map_err(|_| CanonicalError::Syntax)?;
    let mut writer = Writer {
        output: Vec::with_capacity(text.len()),
        open: Vec::new(),
        members: Vec::new(),
        movable_bytes: text.len().saturating_mul(MOVES_PER_BYTE_MAX).saturating_add(MOVED_BYTES_EXTRA),
    };
    while let Some(byte) = rest.bytes().next() {
        let length = match byte {
            b' ' | b'\t' | b'\n' | b'\r' => 1,
            b'"' => write_string(rest, &mut writer.output),
            b'-' | b'0'..=b'9' => write_number(rest, numbers, &mut writer.output),
            _ => writer.write_byte(byte).map(|()| 1)?,
        };
        rest = rest.get(length..).ok_or(CanonicalError::Syntax)?;
    }
    Ok(writer.output)
}

struct Writer {
    output: Vec<u8>,
    /// The open containers: for an object the index of its first entry in `members`, for an array `None`.
    open: Vec<Option<usize>>,
    /// Where the members of the open objects start in `output`.
    members: Vec<u32>,
    movable_bytes: usize,
}

impl Writer {
    /// Writes a byte that belongs to neither a string nor a number.
    fn write_byte(&mut self, byte: u8) -> Result<(), CanonicalError> {
        match byte {
            b'{' | b'[' if self.open.len() >= DEPTH_MAX => return Err(CanonicalError::Depth),
            b'{' => self.open.push(Some(self.members.len())),
            b'[' => self.open.push(None),
            b'}' | b']' => {
                if let Some(Some(first)) = self.open.pop() {
                    self.sort_members(first)?;
                    self.members.truncate(first);
                }
            }
            _ => {}
        }
        self.output.push(byte);
        if matches!((byte, self.open.last()), (b'{' | b',', Some(Some(_)))) {
            self.members.push(u32::try_from(self.output.len()).map_err(|_| CanonicalError::Depth)?);
        }
        Ok(())
    }

    /// Sorts the members of the object at the end of the output.
    fn sort_members(&mut self, first: usize) -> Result<(), CanonicalError> {
        let (output, starts) = (&self.output, &self.members[first..]);
        let key = |start: u32| key_bytes(&output[start as usize..]);
        if starts.is_sorted_by(|one, other| key(*one).lt(key(*other))) {
            return Ok(());
        }
        let start = starts[0] as usize;
        let length = output.len() - start;
        self.movable_bytes = self.movable_bytes.checked_sub(length).ok_or(CanonicalError::Depth)?;
        let end = u32::try_from(output.len()).map_err(|_| CanonicalError::Depth)?;
        let ends = starts[1..].iter().map(|next| next - 1).chain([end]);
        let mut ranges: Vec<Range<u32>> = starts.iter().zip(ends).map(|(start, end)| *start..end).collect();
        ranges.sort_unstable_by(|one, other| {
            key(one.start).cmp(key(other.start)).then(other.start.cmp(&one.start))
        });
        ranges.dedup_by(|one, other| key(one.start).eq(key(other.start)));
        let mut sorted = Vec::with_capacity(length + 1);
        for range in ranges {
            sorted.extend_from_slice(&output[range.start as usize..range.end as usize]);
            sorted.push(b',');
        }
        sorted.pop();
        self.output.truncate(start);
        self.output.append(&mut sorted);
        Ok(())
    }
}

/// Returns the unescaped bytes of the canonical string at the start of a member. UTF-8 has the order of code points.
fn key_bytes(member: &[u8]) -> impl Iterator<Item = u8> {
    let mut bytes = member.iter().copied().skip(1);
    std::iter::from_fn(move || match bytes.next()? {
        b'"' => None,
        b'\\' => Some(match bytes.next()? {
            b'b' => 8,
            b't' => b'\t',
            b'n' => b'\n',
            b'f' => 12,
            b'r' => b'\r',
            b'u' => {
                let digits = bytes.by_ref().take(4).filter_map(|digit| char::from(digit).to_digit(16));
                u8::try_from(digits.fold(0, |sum, digit| sum * 16 + digit)).unwrap_or(u8::MAX)
            }
            other => other,
        }),
        other => Some(other),
    })
}

/// Writes the valid string at the start of `text` with the shortest escapes, and returns its length in `text`.
fn write_string(text: &str, output: &mut Vec<u8>) -> usize {
    let (bytes, mut index) = (text.as_bytes(), 1);
    output.push(b'"');
    while let Some(plain) = bytes[index..].iter().position(|byte| matches!(byte, b'"' | b'\\')) {
        output.extend_from_slice(&bytes[index..index + plain]);
        index += plain;
        match &bytes[index..] {
            [b'\\', b'u', ..] => index += write_escaped_character(&text[index..], output),
            [b'\\', escaped, ..] => {
                output.extend((*escaped != b'/').then_some(b'\\'));
                output.push(*escaped);
                index += 2;
            }
            _ => break,
        }
    }
    output.push(b'"');
    index + 1
}

/// Writes the character of the escape `\uXXXX` at the start of `text`, and returns the length of the escape.
fn write_escaped_character(text: &str, output: &mut Vec<u8>) -> usize {
    let unit = |at: usize| u16::from_str_radix(text.get(at..at + 6)?.strip_prefix("\\u")?, 16).ok();
    let first = unit(0).unwrap_or_default();
    let character = char::decode_utf16([first].into_iter().chain(unit(6))).next().and_then(Result::ok);
    match character {
        Some('"') => output.extend_from_slice(b"\\\""),
        Some('\\') => output.extend_from_slice(b"\\\\"),
        Some('\u{8}') => output.extend_from_slice(b"\\b"),
        Some('\t') => output.extend_from_slice(b"\\t"),
        Some('\n') => output.extend_from_slice(b"\\n"),
        Some('\u{c}') => output.extend_from_slice(b"\\f"),
        Some('\r') => output.extend_from_slice(b"\\r"),
        // An unpaired surrogate is no character, and stays escaped.
        Some('\0'..' ') | None => output.extend_from_slice(format!("\\u{first:04x}").as_bytes()),
        Some(other) => output.extend_from_slice(other.encode_utf8(&mut [0; 4]).as_bytes()),
    }
    6 * character.map_or(1, char::len_utf16)
}

/// Writes the number at the start of `text`, and returns its length in `text`.
fn write_number(text: &str, numbers: Numbers, output: &mut Vec<u8>) -> usize {
    let is_part = |byte: &u8| matches!(byte, b'0'..=b'9' | b'-' | b'+' | b'.' | b'e' | b'E');
    let literal = &text[..text.bytes().take_while(is_part).count()];
    let stable = if numbers == Numbers::Stable { stable_number(literal) } else { None };
    output.extend_from_slice(stable.as_deref().unwrap_or(literal).as_bytes());
    literal.len()
}

/// Returns a number as Python writes it, or `None` for an integer, which it leaves unchanged.
fn stable_number(literal: &str) -> Option<String> {
    if !literal.contains(['.', 'e', 'E']) {
        return (literal == "-0").then(|| "0".to_owned());
    }
    let number = literal.parse::<f64>().ok().filter(|number| number.is_finite())?;
    let shortest = format!("{number:?}");
    // Between two equally close texts, Python and a fixed precision choose the even digit.
    let decimals = shortest.split(['.', 'e']).nth(1).filter(|_| shortest.contains('.')).map_or(0, str::len);
    let even =
        if shortest.contains('e') { format!("{number:.decimals$e}") } else { format!("{number:.decimals$}") };
    let text = if even.parse() == Ok(number) { even } else { shortest };
    match text.split_once('e') {
        Some((digits, exponent)) => Some(format!("{digits}e{:+03}", exponent.parse::<i32>().ok()?)),
        None => Some(text),
    }
}

#[cfg(test)]
mod tests;
