//! Security headers: pages load resources only from this server, run no inline scripts, and cannot be embedded in
//! frames.

use alphorn_config::urls::origin;
use http::{HeaderMap, HeaderName, HeaderValue, header};

const CROSS_ORIGIN_OPENER_POLICY: HeaderName = HeaderName::from_static("cross-origin-opener-policy");
const CROSS_ORIGIN_RESOURCE_POLICY: HeaderName = HeaderName::from_static("cross-origin-resource-policy");
const PERMISSIONS_POLICY: HeaderName = HeaderName::from_static("permissions-policy");

/// The client itself asks for camera, microphone and location. All other features are disabled.
const PERMISSIONS_POLICY_VALUE: &str = "camera=(self), microphone=(self), geolocation=(self), display-capture=(self), \
    publickey-credentials-get=(self), payment=(), usb=(), serial=(), bluetooth=(), midi=(), accelerometer=(), \
    gyroscope=(), magnetometer=(), browsing-topics=()";

/// Adds the security headers to a response.
pub(crate) fn add_security_headers(headers: &mut HeaderMap, nodes: &[String]) {
    let mut put =
        |name: HeaderName, value: &'static str| headers.insert(name, HeaderValue::from_static(value));
    put(header::X_CONTENT_TYPE_OPTIONS, "nosniff");
    put(header::REFERRER_POLICY, "no-referrer");
    put(header::X_FRAME_OPTIONS, "DENY");
    put(CROSS_ORIGIN_OPENER_POLICY, "same-origin");
    put(CROSS_ORIGIN_RESOURCE_POLICY, "same-origin");
    put(PERMISSIONS_POLICY, PERMISSIONS_POLICY_VALUE);
    if let Ok(policy) = HeaderValue::from_str(&content_security_policy(nodes)) {
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
    }
}

/// Returns the content security policy: no inline scripts or styles, WebAssembly for encryption, and requests only to
/// the nodes and sites.
pub(crate) fn content_security_policy(nodes: &[String]) -> String {
    let mut connect = String::from("'self'");
    for node in nodes.iter().filter_map(|node| origin(node)) {
        connect.push(' ');
        connect.push_str(&node);
        // The WebSockets of calls: `ws` for `http`, `wss` for `https`.
        connect.push_str(&node.replacen("http", " ws", 1));
    }
    format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; font-src 'self'; \
         img-src 'self' blob:; media-src 'self' blob:; connect-src {connect}; worker-src 'self'; \
         manifest-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'"
    )
}
