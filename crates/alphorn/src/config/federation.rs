//! The section `[federation]`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use alphorn_federation::Mode;
use alphorn_model::ServerName;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The port on which sites with mutual TLS connect, unless another one is configured.
const SITE_PORT: u16 = 8449;

/// Federation with other servers.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Federation {
    /// Share rooms with other servers. All nodes of a cluster need the same settings.
    pub(crate) enabled: bool,
    /// With whom. `sites`: only the table of sites. `list`: also `allowed_servers`. `open`: all servers except
    /// `blocked_servers`.
    pub(crate) mode: Mode,
    /// The names of further servers in the mode `list`. They are found with DNS.
    pub(crate) allowed_servers: Vec<String>,
    /// The names of servers that are refused in the mode `open`. A name without a port stands for all ports.
    pub(crate) blocked_servers: Vec<String>,
    /// Servers that are trusted to supply the keys of unreachable servers, for example `["matrix.org"]`.
    pub(crate) notaries: Vec<String>,
    /// The name of this site that people see. By default, it is the server name.
    pub(crate) name: Option<String>,
    /// The residency labels of this site, for example `["ch", "clinical"]`.
    pub(crate) labels: Vec<String>,
    /// Accept invites from servers that are not sites.
    pub(crate) invites_from_strangers: bool,
    /// Let people move their accounts to and from this site.
    pub(crate) account_moves: bool,
    /// Days for which an account that has moved to another site stays in its rooms, and its devices work.
    pub(crate) account_move_days: u16,
    /// Copy the fallback keys of devices at other sites in advance, so that people can encrypt for them while the link
    /// is cut. Such sessions have weaker forward secrecy.
    pub(crate) copy_fallback_keys: bool,
    /// Host and port at which servers other than sites reach this one, for `/.well-known/matrix/server`. By default,
    /// they are those of `public_base_url`.
    pub(crate) public_address: Option<String>,
    /// Additional certificate authorities that are trusted for connections to other servers, in PEM format.
    pub(crate) trusted_ca_file: Option<PathBuf>,
    /// The certificate of the sites' private authority, for mutual TLS. `alphorn federation authority` creates it.
    pub(crate) site_ca_file: Option<PathBuf>,
    /// The certificate of this site, from that authority. It is read again every minute.
    pub(crate) site_cert_file: Option<PathBuf>,
    /// The private key of `site_cert_file`.
    pub(crate) site_key_file: Option<PathBuf>,
    /// The addresses on which the server listens for sites with mutual TLS, if `site_cert_file` is set.
    pub(crate) site_listeners: Vec<String>,
    /// Seconds between the requests that show whether a site is reachable.
    pub(crate) probe_seconds: u64,
    /// The table of sites, with one entry for each server name. `alphorn federation entry` prints that of this server.
    pub(crate) sites: BTreeMap<String, Site>,
}

impl Default for Federation {
    fn default() -> Self {
        Self {
            enabled: false,
            mode: Mode::default(),
            allowed_servers: Vec::new(),
            blocked_servers: Vec::new(),
            notaries: Vec::new(),
            name: None,
            labels: Vec::new(),
            invites_from_strangers: false,
            account_moves: true,
            account_move_days: 30,
            copy_fallback_keys: true,
            public_address: None,
            trusted_ca_file: None,
            site_ca_file: None,
            site_cert_file: None,
            site_key_file: None,
            site_listeners: vec![format!("0.0.0.0:{SITE_PORT}")],
            probe_seconds: 30,
            sites: BTreeMap::new(),
        }
    }
}

/// Another site.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Site {
    /// Its addresses or host names with ports, for example `["10.2.0.5:8449", "10.2.0.6:8449"]`. If one fails, the next
    /// one is used. Required.
    pub(crate) addresses: Vec<String>,
    /// Its public signing keys by id, for example `{ "ed25519:a_kqzw" = "..." }`. Later keys of the site are accepted
    /// if one of these has signed them. Required.
    pub(crate) keys: BTreeMap<String, String>,
    /// The name that people see. By default, it is the server name.
    pub(crate) name: Option<String>,
    /// Its residency labels.
    pub(crate) labels: Vec<String>,
    /// The site can alert the people of this one, and sees their names, phone numbers and answers: see docs/alerts.md.
    pub(crate) accept_alerts: bool,
    /// `slow` for a link that carries only a few kilobits a second. Set it on both sides.
    pub(crate) link: Link,
    /// Both sides present certificates of the sites' authority. Disable it for servers other than Alphorn.
    pub(crate) mutual_tls: bool,
    /// Where browsers reach it: its `public_base_url`, and then the URLs of its nodes. The web client receives the site's
    /// participants of calls only from these addresses.
    pub(crate) urls: Vec<String>,
}

impl Default for Site {
    fn default() -> Self {
        Self {
            addresses: Vec::new(),
            keys: BTreeMap::new(),
            name: None,
            labels: Vec::new(),
            accept_alerts: false,
            link: Link::Normal,
            mutual_tls: true,
            urls: Vec::new(),
        }
    }
}

impl Federation {
    /// Returns the origins at which browsers reach the sites.
    pub(crate) fn site_origins(&self) -> Vec<String> {
        self.sites.values().filter(|_| self.enabled).flat_map(Site::origins).collect()
    }
}

impl Site {
    /// Returns the origins at which browsers reach the site.
    pub(crate) fn origins(&self) -> impl Iterator<Item = String> {
        self.urls.iter().filter_map(|url| alphorn_web::origin(url))
    }
}

/// The capacity of the link to a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Link {
    /// At least a megabit a second.
    Normal,
    /// A few kilobits a second.
    Slow,
}

/// Splits an address into its host, without brackets, and its port.
pub(crate) fn host_and_port(address: &str) -> Option<(String, u16)> {
    let name = ServerName::parse(address).ok()?;
    Some((name.host().trim_matches(['[', ']']).to_owned(), name.port()?))
}
