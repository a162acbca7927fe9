//! The public result of a key ceremony.

use serde::{Deserialize, Serialize};
use vodozemac::pk_encryption::Message;

use crate::{KeyError, Result, encrypt_to, join_parts, sha256_hex};

/// Most shares of a key.
const SHARES_MAX: usize = 20;

/// The longest name of an officer, in characters.
const NAME_CHARS_MAX: usize = 100;

/// The public part of the archive's key, and what identifies its shares. The file `archive.json` contains it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// When the ceremony was held, in milliseconds since the Unix epoch.
    pub created_ms: u64,
    /// The Curve25519 key to which room keys are sealed.
    pub public_key: String,
    /// The Ed25519 key with which the archiver signs its requests and receipts.
    pub archiver_key: String,
    /// The number of shares that open the archive.
    pub threshold: u8,
    /// The shares, numbered from 1.
    pub shares: Vec<ShareEntry>,
    /// The keys that the archive had before, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_keys: Vec<EarlierKey>,
    /// The signatures with which officers of the previous key have agreed to this one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub signatures: Vec<ShareSignature>,
}

/// What is public about a share.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareEntry {
    /// Its number.
    pub number: u8,
    /// The person who received it.
    pub officer: String,
    /// Its SHA-256 hash, in hexadecimal digits.
    pub sha256: String,
    /// The Ed25519 key that is derived from the share, and signs proofs of it.
    pub proof_key: String,
}

/// A key that the archive had before.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierKey {
    /// The fingerprint of its manifest.
    pub fingerprint: String,
    /// Its public part.
    pub public_key: String,
    /// When the ceremony that replaced it was held, in milliseconds since the Unix epoch.
    pub replaced_ms: u64,
    /// Its private part, encrypted to the current key.
    pub sealed_key: String,
}

/// An officer's agreement to a new key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareSignature {
    /// The number of their share of the previous key.
    pub number: u8,
    /// The signature of the new manifest without its signatures, made with the key that is derived from that share.
    pub signature: String,
}

/// Checks how many shares there are, and how many of them open the archive.
pub(crate) fn check_numbers(threshold: u8, shares: usize) -> Result<()> {
    if threshold < 2 || usize::from(threshold) >= shares || shares > SHARES_MAX {
        return Err(KeyError::new(format!(
            "expected a threshold of at least 2, and more shares than that but at most {SHARES_MAX}; found \
             {threshold} of {shares}"
        )));
    }
    Ok(())
}

impl Manifest {
    /// Parses and checks the content of `archive.json`.
    ///
    /// # Errors
    /// If it is not a valid manifest.
    pub fn parse(json: &[u8]) -> Result<Self> {
        let manifest: Self = serde_json::from_slice(json)
            .map_err(|_| KeyError::new("expected the file `archive.json` of a key ceremony"))?;
        manifest.check().map(|()| manifest)
    }

    pub(crate) fn check(&self) -> Result<()> {
        check_numbers(self.threshold, self.shares.len())?;
        self.encrypt(b"")?;
        let keys = self.shares.iter().map(|share| &share.proof_key).chain([&self.archiver_key]);
        if keys.map(|key| crate::parse_signing_key(key)).any(|key| key.is_none()) {
            return Err(KeyError::new("the manifest contains an invalid signing key"));
        }
        for (number, share) in (1..).zip(&self.shares) {
            let name = &share.officer;
            if name.trim().is_empty()
                || name.chars().count() > NAME_CHARS_MAX
                || name.contains(char::is_control)
            {
                return Err(KeyError::new(format!(
                    "officer {number} needs a name of 1 to {NAME_CHARS_MAX} characters"
                )));
            }
            if share.number != number || share.sha256.len() != 64 {
                return Err(KeyError::new(format!("the manifest's entry for share {number} is invalid")));
            }
        }
        Ok(())
    }

    /// A short text that people compare to see that they have the same manifest.
    #[must_use]
    pub fn fingerprint(&self) -> String {
        let hash = sha256_hex(&serde_json::to_vec(self).unwrap_or_default());
        let groups: Vec<&str> = (0..8).filter_map(|group| hash.get(group * 4..group * 4 + 4)).collect();
        groups.join(" ")
    }

    /// Encrypts a secret that only [`ArchiveKey::open_secret`](crate::ArchiveKey::open_secret) opens. Anybody can create or
    /// alter the result, so whatever the secret decrypts needs a check of its own.
    ///
    /// # Errors
    /// If the public key is invalid.
    pub fn seal_secret(&self, secret: &[u8; 32]) -> Result<String> {
        self.encrypt(secret).map(join_parts)
    }

    pub(crate) fn encrypt(&self, plaintext: &[u8]) -> Result<Message> {
        encrypt_to(&self.public_key, plaintext)
            .map_err(|_| KeyError::new("the manifest contains an invalid public key"))
    }
}
