//! The clients for requests to other servers.

use std::sync::Arc;
use std::time::Duration;

use alphorn_client_media::LinkPreviews;
use alphorn_egress::{Destinations, Egress, EgressError, Proxy};
use anyhow::Context as _;
use rustls_pki_types::CertificateDer;

use crate::config::Config;

/// The timeout of requests to push gateways.
const PUSH_TIMEOUT: Duration = Duration::from_secs(30);

/// The domain of the gateway with which Element's apps are built.
const ELEMENT_GATEWAY: &str = "matrix.org";

/// Makes all clients of this process use the organisation's proxy and root certificates. The configuration is valid.
pub(crate) fn set_network(config: &Config) {
    alphorn_egress::set_network(proxy(config).ok().flatten(), organisation_roots(config).unwrap_or_default());
}

pub(crate) fn proxy(Config { egress, push, .. }: &Config) -> Result<Option<Proxy>, EgressError> {
    let trusted = [&egress.proxy_resolves[..], &push.services, &[ELEMENT_GATEWAY.to_owned()]].concat();
    egress
        .proxy
        .as_ref()
        .map(|url| Proxy::new(url.reveal(), egress.proxy_exceptions.clone(), trusted))
        .transpose()
}

pub(crate) fn organisation_roots(config: &Config) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let Some(path) = &config.egress.ca_file else { return Ok(Vec::new()) };
    let file = std::fs::read(path).with_context(|| format!("{} cannot be read", path.display()))?;
    Ok(alphorn_egress::parse_roots(&file)?)
}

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
