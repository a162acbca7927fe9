//! Encrypts and decrypts frames of sound as LiveKit's clients do. A frame has one clear, authenticated byte, the ciphertext of
//! AES-128-GCM, the nonce, the nonce's length, and the index of the key.

use std::time::{Duration, Instant};

use lru::LruCache;
use ring::aead::{AES_128_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce};
use ring::hkdf::{HKDF_SHA256, Salt};

use crate::roster::DEVICES_MAX;

const SALT: &[u8] = b"LKFrameEncryptionKey";
const INFO: &[u8] = &[0; 128];
const KEYS_PER_DEVICE_MAX: usize = 4;
/// A key is not missed once its owner has not been heard for this time.
const FAILURE_LIFETIME: Duration = Duration::from_secs(5);

pub(crate) struct FrameKey {
    index: u8,
    key: LessSafeKey,
}

impl FrameKey {
    pub(crate) fn derive(index: u8, material: &[u8]) -> Option<Self> {
        let secret = Salt::new(HKDF_SHA256, SALT).extract(material);
        Some(Self { index, key: LessSafeKey::new(secret.expand(&[INFO], &AES_128_GCM).ok()?.into()) })
    }
}

/// A run of frames that could not be decrypted.
struct Failure {
    identity: String,
    first: Instant,
    last: Instant,
}

pub(crate) struct KeyRing {
    pub(crate) own: Option<FrameKey>,
    /// The nonce.
    frames_sent: u128,
    /// By identity, the newest first.
    others: LruCache<String, Vec<FrameKey>>,
    failures: Vec<Failure>,
}

impl KeyRing {
    pub(crate) fn new(own: Option<FrameKey>) -> Self {
        Self { own, frames_sent: 0, others: LruCache::unbounded(), failures: Vec::new() }
    }

    pub(crate) fn add(&mut self, identity: String, key: FrameKey) {
        let keys = self.others.get_or_insert_mut(identity, Vec::new);
        keys.retain(|known| known.index != key.index);
        keys.truncate(KEYS_PER_DEVICE_MAX - 1);
        keys.insert(0, key);
        if self.others.len() > DEVICES_MAX {
            self.others.pop_lru();
        }
    }

    pub(crate) fn encrypt(&mut self, frame: &[u8]) -> Option<Vec<u8>> {
        let FrameKey { index, key } = self.own.as_ref()?;
        self.frames_sent += 1;
        let nonce = *self.frames_sent.to_be_bytes().last_chunk()?;

        let (clear, secret) = frame.split_at_checked(1)?;
        let mut sealed = secret.to_vec();
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(clear), &mut sealed)
            .ok()?;
        Some([clear, &sealed, &nonce, &[NONCE_LEN as u8, *index]].concat())
    }

    pub(crate) fn decrypt(&mut self, identity: &str, frame: &[u8], now: Instant) -> Option<Vec<u8>> {
        let opened = self.open(identity, frame);
        self.failures.retain(|failure| now < failure.last + FAILURE_LIFETIME);

        let known = self.failures.iter().position(|failure| failure.identity == identity);
        let first = known.map_or(now, |index| self.failures.swap_remove(index).first);
        if opened.is_none() {
            self.failures.push(Failure { identity: identity.to_owned(), first, last: now });
        }
        opened
    }

    fn open(&mut self, identity: &str, frame: &[u8]) -> Option<Vec<u8>> {
        let (rest, [_nonce_length, index]) = frame.split_last_chunk()?;
        let (rest, nonce) = rest.split_last_chunk()?;
        let (clear, sealed) = rest.split_at_checked(1)?;
        let FrameKey { key, .. } = self.others.get(identity)?.iter().find(|key| key.index == *index)?;

        let mut sealed = sealed.to_vec();
        let secret =
            key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(clear), &mut sealed).ok()?;
        Some([clear, secret].concat())
    }

    /// Returns the identities whose frames have been unreadable for this time.
    pub(crate) fn missing_for(&self, time: Duration, now: Instant) -> Vec<String> {
        let current = self.failures.iter().filter(|failure| now < failure.last + FAILURE_LIFETIME);
        current
            .filter(|failure| failure.last >= failure.first + time)
            .map(|failure| failure.identity.clone())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The word "voice", encrypted with the Web Crypto API.
    const FRAME: &str = "dvZCAczwd1zTuZll+9cfu4cHXDMdCQkJCQkJCQkJCQkJDAU=";

    #[test]
    fn a_frame_opens_only_with_the_key_of_its_sender() {
        let frame = vodozemac::base64_decode(FRAME).unwrap();
        let start = Instant::now();
        let time = Duration::from_secs(2);
        let mut ring = KeyRing::new(None);
        ring.add("ben".to_owned(), FrameKey::derive(5, &[7; 16]).unwrap());
        assert_eq!([start, start + time].map(|now| ring.decrypt("anna", &frame, now)), [None, None]);
        assert_eq!(ring.missing_for(time, start + time), ["anna"]);

        ring.add("anna".to_owned(), FrameKey::derive(5, &[7; 16]).unwrap());
        ring.add("anna".to_owned(), FrameKey::derive(6, &[8; 16]).unwrap());
        assert_eq!(ring.decrypt("anna", &frame, start + time).unwrap(), b"voice");
        assert!(ring.missing_for(time, start + time).is_empty());
        assert!((0..frame.len()).all(|length| ring.open("anna", &frame[..length]).is_none()));
    }

    #[test]
    fn equal_frames_are_encrypted_differently() {
        let mut ring = KeyRing::new(FrameKey::derive(1, &[7; 16]));
        ring.add("self".to_owned(), FrameKey::derive(1, &[7; 16]).unwrap());

        let frames = [b"voice"; 2].map(|frame| ring.encrypt(frame).unwrap());
        assert_ne!(frames[0], frames[1]);
        assert_eq!(ring.open("self", &frames[1]).unwrap(), b"voice");
    }
}
