//! Layer 4: the Client-Server API of end-to-end encryption. The server stores public keys, returns each one-time key
//! once, delivers messages between devices, and stores data that clients have encrypted for themselves. It never has a
//! secret key. Each endpoint is one file. Specification: Client-Server API, "End-to-End Encryption", "Send-to-Device
//! messaging".

mod backup;
mod dehydrated;
mod keys;
mod recovery;
mod send_to_device;

use std::sync::Arc;

use alphorn_engine::signed_json;
use alphorn_http::{
    App,
    federation::{Edu, EduReceiver},
};
use alphorn_model::OwnedServerName;
use axum::{Router, routing::put};
use futures_util::FutureExt as _;

pub use keys::RemoteDeviceLists;

/// Returns the receiver of the EDUs about encryption. It ignores others.
#[must_use]
pub fn edu_receiver(app: App) -> EduReceiver {
    Arc::new(move |origin: OwnedServerName, edus: Vec<Edu>| {
        let app = app.clone();
        async move {
            // A client that receives a message looks for the sender's device.
            keys::remote_updates::receive(&app, &origin, &edus).await?;
            send_to_device::remote::receive(&app, &origin, &edus).await
        }
        .boxed()
    })
}

/// Returns the routes of this package.
pub fn routes() -> Router<App> {
    Router::new()
        .merge(keys::routes())
        .merge(keys::federation_routes())
        .merge(backup::routes())
        .merge(dehydrated::routes())
        .merge(recovery::routes())
        .route("/_matrix/client/v3/sendToDevice/{kind}/{transaction}", put(send_to_device::send))
        .route("/_matrix/client/r0/sendToDevice/{kind}/{transaction}", put(send_to_device::send))
}
