//! Encrypts small secrets for files and the cluster's log, with a key that is derived from another secret.

use alphorn_model::Entropy;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chacha20poly1305::XChaCha20Poly1305;
use chacha20poly1305::aead::{Aead as _, KeyInit as _, Payload};
use hkdf::Hkdf;
use sha2::Sha256;
use zeroize::Zeroizing;

const NONCE_BYTES: usize = 24;
/// The prefix of sealed texts, with the version of the format.
const PREFIX: &str = "v1.";

/// Why a text cannot be sealed or unsealed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SealError {
    /// It is not a sealed text.
    #[error("it is damaged")]
    Damaged,
    /// It was sealed with another secret or for another purpose.
    #[error("it was sealed with another secret")]
    OtherSecret,
    /// The key cannot be derived, or the text cannot be encrypted.
    #[error("it cannot be sealed")]
    Cipher,
}

fn cipher(secret: &str, purpose: &str) -> Result<XChaCha20Poly1305, SealError> {
    let mut key = Zeroizing::new([0_u8; 32]);
    let derived = Hkdf::<Sha256>::new(None, secret.as_bytes()).expand(purpose.as_bytes(), key.as_mut());
    derived.map_err(|_| SealError::Cipher)?;
    Ok(XChaCha20Poly1305::new((&*key).into()))
}

/// Seals a text with a secret. It can only be unsealed for the same purpose and subject.
pub fn seal(
    secret: &str,
    purpose: &str,
    about: &str,
    text: &str,
    entropy: &dyn Entropy,
) -> Result<String, SealError> {
    let mut nonce = [0; NONCE_BYTES];
    entropy.fill(&mut nonce);
    let payload = Payload { msg: text.as_bytes(), aad: about.as_bytes() };
    let sealed = cipher(secret, purpose)?.encrypt(&nonce.into(), payload);
    let sealed = sealed.map_err(|_| SealError::Cipher)?;
    Ok(format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode([nonce.as_slice(), &sealed].concat())))
}

/// Unseals a text.
pub fn unseal(
    secret: &str,
    purpose: &str,
    about: &str,
    sealed: &str,
) -> Result<Zeroizing<String>, SealError> {
    let bytes = sealed.strip_prefix(PREFIX).and_then(|text| URL_SAFE_NO_PAD.decode(text).ok());
    let bytes = bytes.filter(|bytes| bytes.len() > NONCE_BYTES).ok_or(SealError::Damaged)?;
    let (nonce, sealed) = bytes.split_first_chunk::<NONCE_BYTES>().ok_or(SealError::Damaged)?;
    let payload = Payload { msg: sealed, aad: about.as_bytes() };
    let text = cipher(secret, purpose)?.decrypt(nonce.into(), payload);
    let text = text.map_err(|_| SealError::OtherSecret)?;
    String::from_utf8(text).map(Zeroizing::new).map_err(|_| SealError::Damaged)
}
