//! Turns bytes into text, in whatever encoding they come.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use percent_encoding::percent_decode;

/// Decodes a text. `charset` is what its sender declares, which is often wrong: so the bytes decide where they can.
#[must_use]
pub fn decode_text<'a>(bytes: &'a [u8], charset: Option<&str>) -> Cow<'a, str> {
    if let Some((encoding, length)) = Encoding::for_bom(bytes) {
        let rest = bytes.get(length..).unwrap_or_default();
        return if encoding == UTF_8 { mixed(rest) } else { encoding.decode_without_bom_handling(rest).0 };
    }
    let is_utf8 = std::str::from_utf8(bytes).is_ok();
    let declared = charset.and_then(|label| Encoding::for_label(label.as_bytes()));
    let encoding = match (bytes, declared) {
        ([1..=255, 0, 1..=255, 0, ..] | [1..=255, 0], _) => UTF_16LE,
        ([0, 1..=255, 0, 1..=255, ..] | [0, 1..=255], _) => UTF_16BE,
        (_, Some(declared)) if declared != UTF_8 && (!is_utf8 || bytes.contains(&0)) => declared,
        _ => return mixed(bytes),
    };
    encoding.decode_without_bom_handling(bytes).0
}

/// Reads UTF-8, and the bytes that are invalid in it as Windows-1252. Scripts join texts of both kinds.
fn mixed(bytes: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return text.into();
    }
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.push_str(&WINDOWS_1252.decode_without_bom_handling(chunk.invalid()).0);
    }
    text.into()
}

/// Undoes the encoding of one name or value of a form.
pub(crate) fn unescape(bytes: &[u8]) -> Vec<u8> {
    let blanks: Vec<u8> = bytes.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    percent_decode(&blanks).collect()
}

/// Returns the fields of a form or query. Their values are bytes, because not every sender uses UTF-8.
pub fn form_fields(form: &[u8]) -> impl Iterator<Item = (String, Vec<u8>)> {
    form.split(|byte| *byte == b'&').filter_map(|field| {
        let (name, value) = field.split_at(field.iter().position(|byte| *byte == b'=')?);
        Some((String::from_utf8_lossy(&unescape(name)).into_owned(), unescape(value.get(1..)?)))
    })
}
