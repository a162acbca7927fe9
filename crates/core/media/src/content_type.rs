//! Content types: which ones browsers may display inline, and validation of the types that uploaders specify.
//!
//! Specification: Client-Server API, "Serving inline content".

/// The type of unknown content.
pub const OCTET_STREAM: &str = "application/octet-stream";

/// The policy that is sent with all content. It prevents browsers from running scripts or loading other resources.
pub const CONTENT_SECURITY_POLICY: &str = "sandbox; default-src 'none'; script-src 'none'; \
     plugin-types application/pdf; style-src 'unsafe-inline'; object-src 'self';";

/// Maximum length of a content type.
const LENGTH_MAX: usize = 255;

/// Types that do not run scripts when a browser displays them.
const INLINE_TYPES: &[&str] = &[
    "text/css",
    "text/plain",
    "text/csv",
    "application/json",
    "application/ld+json",
    "image/jpeg",
    "image/gif",
    "image/png",
    "image/apng",
    "image/webp",
    "image/avif",
    "video/mp4",
    "video/webm",
    "video/ogg",
    "video/quicktime",
    "audio/mp4",
    "audio/webm",
    "audio/aac",
    "audio/mpeg",
    "audio/ogg",
    "audio/wave",
    "audio/wav",
    "audio/x-wav",
    "audio/x-pn-wav",
    "audio/flac",
    "audio/x-flac",
];

/// Whether content of this type may be served with the disposition `inline`. Parameters and case are ignored.
#[must_use]
pub fn may_be_inline(content_type: &str) -> bool {
    let essence = essence(content_type);
    INLINE_TYPES.iter().any(|allowed| essence.eq_ignore_ascii_case(allowed))
}

/// Returns the content type of the uploader if it is valid and fits into a header, and `application/octet-stream`
/// otherwise.
#[must_use]
pub fn sanitize(specified: Option<&str>) -> String {
    match specified.map(str::trim) {
        Some(specified) if is_content_type(specified) => specified.to_owned(),
        _ => OCTET_STREAM.to_owned(),
    }
}

/// Checks the format `type/subtype` with optional parameters in printable ASCII. Lists (`text/plain, text/html`) are
/// refused, because this server and the browser could interpret them differently.
fn is_content_type(text: &str) -> bool {
    if text.len() > LENGTH_MAX || !text.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic()) {
        return false;
    }
    let Some((main_type, subtype)) = essence(text).split_once('/') else { return false };
    is_token(main_type) && is_token(subtype) && !text.contains(',')
}

fn essence(content_type: &str) -> &str {
    content_type.split_once(';').map_or(content_type, |(essence, _)| essence).trim()
}

/// Whether the text is a `token` (RFC 9110, section 5.6.2).
pub(crate) fn is_token(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_harmless_types_are_displayed_inline() {
        for harmless in ["image/png", "IMAGE/PNG", "text/plain; charset=utf-8", "text/plain ;charset=utf-8"] {
            assert!(may_be_inline(harmless), "{harmless}");
        }
        for harmful in [
            "text/html",
            "image/svg+xml",
            "application/xhtml+xml",
            "application/pdf",
            "text/xml",
            "image/png, text/html",
            "text/html; image/png",
            "",
        ] {
            assert!(!may_be_inline(harmful), "{harmful}");
        }
    }

    #[test]
    fn invalid_types_become_octet_stream() {
        for specified in [
            "",
            "png",
            "image/",
            "/png",
            "image/png\r\nSet-Cookie: a=b",
            "image/p ng",
            "text/plain, text/html",
            "é/é",
        ] {
            assert_eq!(sanitize(Some(specified)), OCTET_STREAM, "{specified:?}");
        }
        assert_eq!(sanitize(None), OCTET_STREAM);
        assert_eq!(sanitize(Some(&format!("text/{}", "a".repeat(300)))), OCTET_STREAM);
        assert_eq!(sanitize(Some(" text/plain; charset=\"utf-8\" ")), "text/plain; charset=\"utf-8\"");
    }

    proptest! {
        #[test]
        fn accepted_types_are_valid_header_values(specified in ".{0,300}") {
            let accepted = sanitize(Some(&specified));
            prop_assert!(accepted.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic()));
            prop_assert!(accepted.len() <= LENGTH_MAX);
        }
    }
}
