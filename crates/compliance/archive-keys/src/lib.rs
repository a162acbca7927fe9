//! Layer 1: the key of the sealed archive, its shares, and the room keys that it protects
//! (`docs/records/how-the-archive-works.md`).
//!
//! A [`Ceremony`] creates the key and splits it into [`Share`]s. The archiver turns each [`RoomKey`] into a [`SealedKey`],
//! which only the [`ArchiveKey`] opens. This package has no input or output, but its libraries take randomness from the
//! operating system. Keys and signatures are unpadded base64, as in Matrix.

mod archiver_key;
mod ceremony;
mod excerpt;
mod manifest;
pub mod protocol;
mod replacement;
pub mod review;
mod room_key;
mod sealed;
mod share;
pub mod terms;
#[cfg(test)]
mod tests;

use sha2::{Digest as _, Sha256};
use vodozemac::{
    Curve25519PublicKey, Ed25519PublicKey, Ed25519Signature, base64_encode,
    pk_encryption::{Message, PkEncryption},
};

pub use archiver_key::ArchiverKey;
pub use ceremony::{ArchiveKey, Ceremony, Officer, ShareFile};
pub use excerpt::{Envelope, Excerpt, encrypted_part};
pub use manifest::{EarlierKey, Manifest, ShareEntry, ShareSignature};
pub use replacement::Replacement;
pub use room_key::{DecryptedEvent, MEGOLM, MessageKey, RoomKey, message_index};
pub use sealed::{BACKUP_ALGORITHM, KeyOrigin, Receipt, SealedKey, SessionData, SignedReceipt};
pub use share::{Share, ShareProof};
pub use vodozemac;

/// Why a key, a share or a message cannot be used. It never contains a secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct KeyError(String);

impl KeyError {
    fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }
}

/// The result of an operation of this package.
pub type Result<T> = std::result::Result<T, KeyError>;

fn sha256_hex(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

/// Derives a key for one purpose from a secret with at least 256 random bits.
fn derive_key(purpose: &str, secret: &[u8]) -> vodozemac::Ed25519SecretKey {
    let hash = Sha256::new().chain_update(purpose).chain_update("\n").chain_update(secret).finalize();
    vodozemac::Ed25519SecretKey::from_slice(&zeroize::Zeroizing::new(<[u8; 32]>::from(hash)))
}

/// Copies a secret into a value that erases itself, and erases the original.
#[expect(clippy::boxed_local, reason = "moving the secret out of its box would leave a copy on the heap")]
fn take_secret(mut secret: Box<[u8; 32]>) -> zeroize::Zeroizing<[u8; 32]> {
    let copy = zeroize::Zeroizing::new(*secret);
    zeroize::Zeroize::zeroize(&mut *secret);
    copy
}

/// Encrypts to a Curve25519 key, with the algorithm of key backups.
fn encrypt_to(public_key: &str, plaintext: &[u8]) -> Result<Message> {
    let key = Curve25519PublicKey::from_base64(public_key).ok();
    key.and_then(|key| PkEncryption::from_key(key).encrypt(plaintext).ok())
        .ok_or_else(|| KeyError::new("invalid public key"))
}

/// Writes a ciphertext as `ephemeral.ciphertext.mac`.
fn join_parts(Message { ciphertext, mac, ephemeral_key }: Message) -> String {
    format!("{}.{}.{}", ephemeral_key.to_base64(), base64_encode(ciphertext), base64_encode(mac))
}

/// Returns true for a Curve25519 key to which something can be encrypted.
#[must_use]
pub fn is_encryption_key(text: &str) -> bool {
    encrypt_to(text, b"").is_ok()
}

/// The bytes that are signed. The purpose keeps a signature from being used for anything else.
fn signed_bytes(purpose: &str, message: &[u8]) -> Vec<u8> {
    [purpose.as_bytes(), b"\n", message].concat()
}

fn is_signed(key: &str, purpose: &str, message: &[u8], signature: &str) -> bool {
    match (parse_signing_key(key), Ed25519Signature::from_base64(signature).ok()) {
        (Some(key), Some(signature)) => key.verify(&signed_bytes(purpose, message), &signature).is_ok(),
        _ => false,
    }
}

/// Reads an Ed25519 public key from base64. vodozemac's own function panics on some texts that decode to 31 or 33 bytes.
#[must_use]
pub fn parse_signing_key(text: &str) -> Option<Ed25519PublicKey> {
    let bytes: [u8; 32] = vodozemac::base64_decode(text).ok()?.try_into().ok()?;
    Ed25519PublicKey::from_slice(&bytes).ok()
}
