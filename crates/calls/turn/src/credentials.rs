//! Credentials and nonces. Both are derived from a secret, so the server stores nothing for a client before it has proved
//! its account and its address.

use std::net::SocketAddr;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use md5::{Digest as _, Md5};
use ring::hmac;

use crate::message::IntegrityKey;

/// The realm of all credentials.
pub const REALM: &str = "alphorn";

/// For how long credentials can create allocations. Existing allocations outlast that.
pub const CREDENTIALS_LIFETIME: Duration = Duration::from_secs(3_600);

/// A nonce is valid in the period in which it was issued, and in the next one.
const NONCE_PERIOD_MS: u64 = 1_800_000;

/// What a client needs to use the server.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    /// The time of expiry and a pseudonym of the account. Clients send it unencrypted.
    pub username: String,
    /// The secret from which the client derives its key.
    pub password: String,
}

impl Credentials {
    /// Returns the key that signs messages. Specification: RFC 8489, section 9.2.2.
    #[must_use]
    pub fn integrity_key(&self) -> IntegrityKey {
        Md5::digest(format!("{}:{REALM}:{}", self.username, self.password)).into()
    }
}

/// Whose credentials a request has.
#[derive(Clone, Copy)]
pub(crate) struct Holder<'a> {
    pub(crate) expiry_s: u64,
    /// The pseudonym of the account.
    pub(crate) account: &'a str,
    /// The session in a call with which the credentials end.
    pub(crate) session: Option<u64>,
}

impl<'a> Holder<'a> {
    pub(crate) fn parse(username: &'a str) -> Option<Self> {
        let mut parts = username.splitn(3, ':');
        let (expiry_s, account) = (parts.next()?.parse().ok()?, parts.next()?);
        Some(Self { expiry_s, account, session: parts.next().map(str::parse).transpose().ok()? })
    }
}

/// Issues and checks credentials.
#[derive(Clone)]
pub struct CredentialKey(hmac::Key);

impl CredentialKey {
    /// Derives the key from a secret that all nodes share.
    #[must_use]
    pub fn new(secret: &[u8]) -> Self {
        let derived = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), b"alphorn turn");
        Self(hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()))
    }

    /// Issues credentials for an account.
    #[must_use]
    pub fn issue(&self, now_ms: u64, account: &str) -> Credentials {
        let expiry = now_ms / 1000 + CREDENTIALS_LIFETIME.as_secs();
        self.credentials(&format!("{expiry}:{}", self.pseudonym(account)))
    }

    /// Issues credentials that are valid between [`crate::Turn::begin_session`] and [`crate::Turn::end_session`].
    #[must_use]
    pub fn issue_for_session(&self, now_ms: u64, account: &str, session: u64) -> Credentials {
        self.credentials(&format!("{}:{session}", self.issue(now_ms, account).username))
    }

    pub(crate) fn pseudonym(&self, account: &str) -> String {
        self.derive(&format!("account {account}"), 12)
    }

    pub(crate) fn credentials(&self, username: &str) -> Credentials {
        Credentials {
            username: username.to_owned(),
            password: self.derive(&format!("password {username}"), 18),
        }
    }

    pub(crate) fn nonce(&self, now_ms: u64, client: SocketAddr) -> String {
        self.derive(&format!("nonce {} {client}", now_ms / NONCE_PERIOD_MS), 9)
    }

    pub(crate) fn is_nonce(&self, now_ms: u64, client: SocketAddr, nonce: &[u8]) -> bool {
        let times = [now_ms, now_ms.saturating_sub(NONCE_PERIOD_MS)];
        times.into_iter().any(|time| self.nonce(time, client).as_bytes() == nonce)
    }

    fn derive(&self, subject: &str, bytes: usize) -> String {
        URL_SAFE_NO_PAD.encode(&hmac::sign(&self.0, subject.as_bytes()).as_ref()[..bytes])
    }
}
