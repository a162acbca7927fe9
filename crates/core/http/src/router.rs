//! Middleware for all routes: CORS, 404 and 405, client address, tracing span.

use std::{
    panic::AssertUnwindSafe,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use alphorn_engine::budget::Caller;
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    Router,
    extract::{MatchedPath, Request},
    response::{IntoResponse as _, Response},
};
use futures_util::{FutureExt as _, future::Either};
use http::{HeaderName, HeaderValue, Method, StatusCode, header};
use tracing::{Instrument as _, Span};

use crate::{
    ApiError, App, PeerAddr, admin_contact,
    middleware::{self, Next},
    response_memory::{self, ResponseMemory},
};

/// Adds the middleware to the routes. `observe` sees each request, and its result sees the response. That is cheaper than a
/// further layer, which axum copies for each request.
pub fn with_middleware<F: FnOnce(&Response) + Send + 'static>(
    routes: Router<App>,
    app: App,
    observe: impl Fn(&Request) -> F + Clone + Send + Sync + 'static,
) -> Router {
    let routes = routes.fallback(unrecognised_endpoint).method_not_allowed_fallback(method_not_allowed);
    let state = Arc::new((app.clone(), response_memory::new()));
    let routes = middleware::wrap(routes, move |request, next| {
        let span = request_span(&request);
        let finish = observe(&request);
        let response = if request.method() == Method::OPTIONS {
            Either::Left(std::future::ready(StatusCode::NO_CONTENT.into_response()))
        } else {
            Either::Right(handle(Arc::clone(&state), request, next))
        };
        let response = response.map(move |response| {
            finish(&response);
            add_cors_headers(response)
        });
        response.instrument(span)
    });
    routes.with_state(app)
}

/// Marks the log lines of one request. It has the route instead of the path, which can contain names and secrets.
fn request_span(request: &Request) -> Span {
    static NEXT_ID: AtomicU64 = AtomicU64::new(1);

    let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
    let route = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    // A span of a lower level would be missing from a log that has only warnings.
    tracing::error_span!("request", id, method = request.method().as_str(), route)
}

async fn unrecognised_endpoint() -> Response {
    ApiError(Refusal::new(ErrorCode::Unrecognized, "unrecognised endpoint")).into_response()
}

async fn method_not_allowed() -> Response {
    let refusal = Refusal::new(ErrorCode::Unrecognized, "method not allowed").with_status(405);
    ApiError(refusal).into_response()
}

/// Runs a handler. A panic fails only this request.
fn handle(
    state: Arc<(App, ResponseMemory)>,
    request: Request,
    next: Next<'_>,
) -> impl Future<Output = Response> + Send + use<> {
    let client_address = PeerAddr::of(request.extensions());
    let response = next.run(request).then(move |response| {
        Box::pin(async move {
            let (app, memory) = &*state;
            response_memory::count(memory, admin_contact::add(app, response).await).await
        })
    });
    let panicked = |_| ApiError(Refusal::internal()).into_response();
    let response = AssertUnwindSafe(Caller::scope(client_address.ip(), response)).catch_unwind();
    response.map(move |response| response.unwrap_or_else(panicked))
}

/// Adds CORS headers, because web clients run on any origin. Specification: Client-Server API, "Web Browser Clients".
fn add_cors_headers(mut response: Response) -> Response {
    const CORS_HEADERS: [(HeaderName, HeaderValue); 4] = [
        (header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*")),
        (
            header::ACCESS_CONTROL_ALLOW_METHODS,
            HeaderValue::from_static("GET, POST, PUT, DELETE, OPTIONS, PATCH, HEAD"),
        ),
        (
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            HeaderValue::from_static(
                "X-Requested-With, Content-Type, Authorization, Date, If-Match, If-None-Match",
            ),
        ),
        (
            header::ACCESS_CONTROL_EXPOSE_HEADERS,
            HeaderValue::from_static("ETag, Retry-After, Content-Disposition, Date"),
        ),
    ];
    // The listener adds further headers. Without this, the map would grow twice.
    response.headers_mut().reserve(10);
    for (name, value) in CORS_HEADERS {
        response.headers_mut().insert(name, value);
    }
    response
}
