//! The sections of the configuration. Their doc comments are the text of the reference page.

use std::fmt;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::acme::Acme;

/// An address on which the server listens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Listener {
    /// IP address and port, for example `0.0.0.0:8448` or `[::]:8448`.
    pub address: String,
    /// Use TLS. Listeners without TLS belong behind a reverse proxy.
    #[serde(default)]
    pub tls: bool,
}

/// The header in which proxies send the client's address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ProxyHeader {
    /// `X-Forwarded-For`.
    #[default]
    XForwardedFor,
    /// `Forwarded` of RFC 7239.
    Forwarded,
}

impl ProxyHeader {
    /// The name of the header, in lower case.
    pub const fn name(self) -> &'static str {
        match self {
            Self::XForwardedFor => "x-forwarded-for",
            Self::Forwarded => "forwarded",
        }
    }
}

/// The server's TLS certificate.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Tls {
    /// Certificate with its chain, in any order, as PEM, DER, PKCS#7 or PFX. It is reloaded when the file changes.
    /// Without it, the server creates a private certificate authority at the first start, which devices have to trust.
    pub cert_file: Option<PathBuf>,
    /// Private key of `cert_file`, as PEM or DER. It is not needed if `cert_file` contains the key.
    pub key_file: Option<PathBuf>,
    /// File with the password of a PFX file or an encrypted private key.
    pub password_file: Option<PathBuf>,
    /// Additional host names and IP addresses in the certificate that the private certificate authority issues. Which
    /// names are possible is determined when the authority is created: see docs/install/certificates.md.
    pub extra_names: Vec<String>,
    /// File with the secret that encrypts the key of the private certificate authority, at least 16 characters. Without
    /// it, the server generates the secret in the data directory. Continuous backups, which are encrypted, then contain it.
    pub authority_secret_file: Option<PathBuf>,
    /// Seconds for which browsers that have visited the server use only encrypted connections to its host name
    /// (`Strict-Transport-Security`). 0 disables the header. It is only sent with `cert_file` or ACME: after the
    /// replacement of a private certificate authority, browsers would refuse to connect.
    pub strict_transport_seconds: u64,
    /// Certificates from Let's Encrypt or another authority with ACME: see docs/install/lets-encrypt.md.
    pub acme: Acme,
}

impl Default for Tls {
    fn default() -> Self {
        Self {
            cert_file: None,
            key_file: None,
            password_file: None,
            extra_names: Vec::new(),
            authority_secret_file: None,
            strict_transport_seconds: 365 * 24 * 3600,
            acme: Acme::default(),
        }
    }
}

/// Who can create an account.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Registration {
    /// `closed`: only administrators create accounts. `token`: people with a registration token (`alphorn token add`)
    /// can register. `open`: anybody who can reach the server can register.
    pub mode: RegistrationMode,
    /// Secret for `/_synapse/admin/v1/register`, with which scripts create accounts. Without it, the endpoint is
    /// disabled.
    pub shared_secret: Option<Secret>,
    /// Allow guest accounts.
    pub allow_guests: bool,
}

/// Who can create an account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum RegistrationMode {
    /// Only administrators.
    Closed,
    /// People with a registration token.
    #[default]
    Token,
    /// Anybody.
    Open,
}

/// The user directory.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct People {
    /// Whom users find in the user directory. `everybody`: all accounts of this server. `acquainted`: people who share
    /// a room with them or are in a public room. `auto`: everybody, unless registration is open.
    pub directory: PeopleDirectory,
}

/// Whom users find in the user directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum PeopleDirectory {
    /// Everybody, unless registration is open.
    #[default]
    Auto,
    /// Every account of this server.
    Everybody,
    /// People who share a room with them or are in a public room.
    Acquainted,
}

/// A string that never appears in logs or debug output.
#[derive(Clone, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(transparent)]
pub struct Secret(String);

impl Secret {
    /// The text itself; only for the code that checks against it.
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Secret(..)")
    }
}

/// Defaults and permissions for rooms.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Rooms {
    /// Room version of new rooms, from `1` to `12`.
    pub default_version: String,
    /// Allow all users to list rooms in the public directory. Otherwise only administrators can.
    pub anyone_may_publish: bool,
    /// Show the public room directory only to signed-in users.
    pub public_directory_requires_auth: bool,
}

