//! `/keys/…`: publishing, querying and claiming the keys of devices.

mod bundle;
mod changes;
mod claim;
mod cross_signing;
mod device_signing_upload;
mod query;
mod remote_lists;
mod remote_query;
mod remote_repair;
pub(crate) mod remote_updates;
mod shared_keys;
mod signatures_upload;
mod upload;
mod user_devices;

use alphorn_http::App;
use axum::{
    Extension, Router,
    routing::{get, post},
};

pub(crate) use bundle::KeyBundleBody;
pub use remote_repair::RemoteDeviceLists;

pub(crate) fn federation_routes() -> Router<App> {
    Router::new()
        .route("/_matrix/federation/v1/user/devices/{user_id}", get(user_devices::get))
        .route("/_matrix/federation/v1/user/keys/query", post(query::query_for_server))
        .route("/_matrix/federation/v1/user/keys/claim", post(claim::claim_for_server))
}

pub(crate) fn routes() -> Router<App> {
    let query = post(query::query).layer(Extension(shared_keys::SharedKeys::default()));
    let routes_below = |base: &str| {
        Router::new()
            .route(&format!("{base}/keys/upload"), post(upload::upload))
            .route(&format!("{base}/keys/query"), query.clone())
            .route(&format!("{base}/keys/claim"), post(claim::claim))
            .route(&format!("{base}/keys/changes"), get(changes::changes))
            .route(&format!("{base}/keys/device_signing/upload"), post(device_signing_upload::upload))
            .route(&format!("{base}/keys/signatures/upload"), post(signatures_upload::upload))
    };
    routes_below("/_matrix/client/v3")
        .merge(routes_below("/_matrix/client/r0"))
        // Clients from before version 1.1 of the specification use the unstable prefix for cross-signing.
        .route("/_matrix/client/unstable/keys/device_signing/upload", post(device_signing_upload::upload))
        .route("/_matrix/client/unstable/keys/signatures/upload", post(signatures_upload::upload))
}
