//! Layer 4: the Client-Server API of media. Files are streamed in both directions, and are durable before the log
//! refers to them. Each endpoint is one file.
//! Specification: Client-Server API, "Content repository"; Server-Server API, "Content Repository".

mod config;
mod copy;
mod create;
mod download;
mod for_server;
mod garbage_collect;
pub mod link_previews;
mod lookup;
pub mod multipart;
mod preview_url;
mod range;
mod remote;
mod residency;
mod response;
mod store_upload;
mod thumbnail;
mod unauthenticated;
mod upload;
mod upload_parts;
mod upload_reserved;

use std::sync::Arc;

use alphorn_http::App;
use alphorn_media::MediaRepository;
use axum::{
    Extension, Router,
    routing::{get, post, put},
};

pub use garbage_collect::{GarbageReport, collect_garbage_in_shard, collect_garbage_regularly};
pub use link_previews::LinkPreviews;
pub use remote::{RemoteMedia, RemoteMediaLimits, copy_site_avatars};

/// The extractor for the media repository.
type Repository = Extension<Arc<MediaRepository>>;

/// The extractor for the files of other servers. It is missing if federation is disabled.
type Remote = Option<Extension<Arc<RemoteMedia>>>;

/// Returns the routes of this package. With a layer of the extension `Arc<RemoteMedia>`, they also serve the files of other
/// servers.
pub fn routes(media: Arc<MediaRepository>) -> Router<App> {
    const CURRENT: &str = "/_matrix/client/v1/media";
    let current = Router::new()
        .route(&format!("{CURRENT}/config"), get(config::config))
        .route(&format!("{CURRENT}/download/{{server}}/{{id}}"), get(download::download))
        .route(&format!("{CURRENT}/download/{{server}}/{{id}}/{{name}}"), get(download::download_named))
        .route(&format!("{CURRENT}/thumbnail/{{server}}/{{id}}"), get(thumbnail::thumbnail))
        .route("/_matrix/federation/v1/media/download/{id}", get(for_server::download))
        .route("/_matrix/federation/v1/media/thumbnail/{id}", get(for_server::thumbnail))
        .route("/_matrix/media/unstable/io.alphorn/upload/part", post(upload_parts::store_part))
        .route("/_matrix/media/unstable/io.alphorn/upload/join", post(upload_parts::join))
        .route("/_matrix/media/unstable/io.alphorn/copy/{server}/{id}", post(copy::copy))
        .route("/_matrix/media/v1/create", post(create::create));
    ["/_matrix/media/v3", "/_matrix/media/r0", "/_matrix/media/v1"]
        .into_iter()
        .map(legacy_routes)
        .fold(current, Router::merge)
        .layer(Extension(media))
}

/// Returns the route of link previews.
pub fn link_preview_routes(media: Arc<MediaRepository>, previews: Arc<LinkPreviews>) -> Router<App> {
    Router::new()
        .route("/_matrix/client/v1/media/preview_url", get(preview_url::preview_url))
        .route("/_matrix/media/v3/preview_url", get(preview_url::preview_url))
        .layer(Extension(media))
        .layer(Extension(previews))
}

/// The paths of media before it required authentication. Uploads still use them.
fn legacy_routes(base: &str) -> Router<App> {
    Router::new()
        .route(&format!("{base}/upload"), post(upload::upload))
        .route(&format!("{base}/upload/{{server}}/{{id}}"), put(upload_reserved::upload))
        .route(&format!("{base}/config"), get(config::config))
        .route(&format!("{base}/download/{{server}}/{{id}}"), get(unauthenticated::download))
        .route(&format!("{base}/download/{{server}}/{{id}}/{{name}}"), get(unauthenticated::download_named))
        .route(&format!("{base}/thumbnail/{{server}}/{{id}}"), get(unauthenticated::thumbnail))
}
