//! Starts to copy what clients need from other servers: files, and the people of other sites.

use std::sync::Arc;
use std::time::Duration;

use alphorn_client_account::copy_site_people;
use alphorn_client_media::{RemoteMedia, RemoteMediaLimits, copy_site_avatars};
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::budget::Rate;
use alphorn_host::node::Node;
use alphorn_http::App;
use anyhow::Context as _;
use axum::{Extension, Router};

/// The rate limits of what a client asks other servers, and of what a server that is not a site asks this one.
pub(crate) const RATES: [(&str, Rate); 8] = [
    ("remote query", Rate { per_second: 10.0, burst: 500.0 }),
    ("remote media", Rate { per_second: 10.0, burst: 1_000.0 }),
    ("remote media bytes", Rate { per_second: 2_097_152.0, burst: 1_073_741_824.0 }),
    ("remote one-time keys", Rate { per_second: 1.0 / 14_400.0, burst: 20.0 }),
    ("one-time keys for sites", Rate { per_second: 1.0 / 60.0, burst: 100.0 }),
    ("to-device bytes on slow link", Rate { per_second: 100.0, burst: 524_288.0 }),
    ("query of server", Rate { per_second: 20.0, burst: 500.0 }),
    ("media of server", Rate { per_second: 20.0, burst: 1_000.0 }),
];
/// How long the location of a file may take to respond.
const REDIRECT_TIMEOUT: Duration = Duration::from_secs(30);

/// Starts the background tasks if federation is enabled, and returns the routes of media.
pub(crate) fn start(node: &Node, app: &App) -> anyhow::Result<Router<App>> {
    let (config, media) = (&node.config, Arc::clone(&node.media));
    let routes = alphorn_client_media::routes(Arc::clone(&media));
    if app.federation().is_none() {
        return Ok(routes);
    }
    // `egress.allow_private_addresses` does not apply: other servers choose the URLs, and users see the responses.
    let public = Destinations::Public { internal_hosts: Vec::new() };
    let egress = Egress::new(public, REDIRECT_TIMEOUT, node.trusted_authorities.as_deref())
        .context("cannot create the HTTP client for files of other servers")?;
    let limits = RemoteMediaLimits {
        file_bytes_max: config.limits.max_remote_file_bytes,
        cache_bytes_max: config.limits.max_remote_media_bytes,
    };
    let remote = Arc::new(RemoteMedia::new(media, egress, limits));
    let (task_app, task_remote) = (app.clone(), Arc::clone(&remote));
    node.start_on_one_node("site-people", move |_| {
        let (people, avatars) = (
            copy_site_people(task_app.clone()),
            copy_site_avatars(task_app.clone(), Arc::clone(&task_remote)),
        );
        async move {
            tokio::join!(people, avatars);
        }
    });
    Ok(routes.layer(Extension(remote)))
}
