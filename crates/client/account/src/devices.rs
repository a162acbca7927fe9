//! Devices. Specification: Client-Server API, "Device Management".

mod delete;
mod get;
mod rename;

use axum::routing::{get, post};

use crate::versioned_routes::RouteBuilder;

pub(crate) use rename::shorten_name;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    routes
        .v3("/devices", get(get::list))
        .v3("/devices/{device}", get(get::one).put(rename::put).delete(delete::one))
        .v3("/delete_devices", post(delete::many))
}
