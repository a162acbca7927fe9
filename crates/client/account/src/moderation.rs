//! Account moderation by administrators. Specification: Client-Server API, "Server Administration", "Account
//! moderation".

mod lock_and_suspend;
mod whois;

use axum::routing::get;

use crate::versioned_routes::RouteBuilder;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    routes
        .v3("/admin/whois/{user}", get(whois::get))
        .v1("/admin/lock/{user}", get(lock_and_suspend::locked).put(lock_and_suspend::lock))
        .v1("/admin/suspend/{user}", get(lock_and_suspend::suspended).put(lock_and_suspend::suspend))
}
