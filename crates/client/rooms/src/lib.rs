//! Layer 4: the Client-Server API of rooms. One endpoint is one file; code that endpoints share is in files next to
//! them, named by subject.

mod access;
mod create;
mod direct;
mod directory;
mod history;
mod invite_permission;
mod legacy;
mod membership;
mod peek;
mod receipts;
mod relations;
mod reports;
mod resolve;
mod search;
mod self_destruct;
mod send;
mod spaces;
mod state_content;
mod summary;
mod upgrade;

use alphorn_http::App;
use axum::{Extension, Router, routing::post};

pub use self_destruct::redact_expired_messages;

/// Returns the routes of this package. Clients from before version 1.1 of the specification use the prefix `r0` for the
/// same requests.
pub fn routes() -> Router<App> {
    let spaces = Router::new()
        .nest("/_matrix/client/v1", spaces::routes_v1())
        .nest("/_matrix/client/unstable", spaces::routes_unstable())
        .layer(Extension(spaces::RemoteSpaces::default()));
    Router::new()
        .nest("/_matrix/client/v3", routes_v3())
        .nest("/_matrix/client/r0", routes_v3())
        .nest("/_matrix/client/v1", routes_v1())
        .nest("/_matrix/federation/v1", directory::routes_federation().merge(spaces::routes_federation()))
        .route("/_alphorn/v1/rooms/{room_id}/entitlements", post(history::entitlements::post))
        .merge(spaces)
        .merge(send::message_routes())
        .merge(send::delayed::routes())
}

fn routes_v3() -> Router<App> {
    Router::new()
        .merge(create::routes())
        .merge(membership::routes())
        .merge(send::routes())
        .merge(directory::routes())
        .merge(history::routes())
        .merge(legacy::routes())
        .merge(peek::routes())
        .merge(receipts::routes())
        .merge(reports::routes())
        .merge(search::routes())
        .merge(upgrade::routes())
}

fn routes_v1() -> Router<App> {
    Router::new().merge(history::routes_v1()).merge(relations::routes_v1())
}
