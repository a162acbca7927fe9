//! File names of uploads, and the `Content-Disposition` header that carries them (RFC 6266, RFC 8187).

use crate::content_type;

/// Maximum length of a file name in bytes, as in common file systems.
const BYTES_MAX: usize = 255;

/// Maximum length of an extension, such as `.tar.gz`, that is preserved when a name is shortened, in bytes.
const EXTENSION_BYTES_MAX: usize = 32;

/// Maximum length of a sequence of combined characters that is not split, in bytes.
const COMBINED_BYTES_MAX: usize = 48;

/// Maximum number of characters that are processed.
const CHARACTERS_MAX: usize = 4_096;

/// Sanitises a file name from an upload or a URL. Returns `None` if nothing is left.
///
/// Control characters could break headers and terminals, direction overrides can disguise `exe.gpj` as a picture, and a
/// path separator could make a careless client write to another folder.
#[must_use]
pub fn sanitize(name: &str) -> Option<String> {
    let cleaned: String = name
        .chars()
        .filter(|character| !character.is_control() && !overrides_direction(*character))
        .map(|character| if matches!(character, '/' | '\\') { '_' } else { character })
        .take(CHARACTERS_MAX)
        .collect();
    let cleaned = shorten(cleaned.trim());
    if cleaned.is_empty() || cleaned.chars().all(|character| character == '.') { None } else { Some(cleaned) }
}

/// Shortens a long name before its extension, which identifies the type of the file.
fn shorten(name: &str) -> String {
    if name.len() <= BYTES_MAX {
        return name.to_owned();
    }
    let (stem, extension) = name.split_at(extension_start(name));
    let end_max = stem.floor_char_boundary(BYTES_MAX - extension.len());
    // Combined accents and emoji are not split.
    let is_boundary = |end: usize| {
        let (before, after) = stem.split_at(end);
        !before.ends_with('\u{200d}') && !after.starts_with(combines_with_previous)
    };
    let ends = (end_max.saturating_sub(COMBINED_BYTES_MAX)..=end_max).rev();
    let end = ends.filter(|end| stem.is_char_boundary(*end)).find(|end| is_boundary(*end)).unwrap_or(end_max);
    let stem = stem.get(..end).unwrap_or_default().trim_end();
    format!("{stem}{extension}")
}

/// The position of the extension, or the length of the name if it has none.
fn extension_start(name: &str) -> usize {
    let is_extension = |at: usize| {
        let extension = name.get(at + 1..).unwrap_or_default();
        at > 0 && name.len() - at <= EXTENSION_BYTES_MAX && !extension.is_empty() && !extension.contains(' ')
    };
    let Some(last) = name.rfind('.').filter(|at| is_extension(*at)) else { return name.len() };
    // Compressed archives have two extensions.
    let before = name.get(..last).unwrap_or_default();
    if before.ends_with(".tar") { last - ".tar".len() } else { last }
}

const fn combines_with_previous(character: char) -> bool {
    matches!(character, '\u{300}'..='\u{36f}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}')
}

fn overrides_direction(character: char) -> bool {
    matches!(character, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Returns the value of `Content-Disposition` for content with this type and name. It is `inline` only for harmless
/// types.
///
/// The result contains only printable ASCII and spaces, whatever the name is.
#[must_use]
pub fn content_disposition(content_type: &str, file_name: Option<&str>) -> String {
    let kind = if content_type::may_be_inline(content_type) { "inline" } else { "attachment" };
    match file_name.and_then(sanitize) {
        None => kind.to_owned(),
        Some(name) if content_type::is_token(&name) => format!("{kind}; filename={name}"),
        Some(name) if name.is_ascii() => format!("{kind}; filename=\"{}\"", quote(&name)),
        Some(name) => format!("{kind}; filename*=utf-8''{}", percent_encode(&name)),
    }
}

/// Escapes a name for a `quoted-string` (RFC 9110, section 5.6.4).
fn quote(name: &str) -> String {
    let mut text = String::with_capacity(name.len());
    for character in name.chars() {
        if matches!(character, '"' | '\\') {
            text.push('\\');
        }
        text.push(character);
    }
    text
}

/// Encodes a name as `value-chars` (RFC 8187, section 3.2.1): every byte except for `attr-char` is percent-encoded.
fn percent_encode(name: &str) -> String {
    let mut text = String::with_capacity(name.len().saturating_mul(3));
    for byte in name.bytes() {
        if byte.is_ascii_alphanumeric() || b"!#$&+-.^_`|~".contains(&byte) {
            text.push(char::from(byte));
        } else {
            text.push('%');
            text.push_str(&hex::encode_upper([byte]));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn headers_use_the_simplest_possible_format() {
        let header = |name| content_disposition("text/plain", name);
        assert_eq!(header(None), "inline");
        assert_eq!(header(Some("ascii")), "inline; filename=ascii");
        assert_eq!(header(Some("name with spaces")), "inline; filename=\"name with spaces\"");
        assert_eq!(header(Some("name;with;semicolons")), "inline; filename=\"name;with;semicolons\"");
        assert_eq!(header(Some("a\"b")), "inline; filename=\"a\\\"b\"");
        assert_eq!(header(Some("\u{2615}")), "inline; filename*=utf-8''%E2%98%95");
    }

    #[test]
    fn unsafe_types_are_attachments() {
        assert_eq!(content_disposition("text/html", Some("a.html")), "attachment; filename=a.html");
        assert_eq!(content_disposition("image/svg+xml", None), "attachment");
    }

    #[test]
    fn malicious_names_are_sanitised() {
        assert_eq!(sanitize("../../etc/passwd"), Some(".._.._etc_passwd".to_owned()));
        assert_eq!(sanitize("a\r\nSet-Cookie: b"), Some("aSet-Cookie: b".to_owned()));
        assert_eq!(sanitize("photo\u{202e}gpj.exe"), Some("photogpj.exe".to_owned()));
        for nothing in ["", "  ", "\0\0", "..", ".", "\u{202e}"] {
            assert_eq!(sanitize(nothing), None, "{nothing:?}");
        }
    }

    #[test]
    fn long_names_keep_their_extension_and_fit_file_systems() {
        for (stem, extension) in [
            ("Protokoll der Sitzung ".repeat(20), ".pdf"),
            ("診療情報提供書".repeat(40), ".pdf"),
            ("e\u{301}".repeat(300), ".tar.gz"),
            ("é".repeat(1000), ""),
            ("👩🏽\u{200d}⚕️".repeat(40), ".png"),
        ] {
            let name = sanitize(&format!("{stem}{extension}")).unwrap();
            assert!(name.len() <= BYTES_MAX && name.len() > BYTES_MAX - 50, "{}", name.len());
            let stem_start = name.strip_suffix(extension).unwrap();
            let next = stem.strip_prefix(stem_start).unwrap().trim_start().chars().next().unwrap();
            assert!(!combines_with_previous(next), "{name}");
        }
        let nearly = format!("{}.a sentence that has a dot. And goes on", "x".repeat(250));
        assert_eq!(sanitize(&nearly).unwrap().len(), BYTES_MAX);
    }

    proptest! {
        #[test]
        fn headers_are_always_one_line_of_ascii(kind in "[a-z/]{0,20}", name in any::<String>()) {
            let header = content_disposition(&kind, Some(&name));
            prop_assert!(header.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic()), "{:?}", header);
        }

        #[test]
        fn simple_names_are_not_changed(name in "[a-zA-Z0-9éü☕_-]{1,60}") {
            prop_assert_eq!(sanitize(&name), Some(name));
        }
    }
}
