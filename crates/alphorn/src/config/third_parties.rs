//! The sections `[addresses]`, `[captcha]` and `[compatibility]`.

use std::path::PathBuf;

use alphorn_threepids::Requirement;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// E-mail addresses of accounts, and identity servers.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Addresses {
    /// Users can add e-mail addresses to their accounts, which they confirm with a link. Needs `[email]`.
    pub(crate) validate: bool,
    /// The only domains to which such links are sent, for example `["example.org"]`. Empty: all.
    pub(crate) domains: Vec<String>,
    /// Whether open registration asks for an address: `off`, `optional` or `required`.
    pub(crate) registration: Requirement,
    /// Users can reset their passwords by e-mail. Never applies to administrators, to accounts with a second factor, or to
    /// those of a directory.
    pub(crate) password_reset: bool,
    /// The link opens a page with a button. Otherwise opening it confirms the address, even if a mail filter does that. A
    /// password reset always has the button.
    pub(crate) confirm_with_button: bool,
    /// PEM file with additional certificate authorities that are trusted for identity servers.
    pub(crate) ca_file: Option<PathBuf>,
    /// The identity servers at which users can publish addresses, and through which they can invite by address.
    pub(crate) identity_servers: Vec<IdentityServer>,
}

impl Default for Addresses {
    fn default() -> Self {
        Self {
            validate: false,
            domains: Vec::new(),
            registration: Requirement::Off,
            password_reset: false,
            confirm_with_button: true,
            ca_file: None,
            identity_servers: Vec::new(),
        }
    }
}

/// An identity server.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentityServer {
    /// The host as clients name it, for example `id.example.org` or `id.example.org:8090`. `:*` allows all ports.
    pub(crate) name: String,
    /// PEM file with the server's own certificate, if that is self-signed. No other certificate is accepted then.
    #[serde(default)]
    pub(crate) certificate_file: PathBuf,
}

/// A captcha for open registration.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Captcha {
    /// Whether open registration asks for a captcha: `off`, `required`, or `optional` to try it out with clients first.
    pub(crate) registration: Requirement,
    /// The site key, which clients receive.
    pub(crate) public_key: String,
    /// A file with the secret key.
    pub(crate) secret_file: Option<PathBuf>,
    /// Where solutions are verified. The service receives the IP address of the person who registers.
    pub(crate) verify_url: String,
    /// PEM file with additional certificate authorities that are trusted for that service.
    pub(crate) ca_file: Option<PathBuf>,
}

impl Default for Captcha {
    fn default() -> Self {
        Self {
            registration: Requirement::Off,
            public_key: String::new(),
            secret_file: None,
            verify_url: "https://www.recaptcha.net/recaptcha/api/siteverify".to_owned(),
            ca_file: None,
        }
    }
}

/// Behaviour that is not in the current specification.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Compatibility {
    /// Messages without `m.mentions`, as older clients, bots and bridges send them, notify people whose name they contain,
    /// and everybody with `@room`. The specification removed these push rules in version 1.17.
    pub(crate) legacy_mentions: bool,
    /// The page of `/messages` that reaches the start of a room has an `end` token, and an empty page follows. If an
    /// initial sync has all events of a room, its `prev_batch` returns them again. Synapse does both.
    pub(crate) synapse_pagination: bool,
    /// The deprecated `POST /account/3pid` adds an e-mail address without asking for the password. Cannot be combined with
    /// `addresses.password_reset`.
    pub(crate) add_address_without_password: bool,
    /// Clients can follow world-readable rooms of this server without joining them (MSC2753).
    pub(crate) peeking: bool,
    /// Unencrypted messages with `org.matrix.self_destruct_after` are redacted at that time in the name of their sender
    /// (MSC2228).
    pub(crate) self_destructing_messages: bool,
    /// Push rules can have the action `org.matrix.msc2625.mark_unread`, and `/sync` counts unread messages (MSC2625).
    pub(crate) mark_unread: bool,
    /// A member who joins a room again gets it in the next `/sync`, for clients that wait for a room after each join.
    pub(crate) repeated_joins: bool,
    /// The deprecated `/events` without a token continues after the device's last `/sync`, for scripts that use both.
    pub(crate) events_follow_sync: bool,
}