impl Default for Rooms {
    fn default() -> Self {
        Self {
            default_version: "12".to_owned(),
            anyone_may_publish: true,
            public_directory_requires_auth: true,
        }
    }
}

/// Clusters of several nodes: see docs/install/cluster.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    /// Addresses of all NATS servers that store the cluster's log, nearest first, for example `tls://10.0.0.1:4222`. If
    /// the list is empty, this is a single server with the log in its data directory.
    pub nats: Vec<String>,
    /// Also use other NATS servers that these announce. `alphorn cluster create` and `join` enable it.
    pub discover: bool,
    /// Name of the cluster. Clusters that share NATS servers need different names.
    pub name: String,
    /// Name of this node's site. The first site has none. A standby site mirrors the log of the first one.
    pub site: String,
    /// Number of this node. It must be unique across all sites and never change.
    pub node: u32,
    /// Secret that all nodes share, at least 16 characters. It encrypts the server's keys in the log, and authenticates
    /// records and messages between nodes.
    pub secret: Option<Secret>,
    /// A node that lacks more records than this, and more than it already has, fetches a snapshot of another node's
    /// database instead of reading the records from the log.
    pub copy_from_records: u64,
    /// Days after which records are deleted from the NATS servers, once every node and the latest backup have them. The
    /// nodes keep them in their databases. 0: never, so that the NATS servers also keep what was destroyed or erased.
    pub trim_after_days: u32,
    /// URL at which clients and load balancers reach this node directly, for example `https://node1.example.org`.
    pub node_url: Option<String>,
    /// On shutdown, seconds between announcing it to other nodes and load balancers, and refusing connections.
    pub leave_seconds: u64,
    /// Declare that nobody else can listen or write on the network to the NATS servers, for example because it is a
    /// VPN. Otherwise, addresses other than loopback require TLS.
    pub private_network: bool,
    /// User name for the NATS servers.
    pub user: Option<String>,
    /// Password of `user`.
    pub password: Option<Secret>,
    /// File with NATS credentials, instead of `user` and `password`.
    pub credentials_file: Option<PathBuf>,
    /// Certificates of the authority that issued the certificates of the NATS servers, in PEM format.
    pub ca_file: Option<PathBuf>,
    /// Certificate of this node, if the NATS servers require one, in PEM format.
    pub cert_file: Option<PathBuf>,
    /// Private key of `cert_file`, in PEM format.
    pub key_file: Option<PathBuf>,
}

impl Default for Cluster {
    fn default() -> Self {
        Self {
            nats: Vec::new(),
            discover: false,
            name: "alphorn".to_owned(),
            site: String::new(),
            node: 1,
            secret: None,
            copy_from_records: 20_000,
            trim_after_days: 7,
            node_url: None,
            leave_seconds: 3,
            private_network: false,
            user: None,
            password: None,
            credentials_file: None,
            ca_file: None,
            cert_file: None,
            key_file: None,
        }
    }
}

