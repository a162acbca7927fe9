//! Versions, capabilities and settings of the server.

mod capabilities;
mod retention;
mod versions;
mod well_known;

use axum::routing::get;

use crate::versioned_routes::RouteBuilder;

pub(crate) use well_known::client_config;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    routes
        .at("/_matrix/client/versions", get(versions::get))
        .at("/.well-known/matrix/client", get(well_known::get))
        .v3("/capabilities", get(capabilities::get))
        .at("/_matrix/client/unstable/org.matrix.msc1763/retention/configuration", get(retention::get))
}
