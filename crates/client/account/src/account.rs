//! Passwords and deactivation. Specification: Client-Server API, "Account management".

mod deactivate;
mod password;

use axum::routing::post;

use crate::versioned_routes::RouteBuilder;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    routes.v3("/account/password", post(password::post)).v3("/account/deactivate", post(deactivate::post))
}
