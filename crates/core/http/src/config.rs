//! Settings from the configuration file.

use tokio::sync::watch;

/// Settings that handlers need, taken from the configuration at start.
#[derive(Debug, Clone)]
pub struct HandlerConfig {
    /// The URL at which clients reach the server, with scheme and without trailing slash, if configured.
    pub public_base_url: Option<String>,
    /// The version of new rooms.
    pub default_room_version: String,
    /// Whether anybody can register.
    pub registration_open: bool,
    /// Whether people with a registration token can register.
    pub registration_tokens: bool,
    /// The secret of Synapse's shared-secret registration, if enabled.
    pub registration_shared_secret: Option<String>,
    /// Whether guest accounts can be created.
    pub allow_guests: bool,
    /// The minimum length of a password, in characters.
    pub password_length_min: usize,
    /// The largest JSON body in bytes.
    pub body_bytes_max: usize,
    /// The memory for all request bodies that are being received, in bytes.
    pub body_memory_bytes_max: u64,
    /// The largest upload in bytes.
    pub upload_bytes_max: u64,
    /// The total size of the files that one user can store, in bytes, or `None` if unlimited.
    pub media_bytes_per_user_max: Option<u64>,
    /// Whether the server fetches previews of links.
    pub link_previews: bool,
    /// Whether the legacy media endpoints serve files without authentication.
    pub unauthenticated_media: bool,
    /// Whether all users can add rooms to the public directory, or only administrators.
    pub anyone_may_publish: bool,
    /// Whether the public directory can be read without signing in.
    pub public_directory_open: bool,
    /// Whether the user directory returns all users, or only those who could be met in a room. `None`: all users,
    /// unless anybody can register.
    pub search_finds_everyone: Option<bool>,
    /// The hosts of the push services to which Web Push pushers can lead.
    pub web_push_services: Vec<String>,
    /// Whether presence is enabled.
    pub presence: bool,
    /// Whether devices can follow world-readable rooms without joining them.
    pub peeking: bool,
    /// Whether the tokens at the start of a room are those that Synapse returns.
    pub synapse_pagination: bool,
    /// Whether push rules can mark events as unread, and `/sync` counts them.
    pub mark_unread: bool,
    /// Whether a member who joins again gets the room in the next `/sync`.
    pub repeated_joins: bool,
    /// Whether `/events` without a token continues after the device's last `/sync`.
    pub events_follow_sync: bool,
    /// Whether sites copy fallback keys to each other, and use them while they are cut off.
    pub copy_fallback_keys: bool,
    /// In a cluster, the URLs of the nodes that serve clients now.
    pub nodes: Option<watch::Receiver<Vec<String>>>,
    /// The country that the file names for phone numbers. Use [`crate::App::country_code`], which also knows a saved one.
    pub country_code: Option<u16>,
    /// Whether the file names a mail server. Without one, an administrator can have saved one.
    pub email: bool,
    /// The path of the call service, or `None` if calls are disabled.
    pub calls_path: Option<&'static str>,
}

impl HandlerConfig {
    /// The URL at which clients reach the server, if it is configured or a node of the cluster announces one.
    #[must_use]
    pub fn client_url(&self) -> Option<String> {
        let node = || self.nodes.as_ref().and_then(|nodes| nodes.borrow().first().cloned());
        self.public_base_url.clone().or_else(node)
    }

    /// The URL of the call service.
    #[must_use]
    pub fn calls_url(&self) -> Option<String> {
        Some(format!("{}{}", self.client_url()?, self.calls_path?))
    }
}

impl Default for HandlerConfig {
    fn default() -> Self {
        Self {
            public_base_url: None,
            default_room_version: "12".to_owned(),
            registration_open: false,
            registration_tokens: true,
            registration_shared_secret: None,
            allow_guests: false,
            password_length_min: 8,
            body_bytes_max: 1 << 20,
            body_memory_bytes_max: 128 << 20,
            upload_bytes_max: 50 << 20,
            media_bytes_per_user_max: None,
            link_previews: false,
            unauthenticated_media: false,
            anyone_may_publish: true,
            public_directory_open: false,
            search_finds_everyone: None,
            web_push_services: Vec::new(),
            presence: true,
            peeking: false,
            synapse_pagination: false,
            mark_unread: false,
            repeated_joins: false,
            events_follow_sync: false,
            copy_fallback_keys: true,
            country_code: None,
            email: false,
            nodes: None,
            calls_path: None,
        }
    }
}
