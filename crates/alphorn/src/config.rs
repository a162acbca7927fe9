//! The configuration: typed settings from a file, the environment and command-line options, validated as a whole.

mod acme;
mod alerts;
mod check;
mod problem;
mod reference;
mod sections;
mod sources;
mod voice;
mod watch;

#[cfg(test)]
mod tests;

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use acme::domain_of;
pub(crate) use alerts::{Alerts, parse_header};
pub(crate) use check::is_base_url;
pub(crate) use problem::{Problem, Problems, Source};
pub(crate) use reference::reference_page;
pub(crate) use sections::{
    AppServices, Calls, Cluster, Egress, Email, EmailEncryption, Federation, Limits, LinkPreviews, Listener,
    Log, LogFormat, Metrics, Passwords, People, PeopleDirectory, ProxyHeader, Rate, Registration,
    RegistrationMode, Rooms, Secret, Tls,
};
pub(crate) use sources::{Environment, Flag, Loaded, NATS_SERVER, NODE_FILE, SETUP_FILE, load};

/// The whole configuration. Every key has a default, so no file is needed to start.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Config {
    /// The server's name: the part after the colon in user ids (`@anna:example.org`). It is set at the first start and
    /// can never be changed. By default, the first start opens a page that asks for it.
    pub(crate) server_name: Option<String>,
    /// The URL at which clients reach this server, if it differs from the server name, for example
    /// `https://matrix.example.org`. Clients read it from `/.well-known/matrix/client`.
    pub(crate) public_base_url: Option<String>,
    /// The directory with everything that must not be lost: database, uploaded files, keys and certificates. Under
    /// systemd, the default is the service's state directory (`STATE_DIRECTORY`).
    pub(crate) data_dir: PathBuf,
    /// Addresses and networks of reverse proxies in front of this server. Rate limits use the client address in
    /// `proxy_header` only if the request comes from one of these.
    pub(crate) trusted_proxies: Vec<String>,
    /// The header to which the trusted proxies append the client's address: `x-forwarded-for`, or `forwarded` (RFC
    /// 7239). The other header is ignored, because proxies pass it on as the client sent it.
    pub(crate) proxy_header: ProxyHeader,
    /// The addresses on which the server listens. In a file, write one `[[listeners]]` table for each.
    pub(crate) listeners: Vec<Listener>,
    /// The server's TLS certificate.
    pub(crate) tls: Tls,
    /// Who can create an account.
    pub(crate) registration: Registration,
    /// Defaults and permissions for rooms.
    pub(crate) rooms: Rooms,
    /// The user directory.
    pub(crate) people: People,
    /// Limits on what clients can use.
    pub(crate) limits: Limits,
    /// Password hashing (Argon2id) and minimum length.
    pub(crate) passwords: Passwords,
    /// Clusters of several nodes: see docs/cluster.md.
    pub(crate) cluster: Cluster,
    /// Voice and video calls: see docs/calls.md.
    pub(crate) calls: Calls,
    /// The mail server that sends invitations and alerts.
    pub(crate) email: Email,
    /// Alerts: see docs/alerts.md.
    pub(crate) alerts: Alerts,
    /// `alphorn watch`, which runs on another machine: see docs/watcher.md.
    pub(crate) watch: watch::Watch,
    /// Federation with other servers.
    pub(crate) federation: Federation,
    /// Application services, such as bridges.
    pub(crate) appservices: AppServices,
    /// Connections from this server to others.
    pub(crate) egress: Egress,
    /// Previews of links.
    pub(crate) link_previews: LinkPreviews,
    /// Logging to standard error.
    pub(crate) log: Log,
    /// Prometheus metrics at `/metrics`.
    pub(crate) metrics: Metrics,
}

impl Config {
    /// The sections that describe a mail server, with their names.
    pub(crate) const fn mail_servers(&self) -> [(&'static str, &Email); 2] {
        [("email", &self.email), ("alerts.fallback_email", &self.alerts.fallback_email)]
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server_name: None,
            public_base_url: None,
            data_dir: PathBuf::from("./alphorn-data"),
            trusted_proxies: vec!["127.0.0.0/8".to_owned(), "::1/128".to_owned()],
            proxy_header: ProxyHeader::default(),
            listeners: vec![
                Listener { address: "0.0.0.0:8448".to_owned(), tls: true },
                Listener { address: "127.0.0.1:8008".to_owned(), tls: false },
            ],
            tls: Tls::default(),
            registration: Registration::default(),
            rooms: Rooms::default(),
            people: People::default(),
            limits: Limits::default(),
            passwords: Passwords::default(),
            cluster: Cluster::default(),
            calls: Calls::default(),
            email: Email::default(),
            alerts: Alerts::default(),
            watch: watch::Watch::default(),
            federation: Federation::default(),
            appservices: AppServices::default(),
            egress: Egress::default(),
            link_previews: LinkPreviews::default(),
            log: Log::default(),
            metrics: Metrics::default(),
        }
    }
}
