//! The proxy and the root certificates of all outgoing requests.

use alphorn_egress::{EgressError, Proxy};
use anyhow::Context as _;
use rustls_pki_types::CertificateDer;

use crate::Config;

/// The domain of the gateway with which Element's apps are built.
const ELEMENT_GATEWAY: &str = "matrix.org";

/// Makes all clients of this process use the organisation's proxy and root certificates. The configuration is valid.
pub fn set_network(config: &Config, push_services: &[String]) {
    alphorn_egress::set_network(
        proxy(config, push_services).ok().flatten(),
        organisation_roots(config).unwrap_or_default(),
    );
}

/// Returns the proxy. It may look up the hosts of `push_services`.
pub fn proxy(Config { egress, .. }: &Config, push_services: &[String]) -> Result<Option<Proxy>, EgressError> {
    let trusted = [&egress.proxy_resolves[..], push_services, &[ELEMENT_GATEWAY.to_owned()]].concat();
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
