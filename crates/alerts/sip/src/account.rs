//! What is known about a phone system, and what can go wrong with it.

use rsipstack::dialog::authenticate::Credential;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What carries the signalling. Speech is never encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SipTransport {
    /// UDP, usually on port 5060.
    #[default]
    Udp,
    /// TCP, usually on port 5060.
    Tcp,
    /// TLS, usually on port 5061.
    Tls,
}

/// The access to a phone system. The caller has checked that its texts fit into SIP headers.
#[derive(Clone)]
pub struct SipAccount {
    /// Its name or address.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// What carries the signalling.
    pub transport: SipTransport,
    /// The host in SIP addresses.
    pub domain: String,
    /// The number or user that calls.
    pub user: String,
    /// The name for digest authentication.
    pub auth_user: String,
    /// Empty if the system recognises this server by its address.
    pub password: String,
    /// Whether it is an extension that registers, and not a trunk.
    pub registers: bool,
    /// This server's port for UDP, or 0 for any.
    pub local_port: u16,
}

impl SipAccount {
    pub(crate) fn credential(&self) -> Option<Credential> {
        let credential = Credential {
            username: self.auth_user.clone(),
            password: self.password.clone(),
            ..Credential::default()
        };
        (!self.password.is_empty()).then_some(credential)
    }
}

/// Why a request to a phone system has failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SipError {
    /// There is no connection.
    #[error("cannot reach the phone system: {0}")]
    Connection(String),
    /// Nothing came back.
    #[error("the phone system does not respond: check its address, the transport and the firewall")]
    Silent,
    /// Digest authentication has failed.
    #[error("the phone system does not accept the user or the password")]
    Credentials,
    /// It was refused with this status.
    #[error("the phone system responded with status {0}{hint}", hint = hint(*.0))]
    Status(u16),
    /// The two sides share no format for speech.
    #[error("the phone system does not accept the audio: allow G.711 without encryption")]
    Audio,
    /// A message makes no sense. The library's details are dropped, because they quote numbers.
    #[error("a SIP message is invalid")]
    Protocol,
}

const fn hint(status: u16) -> &'static str {
    match status {
        300..400 => ": it redirects the call instead of forwarding it",
        403 => ": it does not permit this",
        404 | 484 | 604 => ": it does not know this number",
        _ => "",
    }
}

impl SipError {
    pub(crate) const fn of_status(status: u16) -> Self {
        match status {
            401 | 407 => Self::Credentials,
            415 | 488 | 606 => Self::Audio,
            _ => Self::Status(status),
        }
    }

    pub(crate) fn connection(error: impl std::fmt::Display) -> Self {
        Self::Connection(error.to_string())
    }
}

impl From<rsipstack::Error> for SipError {
    fn from(_: rsipstack::Error) -> Self {
        Self::Protocol
    }
}
