//! Answers several reads in one response. Each passes through its own route, with the caller's credentials, so it returns
//! exactly what a request of its own would.

use axum::{Router, body::Body, extract::OriginalUri};
use http::{Request, StatusCode, Uri, header, request::Parts};
use serde_json::value::RawValue;
use tower::Service as _;

/// A larger response is left out.
const RESPONSE_BYTES_MAX: usize = 64 << 10;

/// Marks a request that is part of another, which has waited for its turn.
#[derive(Clone, Copy)]
pub(crate) struct Bundled;

/// Returns the status and the JSON body of `GET path`, if it has succeeded or found nothing.
pub async fn read(api: &Router, outer: &Parts, path: &str) -> Option<(u16, Box<RawValue>)> {
    let mut uri = outer.uri.clone().into_parts();
    uri.path_and_query = Some(path.parse().ok()?);

    let mut parts = outer.clone();
    parts.uri = Uri::from_parts(uri).ok()?;
    parts.headers.remove(header::ACCEPT_ENCODING);
    parts.extensions.remove::<OriginalUri>();
    parts.extensions.insert(Bundled);

    let Ok(response) = api.clone().call(Request::from_parts(parts, Body::empty())).await;
    let status =
        Some(response.status()).filter(|status| [StatusCode::OK, StatusCode::NOT_FOUND].contains(status))?;
    let body = axum::body::to_bytes(response.into_body(), RESPONSE_BYTES_MAX).await.ok()?;
    Some((status.as_u16(), serde_json::from_slice(&body).ok()?))
}
