//! Shares of the archive's key, and proofs that an officer still has one.

use std::{fmt::Write as _, io::Read as _};

use age::{pq, tagpq};
use serde::{Deserialize, Serialize};
use vodozemac::Ed25519SecretKey;
use zeroize::Zeroizing;

use crate::{KeyError, Manifest, Result, ShareEntry, derive_key, is_signed, sha256_hex, signed_bytes};

/// The start of the line with the share. The number is the version of the format.
const PREFIX: &str = "ALPHORN-SHARE-1";

/// The number of the share, and 32 bytes.
const SHARE_BYTES: usize = 33;

/// The largest text of a share.
const TEXT_BYTES_MAX: usize = 4_096;

const AGE_HEADER: &[u8] = b"age-encryption.org/";

const PROOF_PURPOSE: &str = "alphorn share proof";

/// One share of the archive's key. It is erased from memory when it is dropped.
pub struct Share(Zeroizing<Vec<u8>>);

/// Shows that somebody had a share, and reveals nothing of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareProof {
    /// The number of the share.
    pub number: u8,
    /// When the proof was made, in milliseconds since the Unix epoch.
    pub proved_ms: u64,
    /// The signature of the key that is derived from the share.
    pub signature: String,
}

impl Share {
    pub(crate) fn new(share: &blahaj::Share) -> Self {
        Self(Zeroizing::new(Vec::from(share)))
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// Reads a share from its text, or from a file of age with the content of an identity file.
    ///
    /// # Errors
    /// If the file contains no share, or the identity does not open it.
    pub fn read(file: &[u8], identity_file: Option<&str>) -> Result<Self> {
        if !file.starts_with(AGE_HEADER) {
            return Self::parse(file);
        }
        let identities: Vec<pq::Identity> =
            identity_file.unwrap_or_default().lines().filter_map(|line| line.trim().parse().ok()).collect();
        let closed = || {
            KeyError::new("the share is encrypted: give the officer's identity, or decrypt it with age first")
        };
        let decryptor = age::Decryptor::new_buffered(file).map_err(|_| closed())?;
        let identities = identities.iter().map(|identity| identity as &dyn age::Identity);
        let reader = decryptor.decrypt(identities).map_err(|_| closed())?;
        let mut text = Zeroizing::new(Vec::with_capacity(2 * TEXT_BYTES_MAX));
        let read = reader.take(TEXT_BYTES_MAX as u64).read_to_end(&mut text);
        read.map_err(|_| KeyError::new("the file of the share is damaged"))?;
        Self::parse(&text)
    }

    /// People type shares from paper, so case and spaces do not matter.
    fn parse(text: &[u8]) -> Result<Self> {
        let invalid = || {
            KeyError::new(format!(
                "expected a line with `{PREFIX}` and {} hexadecimal digits",
                2 * SHARE_BYTES
            ))
        };
        let line = str::from_utf8(text).map_err(|_| invalid())?.lines().find_map(|line| {
            let (start, rest) = line.trim().split_at_checked(PREFIX.len())?;
            start.eq_ignore_ascii_case(PREFIX).then_some(rest)
        });
        let mut digits =
            line.ok_or_else(invalid)?.chars().filter(|c| !c.is_whitespace()).map(|c| c.to_digit(16));
        let mut bytes = Zeroizing::new(Vec::with_capacity(SHARE_BYTES));
        for _ in 0..SHARE_BYTES {
            let (high, low) = digits.next().flatten().zip(digits.next().flatten()).ok_or_else(invalid)?;
            bytes.push(u8::try_from(high * 16 + low).map_err(|_| invalid())?);
        }
        if digits.next().is_some() { Err(invalid()) } else { Ok(Self(bytes)) }
    }

    /// The number of the share.
    #[must_use]
    pub fn number(&self) -> u8 {
        self.0.first().copied().unwrap_or(0)
    }

    pub(crate) fn sha256(&self) -> String {
        sha256_hex(&self.0)
    }

    pub(crate) fn proof_key(&self) -> Ed25519SecretKey {
        derive_key("alphorn share proof key", &self.0)
    }

    /// The text for the officer, which can be printed.
    pub(crate) fn text(&self, manifest: &Manifest, officer: &str) -> Zeroizing<String> {
        let mut text = Zeroizing::new(String::with_capacity(TEXT_BYTES_MAX));
        let (number, count, threshold) = (self.number(), manifest.shares.len(), manifest.threshold);
        text.push_str(&format!(
            "# Share {number} of {count} of an Alphorn archive, for {officer}.\n\
             # Any {threshold} shares open the archive. Keep this one secret, and apart from the others.\n\
             # Fingerprint of the archive: {}\n{PREFIX}",
            manifest.fingerprint()
        ));
        for (index, byte) in self.0.iter().enumerate() {
            // Writing to a string cannot fail.
            let _ = write!(text, "{}{byte:02X}", if index % 3 == 0 { " " } else { "" });
        }
        text.push('\n');
        text
    }

    /// Proves that this is a share of the archive.
    ///
    /// # Errors
    /// If it is not.
    pub fn prove(&self, manifest: &Manifest, now_ms: u64) -> Result<ShareProof> {
        let number = manifest.check_share(self)?.number;
        let message = signed_bytes(PROOF_PURPOSE, proof_message(manifest, number, now_ms).as_bytes());
        Ok(ShareProof { number, proved_ms: now_ms, signature: self.proof_key().sign(&message).to_base64() })
    }
}

impl Manifest {
    /// Returns the entry of a share.
    ///
    /// # Errors
    /// If the share is damaged, or belongs to another key.
    pub fn check_share(&self, share: &Share) -> Result<&ShareEntry> {
        let (number, hash) = (share.number(), share.sha256());
        let entry = self.shares.iter().find(|entry| entry.number == number && entry.sha256 == hash);
        entry
            .ok_or_else(|| KeyError::new(format!("share {number} is damaged, or belongs to another archive")))
    }
}

/// Encrypts the text of a share for a recipient of age: a key in a file, or a hardware key.
pub(crate) fn seal(text: &str, recipient: &str) -> Result<Vec<u8>> {
    let sealed = match (recipient.parse::<pq::Recipient>(), recipient.parse::<tagpq::Recipient>()) {
        (Ok(recipient), _) => age::encrypt(&recipient, text.as_bytes()),
        (_, Ok(recipient)) => age::encrypt(&recipient, text.as_bytes()),
        _ => {
            return Err(KeyError::new(
                "expected a recipient of age that starts with `age1pq1` or `age1tagpq1`",
            ));
        }
    };
    sealed.map_err(|error| KeyError::new(format!("could not encrypt a share: {error}")))
}

fn proof_message(manifest: &Manifest, number: u8, proved_ms: u64) -> String {
    format!("{}\n{number}\n{proved_ms}", manifest.public_key)
}

impl ShareProof {
    /// Parses the text that [`Display`](std::fmt::Display) writes.
    ///
    /// # Errors
    /// If it has another form.
    pub fn parse(text: &str) -> Result<Self> {
        let mut parts = text.trim().splitn(3, '.');
        let mut parse = || {
            let (number, proved_ms) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            Some(Self { number, proved_ms, signature: parts.next()?.to_owned() })
        };
        parse().ok_or_else(|| KeyError::new("expected a proof as `alphorn archive check-share` prints it"))
    }

    /// Checks the proof.
    ///
    /// # Errors
    /// If it was not made with that share of this archive.
    pub fn verify(&self, manifest: &Manifest) -> Result<()> {
        let message = proof_message(manifest, self.number, self.proved_ms);
        let entry = manifest.shares.iter().find(|entry| entry.number == self.number);
        if entry.is_some_and(|entry| {
            is_signed(&entry.proof_key, PROOF_PURPOSE, message.as_bytes(), &self.signature)
        }) {
            return Ok(());
        }
        Err(KeyError::new("the proof was not made with a share of this archive"))
    }
}

impl std::fmt::Display for ShareProof {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}.{}", self.number, self.proved_ms, self.signature)
    }
}
