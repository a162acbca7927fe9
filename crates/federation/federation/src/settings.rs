//! With whom this server federates.

use std::collections::BTreeMap;

use alphorn_http::federation::Site;
use alphorn_model::{OwnedServerName, ServerName};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The servers with which this one federates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// Only the sites.
    #[default]
    Sites,
    /// The sites and a list of other servers.
    List,
    /// All servers.
    Open,
}

/// An entry of the table of sites.
#[derive(Debug, Clone)]
pub struct SiteSettings {
    /// What other packages know about the site.
    pub site: Site,
    /// Its addresses, each a host with a port.
    pub addresses: Vec<(String, u16)>,
    /// Its public keys by id, in unpadded base64.
    pub keys: BTreeMap<String, String>,
    /// Whether both sides present certificates of the sites' authority.
    pub has_mutual_tls: bool,
    /// The fingerprint of its key for TLS, if it has joined with a token.
    pub fingerprint: Option<String>,
    /// The origins at which browsers reach it.
    pub urls: Vec<String>,
}

/// The settings of federation.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The servers with which this one federates.
    pub mode: Mode,
    /// The servers that are allowed in the mode `list`.
    pub allowed_servers: Vec<OwnedServerName>,
    /// The servers that are refused in the mode `open`.
    pub blocked_servers: Vec<OwnedServerName>,
    /// The servers that are asked for the keys of unreachable ones.
    pub notaries: Vec<OwnedServerName>,
    /// The table of sites.
    pub sites: Vec<SiteSettings>,
    /// The name of this site that people see.
    pub name: String,
    /// The residency labels of this server.
    pub labels: Vec<String>,
    /// The value of `m.server` in `/.well-known/matrix/server`.
    pub delegation: Option<String>,
    /// Seconds between probes of a site.
    pub probe_seconds: u64,
    /// Whether networks have a limit for the key fetches that they cause.
    pub has_rate_limits: bool,
}

impl Settings {
    pub(crate) fn site(&self, server: &ServerName) -> Option<&SiteSettings> {
        self.sites.iter().find(|entry| entry.site.server == server)
    }

    /// Returns true if requests can go to and come from another server.
    pub(crate) fn allows(&self, server: &ServerName) -> bool {
        if self.site(server).is_some() {
            return true;
        }
        match self.mode {
            Mode::Sites => false,
            Mode::List => self.allowed_servers.iter().any(|allowed| allowed == server),
            Mode::Open => {
                // People would mistake another spelling of a site's name for the site.
                let imitates_site = self.sites.iter().any(|entry| is_same_name(&entry.site.server, server));
                let is_blocked = |blocked: &OwnedServerName| match blocked.port() {
                    Some(_) => is_same_name(blocked, server),
                    None => is_same_host(blocked, server),
                };
                !imitates_site && !self.blocked_servers.iter().any(is_blocked)
            }
        }
    }
}

pub(crate) fn is_same_host(one: &ServerName, other: &ServerName) -> bool {
    one.host().trim_end_matches('.').eq_ignore_ascii_case(other.host().trim_end_matches('.'))
}

/// Compares two names without regard to case and a final dot.
pub(crate) fn is_same_name(one: &ServerName, other: &ServerName) -> bool {
    is_same_host(one, other) && one.port() == other.port()
}

/// Returns the host of a server name, without the brackets of an IPv6 address.
pub(crate) fn bare_host(server: &ServerName) -> &str {
    server.host().trim_matches(['[', ']'])
}