/// Limits on what clients can use.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Maximum size of a request body in bytes, except for file uploads.
    pub max_body_bytes: u64,
    /// Maximum size of an uploaded file in bytes.
    pub max_upload_bytes: u64,
    /// Memory in bytes for incomplete request bodies. Unauthenticated clients together can use a quarter of it, and one
    /// account an eighth. When it is exhausted, the largest user loses requests.
    pub max_receiving_bytes: u64,
    /// Maximum number of open connections. When it is reached, a new connection replaces the oldest idle one of the
    /// network that has the most idle connections.
    pub max_connections: u32,
    /// Maximum number of open connections from one IPv4 address or IPv6 /64 network. Trusted proxies are exempt.
    pub max_connections_per_address: u32,
    /// Seconds within which a client must have sent the headers of a request, counted from the end of the previous
    /// request. Idle connections are closed after the same time. Set it higher than the idle timeout of your reverse
    /// proxy.
    pub header_timeout_seconds: u64,
    /// Seconds after which a connection is closed if a request body or a response makes no progress.
    pub stall_timeout_seconds: u64,
    /// Seconds that running requests have to finish when the server stops.
    pub drain_seconds: u64,
    /// Enforce rate limits. `false` disables all of them, for tests and closed networks.
    pub rate_limits: bool,
    /// Failed sign-ins to one account from one network (an IPv4 address or IPv6 /64 network). Ten times as many are
    /// allowed to all accounts from one network, and to one account from all networks. Beyond the latter, only networks
    /// from which the account was used before can sign in to it.
    pub login: Rate,
    /// Attempts to register, for each address.
    pub registration: Rate,
    /// Events sent, for each user.
    pub message: Rate,
    /// Files uploaded, for each user.
    pub upload: Rate,
    /// Bytes of files uploaded, for each user.
    pub upload_bytes: Rate,
    /// Maximum total size of a user's files in bytes. 0: unlimited. Administrators can change it while the server runs.
    pub max_media_bytes_per_user: u64,
    /// Maximum size in bytes of a file that is fetched from another server.
    pub max_remote_file_bytes: u64,
    /// Maximum total size in bytes of the copies of other servers' files. When it is reached, the oldest copies are deleted.
    pub max_remote_media_bytes: u64,
    /// Bytes written to the log, for each user: messages, keys and settings, but not files. An eighth is reserved for
    /// messages and cannot be used by large data that can wait, such as key backups.
    pub written_bytes: Rate,
    /// Bytes written to the log, for all users of one IPv4 address or IPv6 /64 network together.
    pub written_bytes_per_network: Rate,
    /// Bytes written to the log, for all unauthenticated clients together. These are mainly new accounts.
    pub written_bytes_of_strangers: Rate,
    /// Bytes of account data written, for each user.
    pub account_data_bytes: Rate,
    /// Maximum total size of a user's account data in bytes. Every client reads all of it when it starts.
    pub max_account_data_bytes: u64,
    /// Bytes of to-device messages sent, for each user. These are mainly keys of encrypted rooms.
    pub to_device_bytes: Rate,
    /// Memory in bytes for push notifications whose gateways do not respond. Further ones are read from the log again.
    pub max_waiting_push_bytes: u64,
    /// Disk space in bytes that is reserved for messages, at most a tenth of the disk. When only the reserve is left,
    /// uploads, key backups and account data are refused.
    pub disk_reserve_bytes: u64,
    /// Limits on creating thumbnails.
    pub thumbnails: Thumbnails,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            max_body_bytes: 4 * 1024 * 1024,
            max_upload_bytes: 50 * 1024 * 1024,
            max_receiving_bytes: 128 * 1024 * 1024,
            max_connections: 20_000,
            max_connections_per_address: 15_000,
            header_timeout_seconds: 75,
            stall_timeout_seconds: 60,
            drain_seconds: 10,
            rate_limits: true,
            login: Rate { per_second: 0.05, burst: 10 },
            registration: Rate { per_second: 0.2, burst: 5 },
            message: Rate { per_second: 10.0, burst: 50 },
            upload: Rate { per_second: 2.0, burst: 20 },
            upload_bytes: Rate { per_second: 2_097_152.0, burst: 512 * 1024 * 1024 },
            max_media_bytes_per_user: 10 * 1024 * 1024 * 1024,
            max_remote_file_bytes: 100 * 1024 * 1024,
            max_remote_media_bytes: 10 * 1024 * 1024 * 1024,
            written_bytes: Rate { per_second: 32_768.0, burst: 256 * 1024 * 1024 },
            written_bytes_per_network: Rate { per_second: 1_048_576.0, burst: 2 * 1024 * 1024 * 1024 },
            written_bytes_of_strangers: Rate { per_second: 65_536.0, burst: 64 * 1024 * 1024 },
            account_data_bytes: Rate { per_second: 16_384.0, burst: 64 * 1024 * 1024 },
            max_account_data_bytes: 16 * 1024 * 1024,
            to_device_bytes: Rate { per_second: 32_768.0, burst: 64 * 1024 * 1024 },
            max_waiting_push_bytes: 32 * 1024 * 1024,
            disk_reserve_bytes: 1024 * 1024 * 1024,
            thumbnails: Thumbnails::default(),
        }
    }
}

