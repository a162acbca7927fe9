//! URLs as operators write them.

use std::net::IpAddr;

/// Returns true for a URL with a scheme and a host, and without a query.
pub fn is_base_url(url: &str) -> bool {
    url.trim().parse::<http::Uri>().is_ok_and(|uri| {
        matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some() && uri.query().is_none()
    })
}

/// Returns the origin of a URL, `https://host:port`, or `None` if it contains characters that could end a directive of a header.
#[must_use]
pub fn origin(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let is_allowed = |character: char| {
        character.is_ascii_alphanumeric() || matches!(character, '.' | '-' | ':' | '[' | ']')
    };
    let is_valid =
        matches!(scheme, "http" | "https") && !authority.is_empty() && authority.chars().all(is_allowed);
    is_valid.then(|| format!("{scheme}://{authority}"))
}

/// Returns true for a URL with TLS, or on loopback.
#[must_use]
pub fn is_secure(url: &str) -> bool {
    let Ok(uri) = url.parse::<http::Uri>() else { return false };
    let Some(host) = uri.host().map(|host| host.trim_matches(['[', ']'])) else { return false };
    let is_loopback = host.eq_ignore_ascii_case("localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    uri.scheme_str() == Some("https") || (uri.scheme_str() == Some("http") && is_loopback)
}
