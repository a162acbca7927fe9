//! The sections of the configuration. Their doc comments are the text of the reference page.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::acme::Acme;

/// An address on which the server listens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Listener {
    /// IP address and port, for example `0.0.0.0:8448` or `[::]:8448`.
    pub(crate) address: String,
    /// Use TLS. Listeners without TLS belong behind a reverse proxy.
    #[serde(default)]
    pub(crate) tls: bool,
}

/// The header in which proxies send the client's address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ProxyHeader {
    /// `X-Forwarded-For`.
    #[default]
    XForwardedFor,
    /// `Forwarded` of RFC 7239.
    Forwarded,
}

impl ProxyHeader {
    /// The name of the header, in lower case.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::XForwardedFor => "x-forwarded-for",
            Self::Forwarded => "forwarded",
        }
    }
}

/// The server's TLS certificate.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Tls {
    /// Certificate chain in PEM format. It is reloaded when the file changes. Without it, the server creates a private
    /// certificate authority at the first start, which devices have to trust.
    pub(crate) cert_file: Option<PathBuf>,
    /// Private key of `cert_file`, in PEM format.
    pub(crate) key_file: Option<PathBuf>,
    /// Additional host names and IP addresses in the certificate that the private certificate authority issues. Which
    /// names are possible is determined when the authority is created: see docs/operation.md.
    pub(crate) extra_names: Vec<String>,
    /// File with the secret that encrypts the key of the private certificate authority, at least 16 characters. Without
    /// it, the server generates the secret in the data directory, in a file that backups do not contain.
    pub(crate) authority_secret_file: Option<PathBuf>,
    /// Seconds for which browsers that have visited the server use only encrypted connections to its host name
    /// (`Strict-Transport-Security`). 0 disables the header. It is only sent with `cert_file` or ACME: after the
    /// replacement of a private certificate authority, browsers would refuse to connect.
    pub(crate) strict_transport_seconds: u64,
    /// Certificates from Let's Encrypt or another authority with ACME: see docs/certificates.md.
    pub(crate) acme: Acme,
}

