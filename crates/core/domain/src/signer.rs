//! Signs events and other objects with the server's key. Specification: appendices, "Signing JSON"; Server-Server API,
//! "Signing Events".

mod key;

use std::cell::Cell;

use alphorn_model::{Entropy, OwnedServerName};
use ruma_common::CanonicalJsonObject;
use ruma_common::room_version_rules::RedactionRules;
use ruma_common::serde::Base64;
use ruma_signatures::{Ed25519KeyPairParseError, JsonError, KeyPair, Signature};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use crate::ServerSecrets;
use key::SigningKey;

/// Signs JSON as this server.
#[derive(Debug)]
pub struct Signer {
    server_name: OwnedServerName,
    key_id: String,
    key: SigningKey,
    secrets: ServerSecrets,
}

impl Signer {
    /// Creates a signer from the seed of an Ed25519 key.
    ///
    /// # Errors
    /// When the seed does not result in a valid key pair.
    pub fn from_seed(
        server_name: OwnedServerName,
        key_version: &str,
        seed: &[u8; 32],
    ) -> Result<Self, Ed25519KeyPairParseError> {
        let key = SigningKey::from_seed(key_version, seed)?;
        Ok(Self {
            server_name,
            key_id: format!("ed25519:{key_version}"),
            key,
            secrets: ServerSecrets::from_seed(seed),
        })
    }

    /// Creates the seed of a key that replaces this one, and returns it sealed.
    #[must_use]
    pub fn new_sealed_seed(&self, key_version: &str, entropy: &dyn Entropy) -> String {
        let mut seed = Zeroizing::new([0; 32]);
        entropy.fill(&mut *seed);
        self.secrets.seal(&seed_purpose(key_version), &*seed, entropy)
    }

    /// Returns the signer for a seed of [`Signer::new_sealed_seed`], which has the same secrets as this one. `None` if
    /// another server has sealed it.
    #[must_use]
    pub fn successor(&self, key_version: &str, sealed_seed: &str) -> Option<Self> {
        let seed = Zeroizing::new(self.secrets.open(&seed_purpose(key_version), sealed_seed)?);
        let signer = Self::from_seed(self.server_name.clone(), key_version, seed.as_slice().try_into().ok()?);
        Some(Self { secrets: self.secrets.clone(), ..signer.ok()? })
    }

    /// The name of this server.
    #[must_use]
    pub fn server_name(&self) -> &OwnedServerName {
        &self.server_name
    }

    /// The keys that are derived from the server's first signing key.
    #[must_use]
    pub fn secrets(&self) -> &ServerSecrets {
        &self.secrets
    }

    /// The key id, `ed25519:version`.
    #[must_use]
    pub fn key_id(&self) -> &str {
        &self.key_id
    }

    /// The public key in unpadded base64.
    #[must_use]
    pub fn public_key_base64(&self) -> String {
        Base64::<ruma_common::serde::base64::Standard, _>::new(self.key.public_key()).encode()
    }

    /// Signs canonical JSON, and returns the signature in unpadded base64.
    #[must_use]
    pub fn sign_canonical(&self, canonical: &[u8]) -> String {
        self.key.sign(canonical).base64()
    }

    /// Signs an object. The signature is added to its `signatures`.
    ///
    /// # Errors
    /// When the object has an invalid `signatures` field.
    pub fn sign_json(&self, object: &mut CanonicalJsonObject) -> Result<(), JsonError> {
        ruma_signatures::sign_json(self.server_name.as_str(), &self.key, object)
    }

    /// Adds this server's signature to an event of another server.
    pub(crate) fn sign_event(
        &self,
        event: &mut CanonicalJsonObject,
        rules: &RedactionRules,
    ) -> Result<(), JsonError> {
        ruma_signatures::sign_event(self.server_name.as_str(), &self.key, event, rules)
    }

    /// Adds the content hash and the signature to an event. Returns its reference hash, which covers the same bytes as the
    /// signature. Specification: Server-Server API, "Calculating the reference hash for an event".
    ///
    /// # Errors
    /// When the event is too large, or a field has the wrong type.
    pub(crate) fn hash_and_sign(
        &self,
        event: &mut CanonicalJsonObject,
        rules: &RedactionRules,
    ) -> Result<[u8; 32], JsonError> {
        let key = HashingKey { key: &self.key, hash: Cell::default() };
        ruma_signatures::hash_and_sign_event(self.server_name.as_str(), &key, event, rules)?;
        Ok(key.hash.get())
    }
}

/// A key that keeps the SHA-256 hash of the last message that it has signed.
struct HashingKey<'a> {
    key: &'a SigningKey,
    hash: Cell<[u8; 32]>,
}

impl KeyPair for HashingKey<'_> {
    fn sign(&self, message: &[u8]) -> Signature {
        self.hash.set(Sha256::digest(message).into());
        self.key.sign(message)
    }
}

fn seed_purpose(key_version: &str) -> String {
    format!("signing key {key_version}")
}
