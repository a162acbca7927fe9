//! Headers of all responses.

use alphorn_config::Tls;
use axum::response::Response;
use http::{HeaderMap, HeaderValue, header};

/// Returns the value of `Strict-Transport-Security`, if enabled: see [`Tls::strict_transport_seconds`].
pub(super) fn strict_transport(tls: &Tls) -> Option<HeaderValue> {
    let is_enabled = (tls.cert_file.is_some() || tls.acme.enabled) && tls.strict_transport_seconds > 0;
    let value = format!("max-age={}", tls.strict_transport_seconds);
    is_enabled.then(|| HeaderValue::from_str(&value).ok()).flatten()
}

/// Returns true if a request was sent to `localhost`. Browsers would apply `Strict-Transport-Security` to all programs
/// on the user's machine.
pub(super) fn is_to_localhost(uri: &http::Uri, headers: &HeaderMap) -> bool {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).or_else(|| uri.host());
    let host = host.unwrap_or_default();
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    name.eq_ignore_ascii_case("localhost") || name.to_ascii_lowercase().ends_with(".localhost")
}

/// Adds missing headers. Responses without `Cache-Control` must not be cached.
pub(super) fn complete(response: &mut Response, strict_transport: Option<&HeaderValue>) {
    let headers = response.headers_mut();
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if let Some(value) = strict_transport {
        headers.insert(header::STRICT_TRANSPORT_SECURITY, value.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strict_transport_requires_a_configured_certificate() {
        let private = Tls::default();
        assert_eq!(strict_transport(&private), None);
        let own = Tls { cert_file: Some("cert.pem".into()), ..Tls::default() };
        assert_eq!(strict_transport(&own).unwrap(), "max-age=31536000");
        assert_eq!(strict_transport(&Tls { strict_transport_seconds: 0, ..own }), None);
    }

    #[test]
    fn localhost_is_recognised_with_and_without_a_port() {
        let is_local = |host: &str| {
            let headers = HeaderMap::from_iter([(header::HOST, HeaderValue::from_str(host).unwrap())]);
            is_to_localhost(&http::Uri::from_static("/"), &headers)
        };
        assert!(is_local("localhost") && is_local("LocalHost:8448") && is_local("a.localhost"));
        assert!(!is_local("example.org") && !is_local("localhost.example.org:443") && !is_local(""));
        assert!(is_to_localhost(&http::Uri::from_static("https://localhost/x"), &HeaderMap::new()));
    }
}
