//! Encrypts and authenticates datagrams between two nodes.

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Prk};

use super::{RUN_BYTES, VERSION};

/// Distinguishes these keys from others that are derived from the same secret.
const PURPOSE: &[u8] = b"alphorn call relay";

/// The version, the number of the sending node, and the number of the datagram.
const HEADER_BYTES: usize = 13;

type Run = [u8; RUN_BYTES];

/// The keys for both directions. They belong to one start of both nodes, so datagrams of earlier starts are invalid.
pub(super) struct Cipher {
    node: u32,
    sending: LessSafeKey,
    receiving: LessSafeKey,
    /// The number of the next datagram. A number must never be used twice with the same key.
    next: u64,
}

impl Cipher {
    /// Derives the keys. `None` if that is not possible.
    pub(super) fn new(secret: &[u8; 32], node: u32, own: &Run, other: &Run) -> Option<Self> {
        let sending = derive(secret, own, other)?;
        Some(Self { node, sending, receiving: derive(secret, other, own)?, next: 0 })
    }

    /// Encrypts a datagram, and returns its number.
    pub(super) fn seal(&mut self, contents: &[u8]) -> (u64, Vec<u8>) {
        let number = self.next;
        self.next += 1;
        let mut datagram = Vec::with_capacity(HEADER_BYTES + contents.len() + AES_256_GCM.tag_len());
        datagram.push(VERSION);
        datagram.extend(self.node.to_be_bytes());
        datagram.extend(number.to_be_bytes());
        let mut encrypted = contents.to_vec();
        let header = Aad::from(&datagram);
        if let Ok(tag) = self.sending.seal_in_place_separate_tag(nonce(number), header, &mut encrypted) {
            datagram.extend(encrypted);
            datagram.extend(tag.as_ref());
        }
        (number, datagram)
    }

    /// Returns the number and the contents of a datagram. `None` if the other node did not send it to this one.
    pub(super) fn open(&self, datagram: &[u8]) -> Option<(u64, Vec<u8>)> {
        let (header, encrypted) = datagram.split_first_chunk::<HEADER_BYTES>()?;
        let (_, number) = header.split_last_chunk()?;
        let number = u64::from_be_bytes(*number);
        let mut contents = encrypted.to_vec();
        let length =
            self.receiving.open_in_place(nonce(number), Aad::from(header), &mut contents).ok()?.len();
        contents.truncate(length);
        Some((number, contents))
    }
}

fn derive(secret: &[u8; 32], from: &Run, to: &Run) -> Option<LessSafeKey> {
    let info: [&[u8]; 3] = [PURPOSE, from, to];
    let key = Prk::new_less_safe(HKDF_SHA256, secret);
    let key = key.expand(&info, &AES_256_GCM).ok().map(UnboundKey::from);
    key.map(LessSafeKey::new)
}

fn nonce(number: u64) -> Nonce {
    let mut nonce = [0; NONCE_LEN];
    for (to, from) in nonce.iter_mut().rev().zip(number.to_le_bytes()) {
        *to = from;
    }
    Nonce::assume_unique_for_key(nonce)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn datagrams_are_valid_only_between_two_starts_and_in_one_direction() {
        let cipher = |secret: u8, own: u8, other: u8| {
            Cipher::new(&[secret; 32], own.into(), &[own; RUN_BYTES], &[other; RUN_BYTES]).unwrap()
        };
        let mut sender = cipher(1, 1, 2);
        let (first, _) = sender.seal(b"");
        let (number, datagram) = sender.seal(b"hello");
        assert_eq!((first, number), (0, 1));
        assert!(!datagram.windows(5).any(|part| part == b"hello"));
        assert_eq!(cipher(1, 2, 1).open(&datagram), Some((1, b"hello".to_vec())));
        for other in [cipher(2, 2, 1), cipher(1, 3, 1), cipher(1, 2, 3), sender] {
            assert_eq!(other.open(&datagram), None);
        }
        for index in 0..datagram.len() {
            let mut forged = datagram.clone();
            forged[index] ^= 1;
            assert_eq!(cipher(1, 2, 1).open(&forged), None);
            assert_eq!(cipher(1, 2, 1).open(&datagram[..index]), None);
        }
    }
}
