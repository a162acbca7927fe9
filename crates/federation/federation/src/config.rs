//! The section `[federation]`.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use alphorn_config::urls::origin;
use alphorn_config::{Check, Config, NODE_FILE, Section};
use alphorn_host::addresses::{local_addresses, outward_addresses};
use alphorn_model::ServerName;
use anyhow::Context as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Mode, normalise_key};

/// Most addresses, keys, labels or URLs of a site.
pub(crate) const ENTRIES_MAX: usize = 16;

/// The port on which sites with mutual TLS connect, unless another one is configured.
const SITE_PORT: u16 = 8449;
/// The same in a cluster, whose machines use [`SITE_PORT`] among themselves. Sites that join with a token always use it, so that
/// their address stays when they become a cluster.
const CLUSTER_SITE_PORT: u16 = 8450;
const ENTRY: &str = "`alphorn federation entry` on that site prints its entry";

/// Other sites and servers: see docs/operate/sites/index.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct FederationConfig {
    /// Share rooms with other servers. All nodes of a cluster need the same settings.
    pub enabled: bool,
    /// With whom. `sites`: only the table of sites. `list`: also `allowed_servers`. `open`: all servers except
    /// `blocked_servers`.
    pub mode: Mode,
    /// The names of further servers in the mode `list`. They are found with DNS.
    pub(crate) allowed_servers: Vec<String>,
    /// The names of servers that are refused in the mode `open`. A name without a port stands for all ports.
    pub(crate) blocked_servers: Vec<String>,
    /// Servers that are trusted to supply the keys of unreachable servers, for example `["matrix.org"]`.
    pub(crate) notaries: Vec<String>,
    /// The name of this site that people see. By default, it is the server name.
    pub name: Option<String>,
    /// The residency labels of this site, for example `["ch", "clinical"]`.
    pub(crate) labels: Vec<String>,
    /// Accept invites from servers that are not sites.
    pub(crate) invites_from_strangers: bool,
    /// Let people move their accounts to and from this site.
    pub account_moves: bool,
    /// Days for which an account that has moved to another site stays in its rooms, and its devices work.
    pub account_move_days: u16,
    /// Copy the fallback keys of devices at other sites in advance, so that people can encrypt for them while the link
    /// is cut. Such sessions have weaker forward secrecy.
    pub copy_fallback_keys: bool,
    /// Host and port at which servers other than sites reach this one, for `/.well-known/matrix/server`. By default,
    /// they are those of `public_base_url`.
    pub(crate) public_address: Option<String>,
    /// Additional certificate authorities that are trusted for connections to other servers, in PEM format.
    pub trusted_ca_file: Option<PathBuf>,
    /// The certificate of the sites' private authority, for mutual TLS. `alphorn federation authority` creates it.
    pub(crate) site_ca_file: Option<PathBuf>,
    /// The certificate of this site, from that authority. It is read again every minute.
    pub(crate) site_cert_file: Option<PathBuf>,
    /// The private key of `site_cert_file`.
    pub(crate) site_key_file: Option<PathBuf>,
    /// The addresses on which the server listens for other sites, after `alphorn site invite` or `join`, or if
    /// `site_cert_file` is set. The default is `0.0.0.0:8450`, except on a single server with `site_cert_file`.
    pub(crate) site_listeners: Vec<String>,
    /// Seconds between the requests that show whether a site is reachable.
    pub(crate) probe_seconds: u64,
    /// The table of sites, with one entry for each server name. `alphorn federation entry` prints that of this server.
    pub sites: BTreeMap<String, Site>,
}

/// Returns the addresses on which the server listens for sites with mutual TLS.
pub fn site_listeners(config: &Config) -> Vec<String> {
    let section = config.section::<FederationConfig>();
    let may_be_cluster = section.site_cert_file.is_none() || config.data_dir.join(NODE_FILE).exists();
    if section.site_listeners == FederationConfig::default().site_listeners && may_be_cluster {
        return vec![format!("0.0.0.0:{CLUSTER_SITE_PORT}")];
    }
    section.site_listeners.clone()
}

/// Returns the addresses at which other sites probably reach this machine's listeners for them.
pub(crate) fn own_addresses(config: &Config) -> Vec<String> {
    addresses_of(&site_listeners(config))
}

