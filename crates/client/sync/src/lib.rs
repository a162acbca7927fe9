//! Layer 4: `/sync` and sliding sync, with which clients receive new events, receipts, typing notifications, presence,
//! account data and to-device messages. Both use one long poll and one context; what only one of them needs is in its
//! folder.

mod account_data;
mod classic;
mod context;
mod encryption;
mod ephemeral;
mod first_response;
mod heroes;
mod ignored_invites;
mod long_poll;
mod presence;
mod sliding;
mod sticky;
mod to_device;
mod unread;

use alphorn_http::App;
use axum::Router;

pub use sliding::Connections;

/// Returns the routes of this package.
pub fn routes(connections: &Connections) -> Router<App> {
    first_response::compressed(classic::routes().merge(sliding::routes(connections)))
}
