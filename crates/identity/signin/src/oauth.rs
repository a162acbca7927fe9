//! The OAuth 2.0 API without its pages. Specification: Client-Server API, "OAuth 2.0 API".

pub(crate) mod authorize;
mod clients;
mod error;
mod id_token;
mod metadata;
mod origins;
mod refresh;
mod token;

use alphorn_http::App;
use axum::{
    Router,
    routing::{get, post},
};

use crate::form::Fields;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/oauth2/register", post(clients::register))
        .route("/oauth2/device", post(token::request_for_device))
        .route("/oauth2/revoke", post(token::revoke))
}

pub(crate) fn token_routes() -> Router<App> {
    Router::new()
        .route("/_matrix/client/v1/auth_metadata", get(metadata::get))
        .route("/_matrix/client/unstable/org.matrix.msc2965/auth_metadata", get(metadata::get))
        .route("/_matrix/client/unstable/org.matrix.msc2965/auth_issuer", get(metadata::issuer))
        .route("/.well-known/oauth-authorization-server", get(metadata::get))
        .route("/.well-known/openid-configuration", get(metadata::get))
        .route("/oauth2/keys", get(id_token::keys))
        .route("/oauth2/token", post(token::post))
}

/// Parses bytes as a client's metadata and as an authorization request, for the fuzzer. Returns the redirect URIs that
/// would be accepted.
#[must_use]
pub fn check_untrusted(bytes: &[u8]) -> Vec<String> {
    let fields = Fields::parse(bytes);
    let scope = clients::Client::web().access("", fields.text("scope"));
    let legacy = scope.ok().and_then(|_| authorize::legacy_redirect(fields.text("redirectUrl")));
    clients::Client::from_metadata(bytes)
        .map(|client| client.redirect_uris)
        .unwrap_or_default()
        .into_iter()
        .chain(legacy)
        .collect()
}