/// Returns the addresses at which others probably reach listeners of this machine.
pub(crate) fn addresses_of(listeners: &[String]) -> Vec<String> {
    let mut addresses = Vec::new();
    for listener in listeners.iter().filter_map(|address| address.parse::<SocketAddr>().ok()) {
        let mut all = vec![listener.ip()];
        if listener.ip().is_unspecified() {
            let is_served = |ip: &IpAddr| ip.is_ipv4() || listener.is_ipv6();
            all = outward_addresses().into_iter().filter(is_served).collect();
            // Closed networks often have no route to elsewhere.
            all.extend(local_addresses().into_iter().find(is_served).filter(|_| all.is_empty()));
        }
        addresses.extend(all.into_iter().map(|ip| SocketAddr::new(ip, listener.port()).to_string()));
    }
    addresses
}

impl Default for FederationConfig {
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
pub struct Site {
    /// Its addresses or host names with ports, for example `["10.2.0.5:8449", "10.2.0.6:8449"]`. If one fails, the next
    /// one is used. Required.
    pub addresses: Vec<String>,
    /// Its public signing keys by id, for example `{ "ed25519:a_kqzw" = "..." }`. Later keys of the site are accepted
    /// if one of these has signed them. Required.
    pub keys: BTreeMap<String, String>,
    /// The name that people see. By default, it is the server name.
    pub name: Option<String>,
    /// Its residency labels.
    pub(crate) labels: Vec<String>,
    /// The site belongs to the organisation. It can alert the people of this one, sees their answers, and keeps a copy of
    /// their addresses, rotas and templates: see docs/reference/organisation.md.
    pub(crate) accept_alerts: bool,
    /// `slow` for a link that carries only a few kilobits a second. Set it on both sides.
    pub(crate) link: Link,
    /// Both sides present certificates of the sites' authority. Disable it for servers other than Alphorn.
    pub(crate) mutual_tls: bool,
    /// Where browsers reach it: its `public_base_url`, and then the URLs of its nodes. The web client receives the site's
    /// participants of calls only from these addresses.
    pub urls: Vec<String>,
    /// Set for a site that has joined with a token.
    #[serde(skip)]
    pub(crate) fingerprint: Option<String>,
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
            fingerprint: None,
        }
    }
}

impl FederationConfig {
    /// Returns the origins at which browsers reach the sites.
    pub fn site_origins(&self) -> Vec<String> {
        self.sites.values().filter(|_| self.enabled).flat_map(Site::origins).collect()
    }
}

