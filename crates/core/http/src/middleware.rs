//! Middleware with small futures. A long poll keeps the futures of all middleware for minutes, and those of
//! `axum::middleware::from_fn` contain several copies of the request.

use std::convert::Infallible;

use axum::{Router, extract::Request, response::Response, routing::Route};
use futures_util::FutureExt as _;
use tower::{Service as _, layer::layer_fn, service_fn};

/// The handler of a route, with the middleware that was added before.
pub struct Next<'a>(&'a mut Route);

impl Next<'_> {
    /// Returns the future that handles a request. The handler starts when it is polled.
    pub fn run(self, request: Request) -> impl Future<Output = Response> + Send + use<> {
        self.0.call(request).map(|Ok(response)| response)
    }
}

/// Passes the requests of all routes through `middleware`. Its future should be made with combinators: an `async` block
/// has space for each future that it captures twice.
pub fn wrap<S, F>(
    router: Router<S>,
    middleware: impl Fn(Request, Next<'_>) -> F + Clone + Send + Sync + 'static,
) -> Router<S>
where
    S: Clone + Send + Sync + 'static,
    F: Future<Output = Response> + Send + 'static,
{
    router.layer(layer_fn(move |mut route: Route| {
        let middleware = middleware.clone();
        service_fn(move |request: Request| middleware(request, Next(&mut route)).map(Ok::<_, Infallible>))
    }))
}