/// A rate limit: a token bucket with `burst` tokens, refilled at `per_second`.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Rate {
    /// Long-term average per second. Fractions are possible.
    pub per_second: f64,
    /// Maximum number at once.
    pub burst: u32,
}

/// Limits on creating thumbnails.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Thumbnails {
    /// Largest image that is decoded, in pixels (width times height).
    pub max_source_pixels: u64,
    /// Number of thumbnails that are created at the same time.
    pub max_parallel: u32,
    /// Milliseconds after which creating a thumbnail is aborted.
    pub timeout_ms: u64,
}

impl Default for Thumbnails {
    fn default() -> Self {
        Self { max_source_pixels: 210_000_000, max_parallel: 2, timeout_ms: 10_000 }
    }
}

/// Password hashing (Argon2id) and minimum length.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Passwords {
    /// Memory for each hash, in KiB.
    pub memory_kib: u32,
    /// Number of passes over the memory.
    pub iterations: u32,
    /// Number of lanes, from 1 to 255.
    pub parallelism: u32,
    /// Minimum length of new passwords, in characters.
    pub min_length: u32,
}

impl Default for Passwords {
    fn default() -> Self {
        Self { memory_kib: 19_456, iterations: 2, parallelism: 1, min_length: 8 }
    }
}

/// Connections from this server to others.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Egress {
    /// Allow connections to private and loopback addresses. Enable this only in closed networks.
    pub allow_private_addresses: bool,
    /// The proxy for all HTTP requests, for example `http://user:password@proxy.example.org:3128`. See
    /// docs/install/outgoing-proxy.md.
    pub proxy: Option<Secret>,
    /// Hosts that are reached without the proxy, like this machine: names with their subdomains, addresses and networks, for
    /// example `["example.org", "10.0.0.0/8"]`.
    pub proxy_exceptions: Vec<String>,
    /// Domains that the proxy may look up although a user has chosen them, for example `["ntfy.sh"]`. For other such hosts, it
    /// receives an address that this server has checked. `matrix.org` and `push.services` are always included.
    pub proxy_resolves: Vec<String>,
    /// The organisation's root certificates in PEM format. All connections trust them in addition to those of this machine.
    pub ca_file: Option<PathBuf>,
}

/// Previews of links: title, description and image of the page, which the sender's client adds to a message. The server
/// requests the pages, and learns which ones are sent.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LinkPreviews {
    /// Create previews. Administrators can change this at run time.
    pub enabled: bool,
    /// Hosts that can have private addresses, for example `["intranet.example.org"]`. Other requests only go to public
    /// addresses. All users of this server can see the previews.
    pub internal_hosts: Vec<String>,
}

/// Logging to standard error.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Log {
    /// `human`: readable lines. `json`: one JSON object per line. `auto`: `human` on a terminal, otherwise `json`.
    pub format: LogFormat,
    /// Minimum log level, optionally with other levels for some modules: `info`, or `info,alphorn_engine=debug`.
    pub level: String,
}

impl Default for Log {
    fn default() -> Self {
        Self { format: LogFormat::Auto, level: "info".to_owned() }
    }
}

/// The format of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// `Human` on a terminal, otherwise `Json`.
    #[default]
    Auto,
    /// One readable line for each event.
    Human,
    /// One JSON object for each event.
    Json,
}

/// Prometheus metrics at `/metrics`.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Metrics {
    /// Serve `/metrics`.
    pub enabled: bool,
    /// Networks whose clients can read `/metrics`.
    pub allowed_networks: Vec<String>,
}

impl Default for Metrics {
    fn default() -> Self {
        Self { enabled: true, allowed_networks: vec!["127.0.0.0/8".to_owned(), "::1/128".to_owned()] }
    }
}

impl Egress {
    /// Returns where requests to push gateways and other servers can go.
    #[must_use]
    pub fn destinations(&self) -> alphorn_egress::Destinations {
        match self.allow_private_addresses {
            true => alphorn_egress::Destinations::All,
            false => alphorn_egress::Destinations::Public { internal_hosts: Vec::new() },
        }
    }
}
