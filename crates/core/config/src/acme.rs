//! The section `tls.acme`, and the names for which it requests a certificate.

use std::net::IpAddr;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Certificates from Let's Encrypt or another authority with ACME (RFC 8555): see docs/install/lets-encrypt.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Acme {
    /// Obtain and renew a certificate for the host names of `public_base_url` and `cluster.node_url`. This accepts the
    /// authority's terms of service.
    pub enabled: bool,
    /// URL of the authority's ACME directory.
    pub directory_url: String,
    /// Additional host names in the certificate.
    pub extra_names: Vec<String>,
    /// Address that answers the authority's challenges and redirects browsers to `public_base_url`. The authority
    /// connects to port 80 of each host name.
    pub listen: String,
    /// Root certificate of `directory_url` in PEM format, if the operating system does not trust it.
    pub trusted_ca_file: Option<PathBuf>,
}

impl Default for Acme {
    fn default() -> Self {
        Self {
            enabled: false,
            directory_url: instant_acme::LetsEncrypt::Production.url().to_owned(),
            extra_names: Vec::new(),
            listen: "[::]:80".to_owned(),
            trusted_ca_file: None,
        }
    }
}

/// Returns true if an authority can certify this host: a name with a dot, and no IP address or wildcard.
pub(super) fn is_domain(host: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    host.contains('.') && host.split('.').all(is_label) && host.parse::<IpAddr>().is_err()
}

/// Returns the host of an `https` URL in lower case, if an authority can certify it.
pub fn domain_of(url: &str) -> Option<String> {
    let uri: http::Uri = url.trim().parse().ok()?;
    let host = uri.host().filter(|host| uri.scheme_str() == Some("https") && is_domain(host))?;
    Some(host.to_ascii_lowercase())
}