impl Default for Tls {
    fn default() -> Self {
        Self {
            cert_file: None,
            key_file: None,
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
pub(crate) struct Registration {
    /// `closed`: only administrators create accounts. `token`: people with a registration token (`alphorn token add`)
    /// can register. `open`: anybody who can reach the server can register.
    pub(crate) mode: RegistrationMode,
    /// Secret for `/_synapse/admin/v1/register`, with which scripts create accounts. Without it, the endpoint is
    /// disabled.
    pub(crate) shared_secret: Option<Secret>,
    /// Allow guest accounts.
    pub(crate) allow_guests: bool,
}

/// Who can create an account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RegistrationMode {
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
pub(crate) struct People {
    /// Whom users find in the user directory. `everybody`: all accounts of this server. `acquainted`: people who share
    /// a room with them or are in a public room. `auto`: everybody, unless registration is open.
    pub(crate) directory: PeopleDirectory,
}

/// Whom users find in the user directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PeopleDirectory {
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
pub(crate) struct Secret(String);

impl Secret {
    /// The text itself; only for the code that checks against it.
    pub(crate) fn reveal(&self) -> &str {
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
pub(crate) struct Rooms {
    /// Room version of new rooms, from `1` to `12`.
    pub(crate) default_version: String,
    /// Allow all users to list rooms in the public directory. Otherwise only administrators can.
    pub(crate) anyone_may_publish: bool,
    /// Show the public room directory only to signed-in users.
    pub(crate) public_directory_requires_auth: bool,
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

/// Clusters of several nodes: see docs/cluster.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Cluster {
    /// Addresses of all NATS servers that store the cluster's log, nearest first, for example `tls://10.0.0.1:4222`. If
    /// the list is empty, this is a single server with the log in its data directory.
    pub(crate) nats: Vec<String>,
    /// Also use other NATS servers that these announce. `alphorn cluster create` and `join` enable it.
    pub(crate) discover: bool,
    /// Name of the cluster. Clusters that share NATS servers need different names.
    pub(crate) name: String,
    /// Name of this node's site. The first site has none. A standby site mirrors the log of the first one.
    pub(crate) site: String,
    /// Number of this node. It must be unique across all sites and never change.
    pub(crate) node: u32,
    /// Secret that all nodes share, at least 16 characters. It encrypts the server's keys in the log, and authenticates
    /// records and messages between nodes.
    pub(crate) secret: Option<Secret>,
    /// A node that lacks more records than this, and more than it already has, fetches a snapshot of another node's
    /// database instead of reading the records from the log.
    pub(crate) copy_from_records: u64,
    /// Days after which records are deleted from the NATS servers, once every node and the latest backup have them. The
    /// nodes keep them in their databases. 0: never, so that the NATS servers also keep what was destroyed or erased.
    pub(crate) trim_after_days: u32,
    /// URL at which clients and load balancers reach this node directly, for example `https://node1.example.org`.
    pub(crate) node_url: Option<String>,
    /// On shutdown, seconds between announcing it to other nodes and load balancers, and refusing connections.
    pub(crate) leave_seconds: u64,
    /// Declare that nobody else can listen or write on the network to the NATS servers, for example because it is a
    /// VPN. Otherwise, addresses other than loopback require TLS.
    pub(crate) private_network: bool,
    /// User name for the NATS servers.
    pub(crate) user: Option<String>,
    /// Password of `user`.
    pub(crate) password: Option<Secret>,
    /// File with NATS credentials, instead of `user` and `password`.
    pub(crate) credentials_file: Option<PathBuf>,
    /// Certificates of the authority that issued the certificates of the NATS servers, in PEM format.
    pub(crate) ca_file: Option<PathBuf>,
    /// Certificate of this node, if the NATS servers require one, in PEM format.
    pub(crate) cert_file: Option<PathBuf>,
    /// Private key of `cert_file`, in PEM format.
    pub(crate) key_file: Option<PathBuf>,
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
pub(crate) struct Limits {
    /// Maximum size of a request body in bytes, except for file uploads.
    pub(crate) max_body_bytes: u64,
    /// Maximum size of an uploaded file in bytes.
    pub(crate) max_upload_bytes: u64,
    /// Memory in bytes for incomplete request bodies. Unauthenticated clients together can use a quarter of it, and one
    /// account an eighth. When it is exhausted, the largest user loses requests.
    pub(crate) max_receiving_bytes: u64,
    /// Maximum number of open connections. When it is reached, a new connection replaces the oldest idle one of the
    /// network that has the most idle connections.
    pub(crate) max_connections: u32,
    /// Maximum number of open connections from one IPv4 address or IPv6 /64 network. Trusted proxies are exempt.
    pub(crate) max_connections_per_address: u32,
    /// Seconds within which a client must have sent the headers of a request, counted from the end of the previous
    /// request. Idle connections are closed after the same time. Set it higher than the idle timeout of your reverse
    /// proxy.
    pub(crate) header_timeout_seconds: u64,
    /// Seconds after which a connection is closed if a request body or a response makes no progress.
    pub(crate) stall_timeout_seconds: u64,
    /// Seconds that running requests have to finish when the server stops.
    pub(crate) drain_seconds: u64,
    /// Enforce rate limits. `false` disables all of them, for tests and closed networks.
    pub(crate) rate_limits: bool,
    /// Failed sign-ins to one account from one network (an IPv4 address or IPv6 /64 network). Ten times as many are
    /// allowed to all accounts from one network, and to one account from all networks. Beyond the latter, only networks
    /// from which the account was used before can sign in to it.
    pub(crate) login: Rate,
    /// Attempts to register, for each address.
    pub(crate) registration: Rate,
    /// Events sent, for each user.
    pub(crate) message: Rate,
    /// Files uploaded, for each user.
    pub(crate) upload: Rate,
    /// Bytes of files uploaded, for each user.
    pub(crate) upload_bytes: Rate,
    /// Maximum total size of a user's files in bytes. 0: unlimited. Administrators can change it while the server runs.
    pub(crate) max_media_bytes_per_user: u64,
    /// Maximum size in bytes of a file that is fetched from another server.
    pub(crate) max_remote_file_bytes: u64,
    /// Maximum total size in bytes of the copies of other servers' files. When it is reached, the oldest copies are deleted.
    pub(crate) max_remote_media_bytes: u64,
    /// Bytes written to the log, for each user: messages, keys and settings, but not files. An eighth is reserved for
    /// messages and cannot be used by large data that can wait, such as key backups.
    pub(crate) written_bytes: Rate,
    /// Bytes written to the log, for all users of one IPv4 address or IPv6 /64 network together.
    pub(crate) written_bytes_per_network: Rate,
    /// Bytes written to the log, for all unauthenticated clients together. These are mainly new accounts.
    pub(crate) written_bytes_of_strangers: Rate,
    /// Bytes of account data written, for each user.
    pub(crate) account_data_bytes: Rate,
    /// Maximum total size of a user's account data in bytes. Every client reads all of it when it starts.
    pub(crate) max_account_data_bytes: u64,
    /// Bytes of to-device messages sent, for each user. These are mainly keys of encrypted rooms.
    pub(crate) to_device_bytes: Rate,
    /// Memory in bytes for push notifications whose gateways do not respond. Further ones are read from the log again.
    pub(crate) max_waiting_push_bytes: u64,
    /// Disk space in bytes that is reserved for messages, at most a tenth of the disk. When only the reserve is left,
    /// uploads, key backups and account data are refused.
    pub(crate) disk_reserve_bytes: u64,
    /// Limits on creating thumbnails.
    pub(crate) thumbnails: Thumbnails,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            max_body_bytes: 4 * 1024 * 1024,
            max_upload_bytes: 50 * 1024 * 1024,
            max_receiving_bytes: 128 * 1024 * 1024,
            max_connections: 20_000,
            max_connections_per_address: 2_000,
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
pub(crate) struct Rate {
    /// Long-term average per second. Fractions are possible.
    pub(crate) per_second: f64,
    /// Maximum number at once.
    pub(crate) burst: u32,
}

/// Limits on creating thumbnails.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Thumbnails {
    /// Largest image that is decoded, in pixels (width times height).
    pub(crate) max_source_pixels: u64,
    /// Number of thumbnails that are created at the same time.
    pub(crate) max_parallel: u32,
    /// Milliseconds after which creating a thumbnail is aborted.
    pub(crate) timeout_ms: u64,
}

impl Default for Thumbnails {
    fn default() -> Self {
        Self { max_source_pixels: 210_000_000, max_parallel: 2, timeout_ms: 10_000 }
    }
}

/// Password hashing (Argon2id) and minimum length.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Passwords {
    /// Memory for each hash, in KiB.
    pub(crate) memory_kib: u32,
    /// Number of passes over the memory.
    pub(crate) iterations: u32,
    /// Number of lanes, from 1 to 255.
    pub(crate) parallelism: u32,
    /// Minimum length of new passwords, in characters.
    pub(crate) min_length: u32,
}

impl Default for Passwords {
    fn default() -> Self {
        Self { memory_kib: 19_456, iterations: 2, parallelism: 1, min_length: 8 }
    }
}

/// Application services, such as bridges.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct AppServices {
    /// Registration files of application services. They are read at the start.
    pub(crate) files: Vec<PathBuf>,
}

/// Connections from this server to others.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Egress {
    /// Allow connections to private and loopback addresses. Enable this only in closed networks.
    pub(crate) allow_private_addresses: bool,
    /// The proxy for all HTTP requests, for example `http://user:password@proxy.example.org:3128`. See docs/network.md.
    pub(crate) proxy: Option<Secret>,
    /// Hosts that are reached without the proxy, like this machine: names with their subdomains, addresses and networks, for
    /// example `["example.org", "10.0.0.0/8"]`.
    pub(crate) proxy_exceptions: Vec<String>,
    /// Domains that the proxy may look up although a user has chosen them, for example `["ntfy.sh"]`. For other such hosts, it
    /// receives an address that this server has checked. `matrix.org` and `push.services` are always included.
    pub(crate) proxy_resolves: Vec<String>,
    /// The organisation's root certificates in PEM format. All connections trust them in addition to those of this machine.
    pub(crate) ca_file: Option<PathBuf>,
}

/// Previews of links: title, description and image of the page, which the sender's client adds to a message. The server
/// requests the pages, and learns which ones are sent.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct LinkPreviews {
    /// Create previews. Administrators can change this at run time.
    pub(crate) enabled: bool,
    /// Hosts that can have private addresses, for example `["intranet.example.org"]`. Other requests only go to public
    /// addresses. All users of this server can see the previews.
    pub(crate) internal_hosts: Vec<String>,
}

/// Logging to standard error.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Log {
    /// `human`: readable lines. `json`: one JSON object per line. `auto`: `human` on a terminal, otherwise `json`.
    pub(crate) format: LogFormat,
    /// Minimum log level, optionally with other levels for some modules: `info`, or `info,alphorn_engine=debug`.
    pub(crate) level: String,
}

impl Default for Log {
    fn default() -> Self {
        Self { format: LogFormat::Auto, level: "info".to_owned() }
    }
}

/// The format of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum LogFormat {
    /// `Human` on a terminal, otherwise `Json`.
    #[default]
    Auto,
    /// One readable line for each event.
    Human,
    /// One JSON object for each event.
    Json,
}

