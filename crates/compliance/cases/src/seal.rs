//! The encryption of the files in a bundle. The server cannot see to which uploads encrypted messages refer, so a bundle has
//! more of them than the requester may read.

use alphorn_domain::jws::Flaw;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use chacha20poly1305::{ChaCha20Poly1305, KeyInit as _, Nonce, aead::Aead as _};

use crate::lines::from_base64;

/// Seals or opens the lines of one bundle, in their order. The number of a line is its nonce.
pub(crate) struct Seal {
    cipher: ChaCha20Poly1305,
    count: u64,
}

impl Seal {
    pub(crate) fn new(secret: &[u8; 32]) -> Self {
        Self { cipher: ChaCha20Poly1305::new(secret.into()), count: 0 }
    }

    fn next_nonce(&mut self) -> Nonce {
        let mut nonce = [0; 12];
        nonce[4..].copy_from_slice(&self.count.to_be_bytes());
        self.skip();
        nonce.into()
    }

    /// Leaves a line sealed.
    pub(crate) const fn skip(&mut self) {
        self.count += 1;
    }

    pub(crate) fn seal(&mut self, data: &[u8]) -> Result<String, Flaw> {
        let nonce = self.next_nonce();
        Ok(STANDARD.encode(self.cipher.encrypt(&nonce, data).or(Err(Flaw("the data is too large")))?))
    }

    pub(crate) fn open(&mut self, sealed: &str) -> Result<Vec<u8>, Flaw> {
        let nonce = self.next_nonce();
        let data = self.cipher.decrypt(&nonce, from_base64(sealed)?.as_slice());
        data.or(Err(Flaw("a sealed line was changed, moved or removed")))
    }
}
