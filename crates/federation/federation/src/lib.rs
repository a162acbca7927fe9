//! Layer 4: other servers and sites. [`Transport`] finds and authenticates them, and implements the interface that all
//! endpoints use. `rooms` receives their events, and `sender` sends those of this server. `docs/operate/sites/index.md`
//! describes what administrators see. Specification: Server-Server API.

mod api;
pub mod authorization;
pub mod canonical;
pub mod cli;
mod client;
mod compression;
pub mod config;
mod connection;
pub mod control;
mod discovery;
mod dns;
pub mod doctor;
mod greetings;
mod health;
mod keys;
mod labels;
mod metrics;
pub mod organisation;
pub mod pinning;
mod probe;
mod rooms;
mod sender;
mod settings;
mod signatures;
pub mod site_cli;
mod site_memory;
pub mod start;
mod tls;
mod transport;
mod witness;

pub use api::{Backlog, Difference, Operations, SiteStatus, repair_room, routes, site_statuses};
pub use client::Client;
pub use compression::with_compression;
pub use health::Statistics;
pub use probe::{CheckStep, check_site};
pub use settings::{Mode, Settings, SiteSettings};
pub use signatures::normalise_key;
pub use tls::{ClientCertificate, SiteTls, TlsError};
pub use transport::Transport;
