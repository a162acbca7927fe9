//! User directory, presence, OpenID and mutual rooms. Specification: Client-Server API, "User Directory", "Presence",
//! "OpenID", "Mutual Rooms".

mod colleague_changes;
mod colleagues;
mod fingerprint;
mod mutual_rooms;
mod openid;
mod presence;
mod remote;
mod search;
mod site_people;

use axum::Extension;
use axum::routing::{get, post};

use crate::versioned_routes::RouteBuilder;

pub(crate) use remote::remote_profile;
pub(crate) use search::is_visible;
pub use site_people::copy_site_people;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    let pages = Extension(colleagues::PageCache::default());

    routes
        .v3("/user_directory/search", post(search::post))
        .v1("/mutual_rooms", get(mutual_rooms::get))
        .v3("/presence/{user}/status", get(presence::get).put(presence::put))
        .v3("/user/{user}/openid/request_token", post(openid::request))
        .at("/_matrix/federation/v1/openid/userinfo", get(openid::userinfo))
        .at("/_alphorn/v1/people", get(colleagues::get).layer(pages.clone()))
        .at("/_alphorn/v1/people/changes", get(colleague_changes::get).layer(pages))
        .at(site_people::PATH, get(site_people::changes))
}
