//! Encryption of messages about snapshots, with a key that only nodes with the cluster's secret can derive.

use alphorn_model::{Entropy as _, SystemEntropy};
use chacha20poly1305::XChaCha20Poly1305;
use chacha20poly1305::aead::{Aead as _, KeyInit as _, Payload};
use hkdf::Hkdf;
use sha2::Sha256;
use zeroize::Zeroizing;

use super::{RequestKind, SnapshotError, SnapshotRequest};

/// Distinguishes this key from others that are derived from the same secret.
const PURPOSE: &[u8] = b"alphorn cluster copies of stores";
const NONCE_BYTES: usize = 24;

/// The context of a message. A message can only be decrypted in the context for which it was encrypted.
pub(super) struct Context(String);

impl Context {
    /// The context of all requests.
    pub(super) fn request() -> Self {
        Self("question".to_owned())
    }

    /// The context of the response to a request.
    pub(super) fn response_to(request: &SnapshotRequest) -> Self {
        let run = &request.run;
        Self(match request.kind {
            RequestKind::Offer => format!("offer {run}"),
            RequestKind::Create => format!("made {run}"),
            RequestKind::Chunk(offset) => format!("piece {run} {offset}"),
            RequestKind::Digest(seq) => format!("digest {run} {seq}"),
            RequestKind::Progress => format!("progress {run}"),
            RequestKind::Release => format!("release {run}"),
        })
    }
}

/// Encrypts and decrypts messages.
#[derive(Clone)]
pub(super) struct MessageCipher(XChaCha20Poly1305);

impl MessageCipher {
    pub(super) fn new(secret: &str) -> Result<Self, SnapshotError> {
        let mut key = Zeroizing::new([0_u8; 32]);
        let derived = Hkdf::<Sha256>::new(None, secret.as_bytes()).expand(PURPOSE, key.as_mut());
        derived.map_err(|_| SnapshotError::Key)?;
        Ok(Self(XChaCha20Poly1305::new((&*key).into())))
    }

    pub(super) fn encrypt(&self, context: &Context, message: &[u8]) -> Result<Vec<u8>, SnapshotError> {
        let mut nonce = [0; NONCE_BYTES];
        SystemEntropy.fill(&mut nonce);
        let payload = Payload { msg: message, aad: context.0.as_bytes() };
        let encrypted = self.0.encrypt(&nonce.into(), payload);
        let encrypted = encrypted.map_err(|_| SnapshotError::Encryption)?;
        Ok([nonce.as_slice(), &encrypted].concat())
    }

    pub(super) fn decrypt(&self, context: &Context, message: &[u8]) -> Result<Vec<u8>, SnapshotError> {
        let (nonce, encrypted) =
            message.split_first_chunk::<NONCE_BYTES>().ok_or(SnapshotError::Decryption)?;
        let payload = Payload { msg: encrypted, aad: context.0.as_bytes() };
        self.0.decrypt(nonce.into(), payload).map_err(|_| SnapshotError::Decryption)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_bound_to_their_secret_and_context() {
        let cipher = MessageCipher::new("a secret of some length").unwrap();
        let context = |run: &str, offset| {
            let request = SnapshotRequest { run: run.to_owned(), kind: RequestKind::Chunk(offset) };
            Context::response_to(&request)
        };
        let encrypted = cipher.encrypt(&context("a", 0), b"bytes of a store").unwrap();
        assert_eq!(cipher.decrypt(&context("a", 0), &encrypted).unwrap(), b"bytes of a store");
        assert!(cipher.decrypt(&context("a", 1), &encrypted).is_err(), "another chunk");
        assert!(cipher.decrypt(&context("b", 0), &encrypted).is_err(), "another transfer");
        let other = MessageCipher::new("another secret of some").unwrap();
        assert!(other.decrypt(&context("a", 0), &encrypted).is_err());
        assert!(cipher.decrypt(&context("a", 0), b"short").is_err());
        assert!(!encrypted.windows(5).any(|window| window == b"bytes"));
    }
}
