//! Parses URLs, and resolves those that are relative to a page.

use http::Uri;

use crate::EgressError;

/// Where a request goes.
#[derive(Debug)]
pub(crate) struct Target {
    pub(crate) secure: bool,
    /// A name, or an address without brackets.
    pub(crate) host: String,
    pub(crate) port: u16,
    /// The value of the header `Host`.
    pub(crate) authority: String,
    pub(crate) path: String,
}

impl Target {
    pub(crate) fn parse(url: &str) -> Result<Self, EgressError> {
        let uri: Uri = url.parse().map_err(|_| EgressError::Url("it cannot be parsed"))?;
        let authority = uri.authority().ok_or(EgressError::Url("it has no host"))?;
        let secure = match uri.scheme_str() {
            Some("https") => true,
            Some("http") => false,
            _ => return Err(EgressError::Url("it is neither https nor http")),
        };
        let host = authority.host().trim_start_matches('[').trim_end_matches(']').to_ascii_lowercase();
        Ok(Self {
            secure,
            port: authority.port_u16().unwrap_or(if secure { 443 } else { 80 }),
            authority: authority.as_str().rsplit('@').next().unwrap_or(&host).to_owned(),
            path: uri.path_and_query().map_or("/", |path| path.as_str()).to_owned(),
            host,
        })
    }
}

/// Returns the host of a URL with any scheme. Its path can be a pattern that is not valid in a URL.
#[must_use]
pub fn host_of(url: &str) -> String {
    let authority =
        url.split(['/', '?', '#']).nth(2).and_then(|text| text.parse::<http::uri::Authority>().ok());
    authority
        .map(|authority| authority.host().trim_matches(['[', ']']).to_ascii_lowercase())
        .unwrap_or_default()
}

/// Returns the scheme and host of a valid URL. The rest can contain a secret.
#[must_use]
pub fn origin(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    let scheme = uri.scheme_str().filter(|scheme| ["http", "https"].contains(scheme))?;
    uri.authority().filter(|host| !host.as_str().contains('@')).map(|host| format!("{scheme}://{host}"))
}

/// Returns the URL to which a reference on a page leads, or `None` if it is neither `https` nor `http`. `page` is the
/// URL of the page.
#[must_use]
pub fn resolve_reference(page: &str, reference: &str) -> Option<String> {
    let reference = reference.trim().split('#').next().unwrap_or_default();
    let (scheme, rest) = page.split_once("://")?;
    let authority_end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (authority, path) = rest.split_at_checked(authority_end)?;
    let path = path.split(['?', '#']).next().unwrap_or_default();
    let lower = reference.get(..8).unwrap_or(reference).to_ascii_lowercase();
    let url = if lower.starts_with("https://") || lower.starts_with("http://") {
        reference.to_owned()
    } else if reference.starts_with("//") {
        format!("{scheme}:{reference}")
    } else if reference.starts_with('/') {
        format!("{scheme}://{authority}{reference}")
    } else if reference.split(['/', '?']).next().is_some_and(|first| first.contains(':')) {
        return None;
    } else if reference.is_empty() || reference.starts_with('?') {
        format!("{scheme}://{authority}{path}{reference}")
    } else {
        let folder = path.rfind('/').map_or("/", |end| path.get(..=end).unwrap_or("/"));
        format!("{scheme}://{authority}{folder}{reference}")
    };
    Some(escape(&url))
}

/// Escapes characters that URLs cannot contain, but that pages use in them.
fn escape(url: &str) -> String {
    let mut escaped = String::with_capacity(url.len());
    for byte in url.bytes() {
        if byte.is_ascii_graphic() && !b"\"<>\\^`{|}".contains(&byte) {
            escaped.push(char::from(byte));
        } else {
            escaped.push_str(&format!("%{byte:02X}"));
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::{Target, resolve_reference};

    #[test]
    fn targets_have_host_port_and_path() {
        for (url, host, port, path) in [
            ("https://Example.org", "example.org", 443, "/"),
            ("http://example.org:8080/a?b=c", "example.org", 8080, "/a?b=c"),
            ("http://user:secret@127.0.0.1/", "127.0.0.1", 80, "/"),
            ("http://[::1]:81/", "::1", 81, "/"),
        ] {
            let target = Target::parse(url).unwrap();
            assert_eq!(
                (target.host.as_str(), target.port, target.path.as_str()),
                (host, port, path),
                "{url}"
            );
            assert!(!target.authority.contains('@'), "{url}");
        }
        for url in ["", "example.org", "/a", "ftp://example.org/", "file:///etc/passwd", "https://"] {
            assert!(Target::parse(url).is_err(), "{url}");
        }
    }

    #[test]
    fn references_are_relative_to_the_page() {
        let page = "https://example.org/news/today.html?id=1";
        for (reference, expected) in [
            ("https://images.example.org/a.png", Some("https://images.example.org/a.png")),
            ("//images.example.org/a.png", Some("https://images.example.org/a.png")),
            ("/a.png", Some("https://example.org/a.png")),
            ("a.png", Some("https://example.org/news/a.png")),
            ("?id=2", Some("https://example.org/news/today.html?id=2")),
            (" /Z\u{fc}rich see.png#top ", Some("https://example.org/Z%C3%BCrich%20see.png")),
            ("data:image/png;base64,AAAA", None),
            ("javascript:alert(1)", None),
        ] {
            assert_eq!(resolve_reference(page, reference).as_deref(), expected, "{reference}");
        }
        assert_eq!(
            resolve_reference("http://example.org", "a.png").as_deref(),
            Some("http://example.org/a.png")
        );
        assert_eq!(resolve_reference("not a URL", "a.png"), None);
    }
}
