//! The values of headers (RFC 3261, section 25). Within quotes, no character has a meaning.

use percent_encoding::percent_decode_str;

/// Splits at each separator that is neither in quotes nor in angle brackets.
pub(crate) fn split(text: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut closer = None;
    let mut is_escaped = false;
    let separates = move |character| {
        match (closer, character) {
            _ if is_escaped => is_escaped = false,
            (None, _) if character == separator => return true,
            (None, '"') => closer = Some('"'),
            (None, '<') => closer = Some('>'),
            (Some('"'), '\\') => is_escaped = true,
            _ if closer == Some(character) => closer = None,
            _ => {}
        }
        false
    };
    text.split(separates).map(str::trim)
}

/// Returns a value without its parameters.
pub(crate) fn bare(value: &str) -> &str {
    split(value, ';').next().unwrap_or_default()
}

/// A parameter without a value is empty.
pub(crate) fn parameter<'a>(value: &'a str, name: &str) -> Option<&'a str> {
    split(value, ';').skip(1).find_map(|part| {
        let (key, value) = part.split_once('=').unwrap_or((part, ""));
        key.trim().eq_ignore_ascii_case(name).then(|| value.trim())
    })
}

/// Returns the URI of a value such as that of `From`.
pub(crate) fn uri_of(value: &str) -> &str {
    let address = bare(value);
    address.strip_suffix('>').and_then(|rest| rest.rsplit_once('<')).map_or(address, |(_, uri)| uri.trim())
}

/// Returns the number or user of a URI.
pub(crate) fn user_of(uri: &str) -> Option<String> {
    const USER_BYTES_MAX: usize = 128;

    let (scheme, rest) = uri.split_once(':')?;
    let user = match scheme.to_ascii_lowercase().as_str() {
        "sip" | "sips" => rest.split_once('@')?.0,
        "tel" => rest,
        _ => return None,
    };
    let user = percent_decode_str(user.split([';', ':', '?']).next()?).decode_utf8_lossy();

    // RFC 3966 allows these separators within numbers.
    let number = user.replace(['-', '.', '(', ')'], "");
    let is_number = number.trim_start_matches('+').bytes().all(|byte| byte.is_ascii_digit());
    let user = if is_number { number } else { user.into_owned() };
    ((1..=USER_BYTES_MAX).contains(&user.len()) && !user.contains(char::is_control)).then_some(user)
}

pub(crate) fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

pub(crate) fn unquote(text: &str) -> String {
    let Some(inner) = text.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) else {
        return text.to_owned();
    };
    inner.split("\\\\").map(|part| part.replace('\\', "")).collect::<Vec<_>>().join("\\")
}
