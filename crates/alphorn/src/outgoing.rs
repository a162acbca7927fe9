//! The clients for requests to other servers.

use std::sync::Arc;
use std::time::Duration;

use alphorn_client_media::LinkPreviews;
use alphorn_egress::{Destinations, Egress};
use anyhow::Context as _;

use crate::config::Config;

/// The timeout of requests to push gateways.
const PUSH_TIMEOUT: Duration = Duration::from_secs(30);

/// Creates the client for push gateways.
pub(crate) fn push_client(config: &Config) -> anyhow::Result<Egress> {
    let destinations = match config.egress.allow_private_addresses {
        true => Destinations::All,
        false => Destinations::Public { internal_hosts: Vec::new() },
    };
    Egress::new(destinations, PUSH_TIMEOUT, trusted_authorities(config)?.as_deref())
        .context("cannot create the HTTP client for other servers")
}

/// Creates the client for link previews. `egress.allow_private_addresses` does not apply to it, because the URLs are
/// chosen by users, and the responses are shown to them.
pub(crate) fn link_previews(config: &Config) -> anyhow::Result<Arc<LinkPreviews>> {
    let internal_hosts = config.link_previews.internal_hosts.clone();
    LinkPreviews::new(internal_hosts, trusted_authorities(config)?.as_deref())
        .map(Arc::new)
        .context("cannot create the HTTP client for link previews")
}

/// Reads the certificate authorities that the administrator trusts additionally.
pub(crate) fn trusted_authorities(config: &Config) -> anyhow::Result<Option<Vec<u8>>> {
    let Some(path) = &config.federation.trusted_ca_file else { return Ok(None) };
    let read = std::fs::read(path);
    read.map(Some).with_context(|| format!("cannot read trusted_ca_file {}", path.display()))
}