/// Voice and video calls: see docs/calls.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Calls {
    /// Offer calls to Element Call and other clients of LiveKit's protocol. They need `public_base_url`.
    pub(crate) enabled: bool,
    /// The address for audio, video, STUN and TURN, by UDP and TCP. Firewalls should let clients reach it. If the UDP
    /// port is in use, the server starts without calls.
    pub(crate) listen: String,
    /// The IP addresses at which clients reach that port, if a firewall translates addresses. If the list is empty, clients
    /// try the addresses of this machine.
    pub(crate) addresses: Vec<IpAddr>,
    /// Host name and port for TURN over TLS, for example `turn.example.org:443`. If a listener uses TLS, the default is
    /// taken from `public_base_url`, or in a cluster from `cluster.node_url`.
    pub(crate) tls_address: Option<String>,
    /// Maximum number of participants in one call. All calls of this server together can have four times as many.
    pub(crate) max_participants: u32,
}

impl Default for Calls {
    fn default() -> Self {
        Self {
            enabled: true,
            listen: "[::]:3478".to_owned(),
            addresses: Vec::new(),
            tls_address: None,
            max_participants: 50,
        }
    }
}

/// Prometheus metrics at `/metrics`.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Metrics {
    /// Serve `/metrics`.
    pub(crate) enabled: bool,
    /// Networks whose clients can read `/metrics`.
    pub(crate) allowed_networks: Vec<String>,
}

impl Default for Metrics {
    fn default() -> Self {
        Self { enabled: true, allowed_networks: vec!["127.0.0.0/8".to_owned(), "::1/128".to_owned()] }
    }
}
