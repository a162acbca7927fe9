//! Registers endpoints under all versions of the API that clients use.

use alphorn_http::App;
use axum::{Router, routing::MethodRouter};

/// Builds the routes.
#[derive(Default)]
pub(crate) struct RouteBuilder(Router<App>);

impl RouteBuilder {
    /// Adds an endpoint from before version 1.1 of the specification. Older clients use the prefix `r0`.
    pub(crate) fn v3(self, path: &str, methods: MethodRouter<App>) -> Self {
        self.at(&format!("/_matrix/client/r0{path}"), methods.clone())
            .at(&format!("/_matrix/client/v3{path}"), methods)
    }

    /// Adds an endpoint with the prefix `v1`.
    pub(crate) fn v1(self, path: &str, methods: MethodRouter<App>) -> Self {
        self.at(&format!("/_matrix/client/v1{path}"), methods)
    }

    /// Adds an endpoint with a full path.
    pub(crate) fn at(self, path: &str, methods: MethodRouter<App>) -> Self {
        Self(self.0.route(path, methods))
    }

    pub(crate) fn into_router(self) -> Router<App> {
        self.0
    }
}
