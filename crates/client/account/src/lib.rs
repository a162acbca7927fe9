//! Layer 4: the part of the Client-Server API that concerns accounts: server capabilities, registration and sessions,
//! devices, profiles, account data, push rules. Each endpoint is one file.

mod account;
mod account_data_routes;
mod devices;
mod moderation;
mod moved;
mod profile;
mod push;
mod registration;
mod server;
mod session;
mod short_lived_tokens;
mod users;
mod versioned_routes;

use alphorn_http::App;
use axum::{Extension, Router};

use short_lived_tokens::ShortLivedTokens;
use versioned_routes::RouteBuilder;

pub use users::copy_site_people;

/// Returns the routes of this package.
pub fn routes() -> Router<App> {
    [
        server::add_routes,
        registration::add_routes,
        session::add_routes,
        devices::add_routes,
        account::add_routes,
        profile::add_routes,
        account_data_routes::add_routes,
        push::add_routes,
        users::add_routes,
        moderation::add_routes,
    ]
    .into_iter()
    .fold(RouteBuilder::default(), |routes, add| add(routes))
    .into_router()
    .layer(Extension(ShortLivedTokens::default()))
}
