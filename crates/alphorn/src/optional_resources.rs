//! Browsers log every 404 as an error, so the web client marks requests for resources that often do not exist.

use alphorn_http::middleware;
use axum::{Router, body::Body, extract::Request, response::Response};
use futures_util::FutureExt as _;
use http::{Method, StatusCode, header};

const QUERY: &str = "io.alphorn.optional=true";

/// Responds to such requests with 204 instead of 404.
pub(crate) fn without_not_found(routes: Router) -> Router {
    middleware::wrap(routes, |request: Request, next| {
        let is_optional = request.method() == Method::GET && request.uri().query() == Some(QUERY);
        next.run(request).map(move |response| {
            if !is_optional || response.status() != StatusCode::NOT_FOUND {
                return response;
            }
            let (mut head, _) = response.into_parts();
            head.status = StatusCode::NO_CONTENT;
            head.headers.remove(header::CONTENT_LENGTH);
            Response::from_parts(head, Body::empty())
        })
    })
}
