//! The secret with which the archiver proves who it is. It opens no message.

use sha2::{Digest as _, Sha256};
use vodozemac::Ed25519SecretKey;
use zeroize::Zeroizing;

use crate::{KeyError, Result, derive_key, signed_bytes, take_secret};

const PREFIX: &str = "ALPHORN-ARCHIVER-KEY-1 ";

/// The secret in the file `archiver.key`. The key that signs requests and receipts, and the cross-signing keys of the
/// archive's account, are derived from it. So clients see the same identity after an archiver was replaced.
pub struct ArchiverKey(Ed25519SecretKey);

impl ArchiverKey {
    pub(crate) fn generate() -> Self {
        Self(Ed25519SecretKey::new())
    }

    /// Parses the content of `archiver.key`.
    ///
    /// # Errors
    /// If it contains no key.
    pub fn parse(text: &str) -> Result<Self> {
        let key = text.lines().find_map(|line| line.trim().strip_prefix(PREFIX));
        // vodozemac panics on some texts of 44 characters. An unpadded key has 43.
        key.filter(|key| key.len() == 43)
            .and_then(|key| Ed25519SecretKey::from_base64(key).ok())
            .map(Self)
            .ok_or_else(|| KeyError::new("expected the file `archiver.key` of a key ceremony"))
    }

    /// The content of `archiver.key`.
    #[must_use]
    pub fn text(&self) -> Zeroizing<String> {
        let key = Zeroizing::new(self.0.to_base64());
        let comment = "# The key of an Alphorn archiver. Keep it from the administrators of the server.\n";
        Zeroizing::new([comment, PREFIX, key.as_str(), "\n"].concat())
    }

    /// The public key that the manifest names.
    #[must_use]
    pub fn public_key(&self) -> String {
        self.derive("signing").public_key().to_base64()
    }

    /// The cross-signing key with the usage `master`, `self_signing` or `user_signing`.
    #[must_use]
    pub fn cross_signing_key(&self, usage: &str) -> Ed25519SecretKey {
        self.derive(&format!("cross-signing {usage}"))
    }

    /// The secret from which the cross-signing keys of the supervisor are derived.
    #[must_use]
    pub fn of_supervisor(&self) -> Self {
        Self(self.derive("supervisor"))
    }

    /// A number that is always the same for a subject, and that nobody without this key can predict.
    #[must_use]
    pub fn draw(&self, subject: &str) -> u64 {
        let secret = take_secret(self.0.to_bytes());
        let hash = Sha256::new().chain_update("alphorn archiver sample\n").chain_update(secret.as_slice());
        hash.chain_update(subject)
            .finalize()
            .iter()
            .take(8)
            .fold(0, |number, byte| (number << 8) | u64::from(*byte))
    }

    pub(crate) fn sign(&self, purpose: &str, message: &[u8]) -> String {
        self.derive("signing").sign(&signed_bytes(purpose, message)).to_base64()
    }

    fn derive(&self, name: &str) -> Ed25519SecretKey {
        derive_key(&format!("alphorn archiver {name}"), take_secret(self.0.to_bytes()).as_slice())
    }
}
