//! Keys that are derived from the server's signing key, and values that are sealed with them. All nodes of a cluster have
//! the same signing key, so each node can open what another one has sealed.

use alphorn_model::Entropy;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use chacha20poly1305::{KeyInit as _, XChaCha20Poly1305, aead::Aead as _};
use hmac::{Hmac, Mac as _};
use sha2::Sha256;
use zeroize::Zeroizing;

const NONCE_BYTES: usize = 24;

/// Derives keys and seals values. Each use has a `purpose` of its own, so that a value is only valid for that use.
#[derive(Clone)]
pub struct ServerSecrets {
    root: Zeroizing<[u8; 32]>,
}

impl std::fmt::Debug for ServerSecrets {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("ServerSecrets")
    }
}

impl ServerSecrets {
    pub(crate) fn from_seed(seed: &[u8; 32]) -> Self {
        Self { root: hmac(seed, "alphorn server secrets") }
    }

    /// Returns the key for a purpose. It stays the same as long as the signing key does.
    #[must_use]
    pub fn derive(&self, purpose: &str) -> Zeroizing<[u8; 32]> {
        hmac(&self.root, purpose)
    }

    /// Encrypts and authenticates a value. The result is unpadded URL-safe base64 of 40 more bytes than the value.
    #[must_use]
    pub fn seal(&self, purpose: &str, value: &[u8], entropy: &dyn Entropy) -> String {
        let mut nonce = [0; NONCE_BYTES];
        entropy.fill(&mut nonce);
        // Encryption only fails for values of hundreds of gigabytes.
        let ciphertext = self.cipher(purpose).encrypt(&nonce.into(), value).unwrap_or_default();
        URL_SAFE_NO_PAD.encode([&nonce[..], &ciphertext].concat())
    }

    /// Returns the value that was sealed for this purpose, or `None` if this server did not seal it.
    #[must_use]
    pub fn open(&self, purpose: &str, sealed: &str) -> Option<Vec<u8>> {
        let bytes = URL_SAFE_NO_PAD.decode(sealed).ok()?;
        let (nonce, ciphertext) = bytes.split_first_chunk::<NONCE_BYTES>()?;
        self.cipher(purpose).decrypt(nonce.into(), ciphertext).ok()
    }

    fn cipher(&self, purpose: &str) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new((&*self.derive(purpose)).into())
    }
}

fn hmac(key: &[u8; 32], message: &str) -> Zeroizing<[u8; 32]> {
    // HMAC pads keys with zeros to the size of a block (RFC 2104, section 2).
    let mut block = Zeroizing::new([0; 64]);
    block[..32].copy_from_slice(key);
    let mac = Hmac::<Sha256>::new((&*block).into()).chain_update(message);
    Zeroizing::new(mac.finalize().into_bytes().into())
}

#[cfg(test)]
mod tests {
    use alphorn_model::SystemEntropy;

    use super::*;

    #[test]
    fn a_sealed_value_opens_only_with_its_key_and_purpose() {
        let secrets = ServerSecrets::from_seed(&[1; 32]);
        let sealed = secrets.seal("code", b"value", &SystemEntropy);
        assert_eq!(ServerSecrets::from_seed(&[1; 32]).open("code", &sealed).unwrap(), b"value");
        assert_eq!(secrets.open("cookie", &sealed), None);
        assert_eq!(ServerSecrets::from_seed(&[2; 32]).open("code", &sealed), None);
        assert_eq!(secrets.open("code", &sealed[..sealed.len() - 4]), None);
        assert_eq!(secrets.open("code", ""), None);
    }
}
