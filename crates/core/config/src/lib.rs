//! The configuration: typed settings from a file, the environment and command-line options, validated as a whole.

pub mod acme;
pub mod check;
mod compatibility;
pub mod network;
pub mod outgoing;
mod problem;
mod reference;
mod section;
pub mod sections;
mod sources;
#[cfg(test)]
mod tests;
pub mod time;
pub mod urls;
pub mod used_settings;

use std::path::PathBuf;

use schemars::JsonSchema;
use section::Sections;
use serde::{Deserialize, Serialize};

pub use acme::domain_of;
pub use check::Check;
pub use compatibility::Compatibility;
pub use problem::Problem;
pub use problem::Problems;
pub use problem::Source;
pub use reference::Schema;
pub use section::Section;
pub use section::SectionType;
pub use sections::Cluster;
pub use sections::Egress;
pub use sections::Limits;
pub use sections::LinkPreviews;
pub use sections::Listener;
pub use sections::Log;
pub use sections::LogFormat;
pub use sections::Metrics;
pub use sections::Passwords;
pub use sections::People;
pub use sections::PeopleDirectory;
pub use sections::ProxyHeader;
pub use sections::Rate;
pub use sections::Registration;
pub use sections::RegistrationMode;
pub use sections::Rooms;
pub use sections::Secret;
pub use sections::Tls;
pub use sources::Environment;
pub use sources::Flag;
pub use sources::Loaded;
pub use sources::NATS_SERVER;
pub use sources::NODE_FILE;
pub use sources::SETUP_FILE;
pub use sources::load;
pub use urls::is_base_url;

/// The settings that all features share, and the sections of the features. Every key has a default, so no file is needed to start.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The server's name: the part after the colon in user ids (`@anna:example.org`). It is set at the first start and
    /// can never be changed. By default, the first start opens a page that asks for it.
    pub server_name: Option<String>,
    /// The URL at which clients reach this server, if it differs from the server name, for example
    /// `https://matrix.example.org`. Clients read it from `/.well-known/matrix/client`.
    pub public_base_url: Option<String>,
    /// The directory with everything that must not be lost: database, uploaded files, keys and certificates. Under
    /// systemd, the default is the service's state directory (`STATE_DIRECTORY`).
    pub data_dir: PathBuf,
    /// Addresses and networks of reverse proxies in front of this server. Rate limits use the client address in
    /// `proxy_header` only if the request comes from one of these.
    pub trusted_proxies: Vec<String>,
    /// The header to which the trusted proxies append the client's address: `x-forwarded-for`, or `forwarded` (RFC
    /// 7239). The other header is ignored, because proxies pass it on as the client sent it.
    pub proxy_header: ProxyHeader,
    /// The addresses on which the server listens. In a file, write one `[[listeners]]` table for each.
    pub listeners: Vec<Listener>,
    /// The server's TLS certificate.
    pub tls: Tls,
    /// Who can create an account.
    pub registration: Registration,
    /// Defaults and permissions for rooms.
    pub rooms: Rooms,
    /// The user directory.
    pub people: People,
    /// Limits on what clients can use.
    pub limits: Limits,
    /// Password hashing (Argon2id) and minimum length.
    pub passwords: Passwords,
    /// Clusters of several nodes: see docs/install/cluster.md.
    pub cluster: Cluster,
    /// Behaviour for older clients, and proposals that are not in the specification: see docs/reference/integrations.md.
    pub compatibility: Compatibility,
    /// Connections from this server to others.
    pub egress: Egress,
    /// Previews of links.
    pub link_previews: LinkPreviews,
    /// Logging to standard error.
    pub log: Log,
    /// Prometheus metrics at `/metrics`.
    pub metrics: Metrics,
    /// The settings of the features: see [`Config::section`].
    #[serde(skip)]
    pub sections: Sections,
}

impl Config {
    /// Returns the settings of a feature.
    #[must_use]
    pub fn section<S: Section>(&self) -> &S {
        // Only the default configuration lacks sections. Commands without a server use it, once.
        self.sections.get().unwrap_or_else(|| Box::leak(Box::default()))
    }

    /// Returns a copy with other settings of a feature.
    #[must_use]
    pub fn with_section<S: Section>(&self, section: S) -> Self {
        let mut copy = self.clone();
        copy.sections.set(section);
        copy
    }

    /// Returns all settings, with those of the features.
    #[must_use]
    pub fn to_json(&self) -> serde_json::Value {
        let mut all = serde_json::json!(self);
        if let Some(all) = all.as_object_mut() {
            all.extend(self.sections.to_json());
        }
        all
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
            compatibility: Compatibility::default(),
            egress: Egress::default(),
            link_previews: LinkPreviews::default(),
            log: Log::default(),
            metrics: Metrics::default(),
            sections: Sections::default(),
        }
    }
}
