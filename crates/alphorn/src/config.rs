//! The configuration: typed settings from a file, the environment and command-line options, validated as a whole.

mod acme;
mod alerts;
mod check;
pub(crate) mod directory;
mod email;
pub(crate) mod federation;
mod hooks;
mod problem;
mod push;
mod reference;
mod sections;
mod security_log;
pub(crate) mod sign_in;
mod sources;
pub(crate) mod third_parties;
pub(crate) mod upgrade;
mod voice;
mod watch;

#[cfg(test)]
mod tests;

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use acme::domain_of;
pub(crate) use alerts::{Alerts, SmsGateway, parse_header};
pub(crate) use check::is_base_url;
pub(crate) use email::{Email, EmailEncryption};
pub(crate) use problem::{Problem, Problems, Source};
pub(crate) use reference::reference_page;
pub(crate) use sections::{
    AppServices, Calls, Cluster, Egress, Limits, LinkPreviews, Listener, Log, LogFormat, Metrics, Passwords,
    People, PeopleDirectory, ProxyHeader, Rate, Registration, RegistrationMode, Rooms, Secret, Tls,
};
pub(crate) use sources::{
    Environment, Flag, Loaded, NATS_SERVER, NODE_FILE, SETUP_FILE, SIMULATE_NEXT_RELEASE, load,
};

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
    /// Accounts and groups from LDAP, Active Directory or SCIM: see docs/directory.md.
    pub(crate) directory: Box<directory::Directory>,
    /// Limits on what clients can use.
    pub(crate) limits: Limits,
    /// Password hashing (Argon2id) and minimum length.
    pub(crate) passwords: Passwords,
    /// Identity providers, second factors and policies: see docs/sign-in.md.
    pub(crate) signin: sign_in::SignIn,
    /// Clusters of several nodes: see docs/cluster.md.
    pub(crate) cluster: Cluster,
    /// Upgrades: see docs/upgrades.md.
    pub(crate) upgrade: upgrade::Upgrade,
    /// Voice and video calls: see docs/calls.md.
    pub(crate) calls: Calls,
    /// Notifications for phones and browsers: see docs/phones.md.
    pub(crate) push: push::Push,
    /// The mail server that sends invitations and alerts.
    pub(crate) email: Email,
    /// E-mail addresses of accounts, and identity servers: see docs/addresses.md.
    pub(crate) addresses: Box<third_parties::Addresses>,
    /// A captcha for open registration: see docs/addresses.md.
    pub(crate) captcha: Box<third_parties::Captcha>,
    /// Behaviour for older clients, and proposals that are not in the specification: see docs/compatibility.md.
    pub(crate) compatibility: third_parties::Compatibility,
    /// Alerts: see docs/alerts.md.
    pub(crate) alerts: Alerts,
    /// Webhooks of rooms and slash commands: see docs/webhooks.md.
    pub(crate) hooks: hooks::Hooks,
    /// `alphorn watch`, which runs on another machine: see docs/watcher.md.
    pub(crate) watch: watch::Watch,
    /// Other sites and servers: see docs/federation.md.
    pub(crate) federation: Box<federation::Federation>,
    /// Application services, such as bridges.
    pub(crate) appservices: AppServices,
    /// Connections from this server to others.
    pub(crate) egress: Egress,
    /// Previews of links.
    pub(crate) link_previews: LinkPreviews,
    /// Logging to standard error.
    pub(crate) log: Log,
    /// The system that collects the audit log and the security log: see docs/evidence.md.
    pub(crate) security_log: security_log::SecurityLog,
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
            directory: Box::default(),
            limits: Limits::default(),
            passwords: Passwords::default(),
            signin: sign_in::SignIn::default(),
            cluster: Cluster::default(),
            upgrade: upgrade::Upgrade::default(),
            calls: Calls::default(),
            push: push::Push::default(),
            email: Email::default(),
            addresses: Box::default(),
            captcha: Box::default(),
            compatibility: third_parties::Compatibility::default(),
            alerts: Alerts::default(),
            hooks: hooks::Hooks::default(),
            watch: watch::Watch::default(),
            federation: Box::default(),
            appservices: AppServices::default(),
            egress: Egress::default(),
            link_previews: LinkPreviews::default(),
            log: Log::default(),
            security_log: security_log::SecurityLog::default(),
            metrics: Metrics::default(),
        }
    }
}
