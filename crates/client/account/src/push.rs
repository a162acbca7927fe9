//! Push: rules and pushers. Specification: Client-Server API, "Push Notifications".

mod notifications;
mod own_addresses;
mod pushers;
mod rules;
mod ruleset;
mod web_push;

use axum::routing::{get, post};

use crate::versioned_routes::RouteBuilder;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    let rule = || get(rules::one).put(rules::put).delete(rules::delete);
    let incomplete = || get(rules::invalid_path).put(rules::invalid_path).delete(rules::invalid_path);
    routes
        .v3("/pushrules/", get(rules::all).put(rules::invalid_path))
        .v3("/pushrules/global", incomplete())
        .v3("/pushrules/global/{kind}", incomplete())
        .v3("/pushrules/global/{kind}/{rule}/{attribute}", incomplete())
        .v3("/pushrules/{scope}/", incomplete())
        .v3("/pushrules/{scope}/{kind}/{rule}", incomplete())
        .v3("/pushrules/global/", get(rules::global))
        .v3("/pushrules/global/{kind}/", get(rules::of_kind).put(rules::without_id))
        .v3("/pushrules/global/{kind}/{rule}", rule())
        .v3("/pushrules/global/{kind}/{rule}/enabled", get(rules::enabled).put(rules::enable))
        .v3("/pushrules/global/{kind}/{rule}/actions", get(rules::actions).put(rules::set_actions))
        .v3("/pushers", get(pushers::get))
        .v3("/pushers/set", post(pushers::set))
        .at("/_matrix/client/unstable/io.alphorn.webpush/pushers/ack", post(web_push::activate))
        .v3("/notifications", get(notifications::get))
}