impl Site {
    /// Returns the origins at which browsers reach the site.
    pub fn origins(&self) -> impl Iterator<Item = String> {
        self.urls.iter().filter_map(|url| origin(url))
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
pub fn host_and_port(address: &str) -> Option<(String, u16)> {
    let name = ServerName::parse(address).ok()?;
    Some((name.host().trim_matches(['[', ']']).to_owned(), name.port()?))
}

impl Section for FederationConfig {
    const NAME: &'static str = "federation";

    fn check(check: &mut Check<'_>, config: &Config) {
        check_federation(check, config);
    }
}

/// Reads the certificate authorities that the administrator trusts additionally.
pub fn trusted_authorities(config: &Config) -> anyhow::Result<Option<Vec<u8>>> {
    let Some(path) = &config.section::<FederationConfig>().trusted_ca_file else { return Ok(None) };
    let read = std::fs::read(path);
    read.map(Some).with_context(|| format!("cannot read trusted_ca_file {}", path.display()))
}

fn check_federation(check: &mut Check<'_>, config: &Config) {
    let federation = config.section::<FederationConfig>();
    if let Some(path) = &federation.trusted_ca_file {
        check.file("federation.trusted_ca_file", path);
    }
    if !federation.enabled {
        if !federation.sites.is_empty() {
            check.warn("`federation.sites` has no effect without `federation.enabled`".to_owned());
        }
        return;
    }
    check.positive("federation.probe_seconds", federation.probe_seconds);
    servers(check, federation);
    mutual_tls(check, federation);
    for (name, entry) in &federation.sites {
        site(check, federation, name, entry);
    }
    if federation.mode == Mode::Sites && federation.sites.is_empty() {
        check.warn("`federation.sites` is empty: this server federates with nobody".to_owned());
    }
}

fn servers(check: &mut Check<'_>, federation: &FederationConfig) {
    for (key, names) in [
        ("federation.allowed_servers", federation.allowed_servers.as_slice()),
        ("federation.blocked_servers", &federation.blocked_servers),
        ("federation.notaries", &federation.notaries),
        ("federation.public_address", federation.public_address.as_slice()),
    ] {
        for name in names.iter().filter(|name| ServerName::parse(name).is_err()) {
            check.fail(
                key,
                format!("`{name}` is not a valid server name"),
                "use a host name, perhaps with a port",
            );
        }
    }
    for (key, names, mode, mode_name) in [
        ("federation.allowed_servers", &federation.allowed_servers, Mode::List, "list"),
        ("federation.blocked_servers", &federation.blocked_servers, Mode::Open, "open"),
    ] {
        if !names.is_empty() && federation.mode != mode {
            check.fail(
                key,
                format!("applies only in the mode `{mode_name}`"),
                "change `federation.mode`, or remove it",
            );
        }
    }
    let is_allowed = |name: &String| {
        federation.mode == Mode::Open
            || federation.allowed_servers.contains(name)
            || federation.sites.contains_key(name)
    };
    for name in federation.notaries.iter().filter(|name| !is_allowed(name)) {
        let what = format!("this server does not federate with {name}");
        check.fail("federation.notaries", what, "add it to the sites or to `federation.allowed_servers`");
    }
}

fn mutual_tls(check: &mut Check<'_>, federation: &FederationConfig) {
    let files = [
        ("federation.site_ca_file", &federation.site_ca_file),
        ("federation.site_cert_file", &federation.site_cert_file),
        ("federation.site_key_file", &federation.site_key_file),
    ];
    if files.iter().all(|(_, path)| path.is_none()) {
        return;
    }
    for (key, path) in files {
        match path {
            Some(path) => check.file(key, path),
            None => {
                check.fail(
                    key,
                    "is missing",
                    "set all three files of mutual TLS: see docs/operate/sites/connect-two-sites.md",
                );
            }
        }
    }
    for address in federation.site_listeners.iter().filter(|address| address.parse::<SocketAddr>().is_err()) {
        let what = format!("`{address}` is not an IP address with a port");
        check.fail("federation.site_listeners", what, "use for example 0.0.0.0:8449");
    }
}

fn site(check: &mut Check<'_>, federation: &FederationConfig, name: &str, entry: &Site) {
    let key = |field: &str| format!("federation.sites.{name}.{field}");
    if ServerName::parse(name).is_err() {
        check.fail(&key("addresses"), format!("`{name}` is not a valid server name"), ENTRY);
    }
    if entry.addresses.is_empty() || entry.addresses.iter().any(|address| host_and_port(address).is_none()) {
        let remedy = "use for example [\"10.2.0.5:8449\"]";
        check.fail(&key("addresses"), "needs at least one address, each with a port", remedy);
    }
    if entry.keys.is_empty() {
        check.fail(&key("keys"), "needs the site's signing key", ENTRY);
    }
    for (id, _) in entry.keys.iter().filter(|(id, public)| normalise_key(id, public).is_none()) {
        check.fail(&key(&format!("keys.{id}")), "is not an Ed25519 key in base64", ENTRY);
    }
    for url in entry.urls.iter().filter(|url| origin(url).is_none()) {
        check.fail(&key("urls"), format!("`{url}` is not a URL with http or https"), ENTRY);
    }
    if entry.mutual_tls && federation.site_cert_file.is_none() {
        let remedy = "set `federation.site_cert_file` as docs/operate/sites/connect-two-sites.md describes, or `mutual_tls = false`";
        check.fail(&key("mutual_tls"), "this server has no certificate for mutual TLS", remedy);
    }
}

#[cfg(test)]
mod tests {
    use alphorn_config::{Environment, Flag, Schema, SectionType};

    use super::*;

    #[test]
    fn a_cluster_and_its_sites_have_different_ports() {
        const SECTIONS: &[SectionType] = &[SectionType::of::<FederationConfig>()];
        let folder = tempfile::tempdir().unwrap();
        let flags = [Flag {
            name: String::new(),
            key: "data_dir".to_owned(),
            value: folder.path().to_str().unwrap().into(),
        }];
        let config = alphorn_config::load(&Schema::new(SECTIONS), &Environment::default(), None, &flags)
            .unwrap()
            .config;
        assert_eq!(site_listeners(&config), ["0.0.0.0:8450"]);

        let config = config.with_section(FederationConfig {
            site_cert_file: Some("site.pem".into()),
            ..FederationConfig::default()
        });
        assert_eq!(site_listeners(&config), ["0.0.0.0:8449"]);
        std::fs::create_dir_all(folder.path().join(NODE_FILE)).unwrap();
        assert_eq!(site_listeners(&config), ["0.0.0.0:8450"]);
    }
}
