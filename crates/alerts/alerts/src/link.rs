//! Answer links. A link names an alert and a recipient, and is authenticated with a key that is not on the log.

use alphorn_alert_tables::recipient_handle;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};

/// The path of links, without the token. It is short because text messages are.
pub(crate) const PATH: &str = "/_alphorn/a";

/// The length of an alert's id, and of a recipient's handle.
pub const ID_CHARS: usize = 12;

const TAG_BYTES: usize = 12;

/// Creates and verifies the tokens of links.
pub struct LinkKey(Hmac<Sha256>);

impl LinkKey {
    /// Creates the key from a secret.
    #[must_use]
    pub fn new(secret: &[u8; 64]) -> Self {
        Self(Hmac::new(secret.into()))
    }

    /// Returns the token with which a person answers an alert.
    #[must_use]
    pub fn token(&self, alert: &str, user: &str) -> String {
        let subject = format!("{alert}{}", recipient_handle(alert, user));
        let tag = self.0.clone().chain_update(&subject).finalize().into_bytes();
        format!("{subject}{}", URL_SAFE_NO_PAD.encode(tag.get(..TAG_BYTES).unwrap_or_default()))
    }

    /// Returns the six digits with which a person answers by text message. They encode the first byte of the handle, by
    /// which the person is found, and a secret part, because the sender of a text message can be forged.
    pub(crate) fn reply_code(&self, alert: &str, user: &str) -> u32 {
        let handle = recipient_handle(alert, user);
        let group = u32::from_str_radix(handle.get(..2).unwrap_or_default(), 16).unwrap_or(0);
        let tag = self.0.clone().chain_update(format!("the reply code of {alert}{handle}")).finalize();
        let secret = tag.into_bytes().first_chunk().map_or(0, |bytes| u32::from_be_bytes(*bytes)) % 3_500;
        (391 + secret) * 256 + group
    }

    /// Derives the secret of a webhook. The input is longer than the subject of any link, so no link reveals it.
    pub fn webhook_secret(&self, salt: &str) -> [u8; 32] {
        self.0
            .clone()
            .chain_update("the secret of the webhook with the salt ")
            .chain_update(salt)
            .finalize()
            .into_bytes()
            .into()
    }

    /// Derives the key that signs reports. This input is longer than the subject of any link, too.
    pub fn report_seed(&self) -> [u8; 32] {
        self.0.clone().chain_update("the seed of the key that signs reports").finalize().into_bytes().into()
    }

    /// Returns the id of the alert and the handle of the recipient, if the token is genuine.
    #[must_use]
    pub fn verify<'a>(&self, token: &'a str) -> Option<(&'a str, &'a str)> {
        let (subject, tag) = token.split_at_checked(2 * ID_CHARS)?;
        let tag = URL_SAFE_NO_PAD.decode(tag).ok().filter(|tag| tag.len() == TAG_BYTES)?;
        self.0.clone().chain_update(subject).verify_truncated_left(&tag).ok()?;
        subject.split_at_checked(ID_CHARS)
    }
}

/// Returns the first hexadecimal digits of the hash of a text.
pub fn short_hash(text: &str, digits: usize) -> String {
    let mut hash = hex::encode(Sha256::digest(text));
    hash.truncate(digits / 2 * 2);
    hash
}

/// Returns what the log contains instead of a random token.
pub fn token_hash(token: &str) -> String {
    short_hash(token, 64)
}
