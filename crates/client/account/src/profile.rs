//! Profiles. Specification: Client-Server API, "Profiles"; Server-Server API, "Querying for information".

mod change;
mod get;
mod remote;

use axum::{Extension, routing::get};

use crate::versioned_routes::RouteBuilder;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    let known = Extension(remote::KnownProfiles::default());
    let field = || get(get::field).layer(known.clone()).put(change::put).delete(change::delete);
    routes
        .v3("/profile/{user}", get(get::all).layer(known.clone()))
        .v3("/profile/{user}/{key}", field())
        // The unstable path of extended profiles.
        .at("/_matrix/client/unstable/uk.tcpip.msc4133/profile/{user}/{key}", field())
        .at("/_matrix/federation/v1/query/profile", get(get::for_server))
}
