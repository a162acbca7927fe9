//! Layer 4: `/sync` and sliding sync, with which clients receive new events, receipts, typing notifications, presence,
//! account data and to-device messages. Both use one long poll and one context; what only one of them needs is in its
//! folder.

mod account_data;
mod attempt;
mod classic;
mod contacts;
mod context;
mod continuations;
mod encryption;
mod feed;
mod first_response;
mod heroes;
mod ignored_invites;
mod long_poll;
mod presence;
mod receipt_feeds;
mod receipts;
mod sliding;
mod sticky;
mod to_device;
mod typing;
mod unread;

use std::sync::Arc;

use alphorn_http::App;
use axum::Router;

pub use sliding::Connections;

/// Returns the routes of this package.
pub fn routes(connections: &Connections) -> Router<App> {
    let polls = Arc::<long_poll::Polls>::default();
    first_response::compressed(classic::routes(Arc::clone(&polls)).merge(sliding::routes(connections, polls)))
}
